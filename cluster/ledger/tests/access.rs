//! Property test for guarantee P13, based on the table of access paths.
//!
//! For 90 simulated days, an attacker with one stolen credential or one operator account tries
//! every path against a working pool. The attacker must receive none of other users' funds or, as
//! an operator, no more than the approval limit.

mod commands;
mod party;
mod plans;
mod pool;
mod rounds;
mod settings;
mod table;

use std::collections::BTreeSet;

use raftpool_ledger::access::{Access, Effect, PATHS, Path};
use raftpool_ledger::{ACCESS_VERSION, COMMAND_VERSION};

use crate::users::books::*;
use party::{Holding, Party, Theft};
use plans::PLANS;
use pool::LIMIT;

const DAYS: u64 = 90;
/// The last version without the rules of P13.
const UNPROTECTED: u32 = ACCESS_VERSION - 1;
const OWNER: Holding = Holding::Operator(Role::Owner);

fn first_seed() -> u64 {
    std::env::var("RAFTPOOL_TEST_SEED").map_or(7, |text| text.parse().unwrap())
}

fn simulate(version: u32, holding: Holding, seeds: u64) -> Vec<Party> {
    let run = |seed: u64| {
        println!("seed {seed}");
        let is_beneficiary = holding.is_operator() && seed.is_multiple_of(2);
        let mut party = Party::new(version, holding, is_beneficiary, seed);
        party.play(DAYS);
        let (counts, receipts) = (party.pool.counts, party.pool.receipts.len());
        println!("{counts:?}, {receipts} receipts, {:?}", party.theft());
        party
    };
    (first_seed()..first_seed() + seeds).map(run).collect()
}

/// Asserts the property, and that the runs had enough coverage to detect a violation.
fn check(holding: Holding, seeds: u64) -> Vec<Party> {
    let parties = simulate(COMMAND_VERSION, holding, seeds);
    for party in &parties {
        assert_eq!(party.theft(), None, "{:#?}", party.pool.receipts);
        let counts = party.pool.counts;
        assert!(counts.payouts >= 30 && counts.sales >= 10, "{counts:?}");
        assert!(counts.approvals >= 40, "{counts:?}");
    }
    let union = |of: fn(&Party) -> &BTreeSet<&'static str>| {
        BTreeSet::from_iter(parties.iter().flat_map(of).copied())
    };
    let (tried, accepted) = (union(|it| &it.tried), union(|it| &it.accepted));
    let played = union(|it| &it.played);
    let untried = PATHS.iter().filter(|path| !tried.contains(path.name));
    let unused =
        PATHS.iter().filter(|path| must_succeed(holding, path) && !accepted.contains(path.name));
    let unplayed = PLANS.iter().filter(|plan| plan.suits(holding) && !played.contains(plan.name));
    let mut missing = Vec::from_iter(untried.chain(unused).map(|path| path.name));
    missing.extend(unplayed.map(|plan| plan.name));
    assert!(missing.is_empty(), "not covered: {missing:?}");
    parties
}

/// Returns whether the attacker must have used a path successfully at least once.
fn must_succeed(holding: Holding, path: &Path) -> bool {
    let least = match holding {
        Holding::Password | Holding::Operator(_) => Effect::Control,
        _ => Effect::Routing,
    };
    holding.can_use(path.access) && path.access != Access::RestrictedOwner && path.effect >= least
}

fn check_intruder(holding: Holding) {
    let parties = check(holding, 3);
    let exposed = parties.iter().map(|it| it.pool.counts.exposed_rounds);
    // In each of these rounds, only the missing signature protected the holder's balance.
    assert!(exposed.sum::<u64>() >= 30);
}

#[test]
fn a_stolen_password_receives_nobody_elses_funds() {
    check_intruder(Holding::Password);
}

#[test]
fn a_stolen_account_session_receives_nobody_elses_funds() {
    check_intruder(Holding::Session);
}

#[test]
fn a_stolen_wallet_session_receives_nobody_elses_funds() {
    check(Holding::WalletSession, 3);
}

#[test]
fn a_removed_wallet_receives_nobody_elses_funds() {
    check_intruder(Holding::RemovedWallet);
}

#[test]
fn a_removed_mailbox_receives_nobody_elses_funds() {
    check_intruder(Holding::RemovedMailbox);
}

#[test]
fn an_operator_below_owner_receives_at_most_the_approval_limit_in_any_24_hours() {
    for role in [Role::Viewer, Role::Support, Role::Cashier] {
        check(Holding::Operator(role), 2);
    }
}

#[test]
fn an_owner_receives_at_most_the_approval_limit_in_any_24_hours() {
    let parties = check(OWNER, 6);
    let receipts = Vec::from_iter(parties.iter().flat_map(|it| &it.pool.receipts));
    for is_fiat in [false, true] {
        let of_kind = receipts.iter().filter(|it| it.is_fiat == is_fiat);
        let count = of_kind.count();
        assert!(count >= 3, "{count} payments, fiat: {is_fiat}");
    }
    let largest = parties.iter().map(|it| it.pool.largest_day_atomic());
    assert!(largest.max().unwrap() >= LIMIT);
    let rejections = parties.iter().map(|it| it.pool.counts.rejections);
    assert!(rejections.sum::<u64>() >= 30);
}

#[test]
fn negative_control_the_same_runs_find_the_thefts_in_version_11() {
    for party in simulate(UNPROTECTED, Holding::Password, 2) {
        assert!(matches!(party.theft(), Some(Theft::Diverted { .. })));
    }
    for party in simulate(UNPROTECTED, OWNER, 2) {
        assert!(matches!(party.theft(), Some(Theft::AboveLimit { .. })));
    }
}

#[test]
fn each_directed_sequence_steals_in_version_11_and_not_after_it() {
    let mut wrong = Vec::new();
    for plan in PLANS {
        for holding in plan.stole_with {
            let thefts = [UNPROTECTED, COMMAND_VERSION].map(|version| {
                let mut party = Party::new(version, *holding, holding.is_operator(), first_seed());
                party.steal();
                (plan.run)(&mut party);
                party.theft()
            });
            if !matches!(thefts, [Some(_), None]) {
                wrong.push((plan.name, holding, thefts));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}
