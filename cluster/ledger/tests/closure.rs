//! Closing and reopening a coin strands no balance and pays none twice (guarantees P1 and P3).

use std::collections::{BTreeMap, BTreeSet};

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::{Rule, verify};
use raftpool_testkit::{Random, seed};

use crate::users::fixture::*;

const THRESHOLD: u64 = 1_000;
const OWN_THRESHOLD: u64 = 5_000;

fn open_settings() -> Settings {
    Settings {
        payout_threshold_atomic: THRESHOLD,
        payout_interval_ms: HOUR_MS,
        solo_fee_bps: 0,
        fee_recipients_bps: [("owner".to_owned(), 10_000)].into(),
        ..sample_settings()
    }
}

fn deposit(miner: &str, amount_atomic: u64) -> Body {
    move_miner_funds(Account::Deposits, Account::Mature, miner, amount_atomic)
}

fn solo_block(number: u8, miner: &str) -> Body {
    let share = Share { scheme: Scheme::Solo.into(), ..sample_share(miner, 10, 64) };
    record_block([number; 32], number.into(), share)
}

fn payable(ledger: &TestLedger) -> BTreeMap<String, u64> {
    let threshold_atomic = in_effect(ledger).payout_threshold_atomic;
    let payable = ledger.view().in_coin(ledger.coin, |view| view.payable(threshold_atomic, 10_000));
    payable.unwrap().into_iter().collect()
}

fn in_effect(ledger: &TestLedger) -> Settings {
    ledger.view().in_coin(ledger.coin, |view| view.settings()).unwrap().unwrap()
}

/// Pays whole balances in a transaction without a fee.
fn pay(ledger: &mut TestLedger, balances: &BTreeMap<String, u64>) {
    let payout_id = ledger.view().next_payout_id().unwrap();
    let payees = balances.iter().map(|(miner, amount)| sample_payee(miner, *amount, *amount));
    let tx_hash = hash(&payout_id.to_string());
    ledger.apply_ok(Body::ReservePayout(ReservePayout {
        payout_id,
        nonce: payout_id,
        payees: payees.collect(),
        term: 1,
        ..ReservePayout::default()
    }));
    ledger.apply_ok(Body::SignPayout(SignPayout {
        payout_id,
        tx_hash: tx_hash.clone(),
        tx: vec![1],
        term: 1,
        ..SignPayout::default()
    }));
    assert!(!ledger.view().is_finished().unwrap(), "a payout is open");
    let block_hash = hash("block");
    let confirm = ConfirmPayout { payout_id, tx_hash, block_hash, topoheight: payout_id };
    ledger.apply_ok(Body::ConfirmPayout(confirm));
}

#[test]
fn closed_coin_is_finished_exactly_when_everything_is_paid() {
    let mut random = Random::new(seed(140));
    let mut ledger = TestLedger::new();
    ledger.apply_ok(change_settings(open_settings()));
    let mut owed = BTreeMap::from(["a", "b", "saver"].map(|miner| (miner.to_owned(), 1)));
    for miner in owed.keys() {
        ledger.apply_ok(deposit(miner, 1));
    }
    ledger.apply_ok(Body::SetMinerPreferences(SetMinerPreferences {
        miner: "saver".into(),
        payout_threshold_atomic: OWN_THRESHOLD,
        reason: "test".into(),
        ..SetMinerPreferences::default()
    }));
    let (mut is_closed, mut held, mut maturing) = (false, BTreeSet::new(), Vec::new());
    for step in 1..=250 {
        let miner = ["a", "b", "saver"][random.below(3) as usize];
        match random.below(10) {
            0 => {
                is_closed = random.below(3) > 0;
                ledger.apply_ok(close_coin(is_closed));
                ledger.apply_ok(change_settings(open_settings()));
            }
            1 => {
                let is_held = held.is_empty();
                let miner = held.pop_first().unwrap_or(miner);
                held.extend(is_held.then_some(miner));
                ledger.apply_ok(hold(miner, is_held));
            }
            // A block that was on its way is recorded even in a finished coin.
            2 => {
                ledger.apply_ok(solo_block(step, miner));
                maturing.push((step, miner));
            }
            3..6 => {
                if let Some((number, finder)) = maturing.pop() {
                    let reward_atomic = 1 + random.below(2 * THRESHOLD);
                    ledger.apply_ok(settle_block([number; 32], reward_atomic, number.into()));
                    *owed.entry(finder.to_owned()).or_default() += reward_atomic;
                }
            }
            _ => {
                let due = payable(&ledger);
                if !due.is_empty() {
                    pay(&mut ledger, &due);
                    owed.retain(|miner, _| !due.contains_key(miner));
                }
            }
        }
        let mut due = owed.clone();
        due.retain(|miner, amount_atomic| {
            let threshold_atomic = if miner == "saver" { OWN_THRESHOLD } else { THRESHOLD };
            !held.contains(miner.as_str()) && (is_closed || *amount_atomic >= threshold_atomic)
        });
        assert_eq!(payable(&ledger), due, "step {step}");
        let is_finished = is_closed && owed.is_empty() && maturing.is_empty();
        assert_eq!(ledger.view().is_finished().unwrap(), is_finished, "step {step}");
        assert_eq!(ledger.view().stored_settings().unwrap(), Some(open_settings()));
    }
    assert_eq!(verify(&ledger.state).unwrap(), []);
}

#[test]
fn reopening_keeps_a_setting_that_an_operator_changed_meanwhile() {
    let mut ledger = TestLedger::of_version(Rule::DerivedClosure.version() - 1);
    ledger.apply_ok(change_settings(open_settings()));
    ledger.apply_ok(close_coin(true));
    let closed = ledger.view().settings().unwrap().unwrap();
    assert_eq!(closed.network_fee_payer(), NetworkFeePayer::Pool);
    assert!(closed.fee_recipients_bps.is_empty());
    ledger.apply_ok(change_settings(Settings { payout_threshold_atomic: 7, ..closed }));
    ledger.apply_ok(close_coin(true));
    ledger.apply_ok(close_coin(false));
    let expected = Settings { payout_threshold_atomic: 7, ..open_settings() };
    assert_eq!(ledger.view().settings().unwrap(), Some(expected));
}

#[test]
fn settings_of_a_closed_coin_take_effect_when_it_reopens() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(change_settings(open_settings()));
    ledger.apply_ok(deposit("a", 10));
    ledger.apply_ok(deposit("b", 500));
    ledger.apply_ok(move_miner_funds(Account::Mature, Account::FeesPplns, "b", 500));
    ledger.apply_ok(close_coin(true));
    let recipients = [("heir".to_owned(), 10_000)].into();
    let mut chosen = Settings { fee_recipients_bps: recipients, ..open_settings() };
    ledger.apply_ok(change_settings(chosen.clone()));
    ledger.apply_ok(Body::PayFeeRecipients(PayFeeRecipients {}));
    assert_eq!(payable(&ledger), [("a".to_owned(), 10)].into());
    let closed = ledger.view().settings().unwrap().unwrap();
    assert_eq!(closed.network_fee_payer(), NetworkFeePayer::Pool);
    assert_eq!(closed.payout_interval_ms, 60_000);
    chosen.pool_address = "new".into();
    ledger.apply_ok(Body::MoveWallet(MoveWallet {
        network: chosen.network.clone(),
        pool_address: chosen.pool_address.clone(),
        reason: "test".into(),
        ..MoveWallet::default()
    }));
    ledger.apply_ok(close_coin(false));
    assert_eq!(ledger.view().settings().unwrap(), Some(chosen));
    assert_eq!(payable(&ledger), BTreeMap::new());
}

#[test]
fn finalization_repairs_each_coin_that_was_closed_before() {
    let version = Rule::DerivedClosure.version();
    for (coin, is_applied_again) in
        [(CoinId::DEFAULT, true), (SAMPLE_COIN, true), (SAMPLE_COIN, false)]
    {
        let mut ledger = TestLedger::of_version(version - 1);
        ledger.apply_ok(add_coin(sample_coin(), sample_coin_settings()));
        ledger.coin = coin;
        let chosen = Settings {
            payout_threshold_atomic: THRESHOLD,
            fee_recipients_bps: open_settings().fee_recipients_bps,
            ..in_effect(&ledger)
        };
        ledger.apply_ok(change_settings(chosen.clone()));
        ledger.apply_ok(deposit("a", 10));
        ledger.apply_ok(close_coin(true));
        if is_applied_again {
            ledger.apply_ok(change_settings(chosen.clone()));
            assert_eq!(payable(&ledger), BTreeMap::new());
        }
        ledger.apply_ok(finalize_at(version, 1));
        assert_eq!(payable(&ledger), [("a".to_owned(), 10)].into());
        let stored = ledger.view().in_coin(coin, |view| view.stored_settings());
        assert_eq!(stored.unwrap(), Some(chosen.clone()));
        assert_eq!(verify(&ledger.state).unwrap(), []);
        ledger.apply_ok(close_coin(false));
        assert_eq!(in_effect(&ledger), chosen);
    }
}

#[test]
fn stray_block_keeps_a_closed_coin_unfinished() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(close_coin(true));
    assert!(ledger.view().is_finished().unwrap());
    ledger.apply_ok(report_block([1; 32], 1, 1, 500));
    assert!(!ledger.view().is_finished().unwrap());
}

#[test]
fn announced_bonus_keeps_a_closed_coin_unfinished_until_its_period_has_run() {
    let mut ledger = TestLedger::new();
    let bonus = BonusRules { period: BonusPeriod::Week.into(), ..BonusRules::default() };
    let incentives = Incentives { bonus: Some(bonus), ..Incentives::default() };
    let incentives = Some(Box::new(incentives));
    ledger.apply_ok(change_settings(Settings { incentives, ..sample_settings() }));
    ledger.apply_ok(move_funds(Account::Deposits, Account::Bonus, 500));
    ledger.apply_ok(close_coin(true));
    assert!(ledger.view().closure().unwrap().unwrap().outstanding.has_bonus);
    ledger.advance(8 * DAY_MS);
    while ledger.view().is_credit_due(ledger.now_ms).unwrap() {
        ledger.apply_ok(Body::CreditMiners(CreditMiners {}));
    }
    // The fixture's two miners have done the same work.
    let parts = BTreeMap::from(["a", "b"].map(|miner| (miner.to_owned(), 250)));
    assert_eq!(payable(&ledger), parts);
    pay(&mut ledger, &parts);
    assert!(ledger.view().is_finished().unwrap());
}

#[test]
fn former_wallet_is_named_with_its_funds_and_later_rewards() {
    let advice_at = |version| {
        let mut ledger = TestLedger::of_version(version);
        ledger.apply_ok(deposit("a", 100_000_000));
        ledger.apply_ok(solo_block(1, "a"));
        ledger.apply_ok(Body::MoveWallet(MoveWallet {
            network: sample_settings().network,
            pool_address: "new".into(),
            reason: "test".into(),
            ..MoveWallet::default()
        }));
        ledger.apply_ok(settle_block([1; 32], 250_000_000, 1));
        ledger.view().former_wallet_advice().unwrap()
    };
    let version = Rule::FundsLeftBehind.version();
    assert_eq!(advice_at(version - 1), None);
    let advice = advice_at(version).unwrap();
    assert!(advice.contains("pool had 1 XEL") && advice.contains("paid it 2.5 XEL"), "{advice}");
}
