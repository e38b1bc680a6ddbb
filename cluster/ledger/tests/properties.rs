//! Property tests that apply random commands, including duplicate and stale ones, and compare the
//! ledger with a naive model and with other replicas.
//!
//! A failing case is printed, and its seed is written to `properties/regressions.txt`.

mod holds;
mod incentives;
mod long_running;
mod model;
mod owners;
mod rules;
mod sales;
mod solvency;
mod steps;
mod users;
mod waiting_moves;

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{FileFailurePersistence, RngAlgorithm, RngSeed, TestRunner};
use raftpool_ledger::command::{Command, command::Body};
use raftpool_ledger::state::{MemoryState, Overlay};
use raftpool_ledger::testing::{COMMAND_NAMES, apply_entry};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, Outcome, apply, command_name, compose, verify};

use model::Model;
use steps::{Step, steps};

/// A generated log: the prologue followed by one command per step. Some commands are duplicates.
struct Log {
    entries: Vec<(EntryContext, Command)>,
}

impl Log {
    fn new(steps: &[Step]) -> Self {
        let mut log = Self { entries: Vec::new() };
        let mut state = MemoryState::default();
        let mut term = 1;
        for body in steps::prologue() {
            log.append(&mut state, term, compose("operator", 1_000, body));
        }
        for (step, position) in steps.iter().zip(1..) {
            // Timestamps sometimes go backwards, because proposers' clocks differ.
            let day_ms = (position / 25) * 86_400_000;
            let now_ms = 1_000 + day_ms + (position * 7_919) % 50_000;
            let command = match step {
                Step::NewTerm => {
                    term += 1;
                    continue;
                }
                Step::Repeat(earlier) => log.entries[earlier % log.entries.len()].1.clone(),
                Step::Command(body) => compose("node 1", now_ms, body.clone()),
                Step::Payout(step) => {
                    compose("node 1", now_ms, step.resolve(&LedgerView::new(&state), term))
                }
            };
            log.append(&mut state, term, command);
        }
        log
    }

    fn append(&mut self, state: &mut MemoryState, term: u64, command: Command) -> Outcome {
        let entry = EntryContext { index: self.entries.len() as u64 + 1, term };
        let outcome = apply_entry(state, entry, &command).unwrap();
        self.entries.push((entry, command));
        outcome
    }

    /// Applies all entries, committing every `chunk` entries.
    fn replay(&self, chunk: usize) -> (MemoryState, Vec<Outcome>) {
        let mut state = MemoryState::default();
        let mut outcomes = Vec::new();
        for entries in self.entries.chunks(chunk) {
            let mut overlay = Overlay::new(&state);
            for (entry, command) in entries {
                outcomes.push(apply(&mut overlay, *entry, command).unwrap());
            }
            let changes = overlay.into_changes();
            state.commit(changes);
        }
        (state, outcomes)
    }
}

/// Commands that the random scenarios rarely or never reach. They have their own tests.
const RARE_COMMANDS: &[&str] = &[
    "distribute_blocks",
    "report_block",
    "acknowledge_block",
    "close_owner_session",
    "change_by_owner",
    "adopt_block",
    "reverse_move",
    // It has its own model in `properties/waiting_moves.rs`.
    "confirm_move",
    "pay_fee_recipients",
    "withdraw_fees",
    "rewind_time",
    "set_price",
    "set_branding",
    "add_coin",
    "move_wallet",
    // It has its own property in `closure.rs`.
    "close_coin",
    "invite_node",
    "redeem_node_invitation",
    "cancel_node_invitation",
    "record_trust_change",
    "import_balances",
    "record_wallet_history",
    "impose_ban",
    "lift_broad_ban",
    // Moves no funds; the attacker of `access` draws it at random.
    "request_payout",
    // These need a chain; `node/services/payout/tests/restore/disasters.rs` draws them at random.
    "report_differences",
    "repair_difference",
    "replan_payout",
    // These have their own model in `properties/sales.rs`.
    "reserve_sale",
    "approve_sale",
    "attempt_sale",
    "note_sale",
    "resolve_sale",
    "record_sale",
    "settle_refund",
    "pause_gateway",
    "reconcile_gateway",
    "waive_reconciliation",
    "confirm_destination",
    "sign_destination",
    // Needs days to pass; covered by the long-running incentive scenarios.
    "credit_miners",
    // These need months to pass; covered by the `archive` tests.
    "seal_segment",
    "store_segment",
    "prune_segment",
    "discard_segment",
];

/// User commands move no funds and have their own random scenarios in `users/random.rs`.
const USER_COMMANDS: &[&str] = &[
    "register_user",
    "log_in",
    "note_failed_log_in",
    "reset_password",
    "by_user",
    "create_user",
    "manage_user",
    "sign_payee",
    "change_invitation",
    "accept_invitation",
    "by_operator",
    "reseal",
    "sweep",
    "confirm_contact",
    "unsubscribe",
    "count_message",
    "raise_notices",
    "claim_notices",
    "note_notices",
];

/// The properties below are only meaningful if the scenarios cover every command and outcome.
#[test]
fn random_scenarios_cover_every_outcome() {
    let mut runner = TestRunner::new(config(1));
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for _ in 0..3_000 {
        let scenario = steps(90).new_tree(&mut runner).unwrap().current();
        let log = Log::new(&scenario);
        let (_, outcomes) = log.replay(1);
        let mut recorded = BTreeSet::new();
        for ((_, command), outcome) in log.entries.iter().zip(outcomes) {
            let body = command.body.as_ref().unwrap();
            let kind = match (outcome, body) {
                (Outcome::AlreadyCredited, _) => "credited before",
                (Outcome::Rejected(_), _) => "refused",
                (_, Body::RecordBlock(block)) if !recorded.insert(&block.hash) => {
                    "record_block again"
                }
                (_, body) => command_name(body),
            };
            *counts.entry(kind).or_default() += 1;
        }
    }
    let commands = COMMAND_NAMES
        .iter()
        .filter(|name| !RARE_COMMANDS.contains(name) && !USER_COMMANDS.contains(name));
    for kind in commands.chain(&["credited before", "refused", "record_block again"]) {
        assert!(counts.get(kind).is_some_and(|count| *count >= 20), "{kind}: {counts:?}");
    }
}

fn config(cases: u64) -> ProptestConfig {
    let regressions = FileFailurePersistence::Direct("tests/properties/regressions.txt");
    ProptestConfig {
        cases: raftpool_testkit::cases(cases) as u32,
        // Every choice among strategies forks the generator, which is costly with the default one.
        rng_algorithm: RngAlgorithm::XorShift,
        // `PROPTEST_RNG_SEED` overrides this.
        rng_seed: RngSeed::Fixed(7),
        failure_persistence: Some(Box::new(regressions)),
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(config(3_600))]

    #[test]
    fn ledger_equals_the_naive_model_after_each_command(steps in steps(60)) {
        let log = Log::new(&steps);
        let mut state = MemoryState::default();
        let mut model = Model::default();
        for (entry, command) in &log.entries {
            let outcome = apply_entry(&mut state, *entry, command).unwrap();
            let expected = model.apply(entry.term, command);
            prop_assert_eq!(model::summary(&outcome), expected, "{:?}", command);
            prop_assert_eq!(verify(&state).unwrap(), vec![], "{:?}", command);
            model.compare(&LedgerView::new(&state));
        }
    }

    #[test]
    fn replicas_agree_however_entries_are_chunked(steps in steps(80), chunk in 2_usize..40) {
        let log = Log::new(&steps);
        let (one, one_outcomes) = log.replay(1);
        let (other, other_outcomes) = log.replay(chunk);
        prop_assert_eq!(one_outcomes, other_outcomes);
        prop_assert_eq!(LedgerView::new(&one).digest().unwrap(), LedgerView::new(&other).digest().unwrap());
        prop_assert_eq!(one.pairs(), other.pairs());
    }

    #[test]
    fn replaying_shares_and_blocks_changes_nothing(steps in steps(40)) {
        let mut log = Log::new(&steps);
        log.entries.retain(|(_, command)| steps::is_idempotent(command));
        let (before, _) = log.replay(1);
        let twice: Vec<_> = log.entries.iter().map(|(_, command)| command.clone()).collect();
        let last = log.entries.last().map_or(0, |(entry, _)| entry.index);
        let settings = compose("operator", 1_000, steps::first_settings());
        for (offset, command) in twice.into_iter().enumerate() {
            if command == settings {
                continue;
            }
            let index = last + offset as u64 + 1;
            log.entries.push((EntryContext { index, term: 1 }, command));
        }
        let (after, _) = log.replay(1);
        let (before, after) = (LedgerView::new(&before), LedgerView::new(&after));
        prop_assert_eq!(before.totals().unwrap().shares, after.totals().unwrap().shares);
        prop_assert_eq!(before.totals().unwrap().window_score, after.totals().unwrap().window_score);
        prop_assert_eq!(before.accounts().unwrap(), after.accounts().unwrap());
        prop_assert_eq!(before.blocks(None, 1000).unwrap(), after.blocks(None, 1000).unwrap());
    }
}
