//! Tests for fatal errors, corruption detection by full scans, and bounds on the size of the state.

use raftpool_ledger::bans::{BANS_MAX, BANS_RESERVED_FOR_KNOWN_WORKERS};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, Command, OrphanBlock, Scheme, Settings, WorkerReport};
use raftpool_ledger::reserve::ReserveLevel;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{
    apply_entry, ban_worker, change_settings, create_token, credit_shares, distribute_block,
    move_funds, record_block, require_token, revoke_token, sample_settings, sample_share,
    settle_block,
};
use raftpool_ledger::view::{JournalQuery, LedgerView};
use raftpool_ledger::weights::BLOCKS_KEPT;
use raftpool_ledger::{
    ApplyError, BLOCK_SCORE, EntryContext, Outcome, Rejection, compose, shares, tokens, verify,
    weights, window,
};

#[derive(Default)]
struct Ledger {
    state: MemoryState,
    index: u64,
    sequence: u64,
}

impl Ledger {
    /// Creates a ledger with sample settings, some work, a settled block and a maturing block.
    fn populated() -> Self {
        let mut ledger = Self::default();
        ledger.apply(change_settings(sample_settings()));
        ledger.share("a", 150);
        ledger.share("b", 60);
        ledger.apply(record_block([1; 32], 1, sample_share("a", 10, 100)));
        ledger.apply(settle_block([1; 32], 10_001, 2));
        ledger.apply(record_block([2; 32], 2, sample_share("b", 10, 100)));
        ledger.apply(create_token("a", "rpt_1"));
        ledger
    }

    fn try_apply(&mut self, command: &Command) -> Result<Outcome, ApplyError> {
        let entry = EntryContext { index: self.index + 1, term: 1 };
        let outcome = apply_entry(&mut self.state, entry, command)?;
        self.index += 1;
        Ok(outcome)
    }

    fn apply(&mut self, body: Body) -> Outcome {
        self.try_apply(&compose("test", 1_000, body)).unwrap()
    }

    fn share(&mut self, miner: &str, difficulty: u64) {
        self.sequence += 1;
        let share = sample_share(miner, difficulty, 100);
        self.apply(credit_shares(self.sequence, vec![share]));
    }

    fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }
}

#[test]
fn unknown_command_stops_the_node_without_changes() {
    let mut ledger = Ledger::populated();
    let before = ledger.state.pairs().clone();
    let newer = Command { format: 2, ..compose("test", 1, change_settings(sample_settings())) };
    let error = ledger.try_apply(&newer).unwrap_err();
    assert!(matches!(error, ApplyError::UnknownFormat { format: 2 }));
    assert!(error.to_string().contains("upgrade"), "{error}");
    let unknown =
        Command { body: None, ..compose("test", 1, change_settings(Settings::default())) };
    let error = ledger.try_apply(&unknown).unwrap_err();
    assert!(matches!(error, ApplyError::UnknownBody));
    assert!(error.to_string().contains("upgrade"), "{error}");
    assert_eq!(*ledger.state.pairs(), before);
}

#[test]
fn out_of_order_entry_stops_the_node() {
    let mut ledger = Ledger::populated();
    ledger.index -= 1;
    let error = ledger.try_apply(&compose("test", 1, change_settings(sample_settings())));
    assert!(matches!(error, Err(ApplyError::InvariantBroken { id: "L3", .. })));
}

#[test]
fn time_is_monotonic_and_rejected_commands_advance_the_index() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    let digest = ledger.view().digest().unwrap();
    let orphan = OrphanBlock {
        hash: vec![9; 32],
        reason: String::new(),
        keeps_weights: true,
        is_manual: false,
    };
    let late = compose("test", 5_000, Body::OrphanBlock(orphan.clone()));
    assert!(matches!(ledger.try_apply(&late).unwrap(), Outcome::Rejected(_)));
    assert_eq!(ledger.view().index().unwrap(), 2);
    assert_eq!(ledger.view().time_ms().unwrap(), 5_000);
    assert_ne!(ledger.view().digest().unwrap(), digest);
    let early = compose("test", 4_000, Body::OrphanBlock(orphan));
    ledger.try_apply(&early).unwrap();
    assert_eq!(ledger.view().time_ms().unwrap(), 5_000);
}

/// A full scan detects the loss of any record that represents funds or work.
#[test]
fn full_scan_finds_every_missing_record() {
    let ledger = Ledger::populated();
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
    // The head, the settings and the batch windows are not derived from other records.
    let is_derived = |key: &[u8]| !matches!(key[4], 0x01 | 0x02 | 0x08 | 0x09 | 0x69..=0x6b);
    let mut tried = 0;
    for key in ledger.state.pairs().keys().filter(|key| is_derived(key)) {
        let mut damaged = ledger.state.clone();
        damaged.commit([(key.clone(), None)].into());
        assert!(!verify(&damaged).unwrap().is_empty(), "{key:02x?} is not missed");
        tried += 1;
    }
    assert!(tried > 15, "only {tried} records tried");
}

#[test]
fn unbalanced_accounts_stop_the_node() {
    let mut ledger = Ledger::populated();
    // Change the first account's amount by one unit, by flipping the lowest bit above the sign bit.
    let accounts = [0, 0, 0, 1, 0x04];
    let mut damaged = ledger.state.pairs()[accounts.as_slice()].clone();
    // A length-delimited map entry, containing the account and its amount.
    assert_eq!((damaged[0], damaged[2], damaged[4]), (0x52, 0x08, 0x10));
    damaged[5] ^= 2;
    ledger.state.commit([(accounts.to_vec(), Some(damaged))].into());
    let error = ledger.try_apply(&compose("test", 1, credit_shares(99, vec![])));
    assert!(matches!(error, Err(ApplyError::InvariantBroken { id: "L1", .. })), "{error:?}");
    let violations = verify(&ledger.state).unwrap();
    assert!(violations.iter().any(|violation| violation.id == "L1"), "{violations:?}");
}

#[test]
fn smaller_window_is_trimmed_over_several_commands() {
    let mut ledger = Ledger::default();
    let wide = Settings { pplns_window_milli: 100_000, ..sample_settings() };
    ledger.apply(change_settings(wide));
    // Each batch adds one entry per miner, worth a thousandth of a block.
    let miners: Vec<String> = (0..5_000).map(|number| format!("miner{number:05}")).collect();
    for sequence in 1..=5 {
        let shares = miners.iter().map(|miner| sample_share(miner, 1, 1_000)).collect();
        ledger.apply(credit_shares(sequence, shares));
    }
    ledger.apply(change_settings(Settings { pplns_window_milli: 1_000, ..sample_settings() }));
    let mut totals = Vec::new();
    for sequence in 6..10 {
        let share = sample_share("a", 1, 1_000);
        ledger.apply(credit_shares(sequence, vec![share]));
        assert_eq!(verify(&ledger.state).unwrap(), vec![]);
        let total = ledger.view().totals().unwrap().window_score;
        totals.push((total + BLOCK_SCORE / 2_000) * 1_000 / BLOCK_SCORE);
    }
    let cut = window::ENTRIES_TRIMMED_MAX as u128;
    assert_eq!(totals, [25_000 - cut, 25_000 - 2 * cut, 1_000, 1_000]);
}

#[test]
fn weights_are_retained_for_a_limited_number_of_blocks() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    let hash = |number: u64| {
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&number.to_be_bytes());
        hash
    };
    for number in 1..=BLOCKS_KEPT + 2 {
        ledger.apply(record_block(hash(number), number, sample_share("a", 10, 100)));
        // The second block stays unsettled.
        if number != 2 {
            ledger.apply(settle_block(hash(number), 1_000, number));
        }
    }
    let shares = |number| ledger.view().block_shares(&hash(number), 1_000).unwrap().len();
    assert_eq!([shares(1), shares(2), shares(3)], [0, 1, 1]);
    ledger.apply(settle_block(hash(2), 1_000, 1));
    assert_eq!(ledger.view().block_shares(&hash(2), 1_000).unwrap(), vec![]);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

#[test]
fn excess_workers_share_one_record() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    let named = |number: u64| raftpool_ledger::command::Share {
        worker: format!("w{number}"),
        ..sample_share("a", 1, 1_000_000)
    };
    let max = shares::WORKERS_PER_MINER_MAX;
    ledger.apply(credit_shares(1, (0..max + 50).map(named).collect()));
    assert_eq!(ledger.view().worker("a", "").unwrap().unwrap().shares, 50);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
    let report = |miner: &str| WorkerReport {
        miner: miner.into(),
        worker: "unheard-of".into(),
        difficulty: 7,
        rejects: Vec::new(),
    };
    let batch = raftpool_ledger::command::CreditShares {
        workers: vec![report("a"), report("nobody")],
        ..match credit_shares(2, Vec::new()) {
            Body::CreditShares(batch) => batch,
            _ => unreachable!(),
        }
    };
    ledger.apply(Body::CreditShares(batch));
    assert_eq!(ledger.view().worker("a", "unheard-of").unwrap(), None);
    assert_eq!(ledger.view().miner("nobody").unwrap(), None);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

#[test]
fn an_address_has_a_bounded_number_of_tokens() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    let max = tokens::TOKENS_PER_MINER_MAX;
    for number in 0..max {
        let outcome = ledger.apply(create_token("a", &format!("rpt_{number}")));
        assert_eq!(outcome, Outcome::Done);
    }
    let rejected = Outcome::Rejected(Rejection::TooManyTokens { tokens_max: max });
    assert_eq!(ledger.apply(create_token("a", "rpt_more")), rejected);
    assert_eq!(ledger.view().token_policy("a").unwrap().tokens.len() as u64, max);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
    // An existing token needs no new slot, and each address has its own limit.
    assert_eq!(ledger.apply(create_token("a", "rpt_1")), Outcome::Done);
    assert_eq!(ledger.apply(create_token("b", "rpt_1")), Outcome::Done);
    ledger.apply(revoke_token("a", "rpt_1"));
    assert_eq!(ledger.apply(create_token("a", "rpt_more")), Outcome::Done);
}

#[test]
fn token_hash_is_distinct_and_stable() {
    let hash = tokens::token_hash("rpt_a");
    assert_ne!(hash, tokens::token_hash("rpt_b"));
    assert_eq!(tokens::token_id(&hash), hash[..8]);
    // Pinned, because changing the hash would invalidate every token.
    assert_eq!(hash[..4], [184, 26, 178, 119]);
}

#[test]
fn token_secret_is_never_stored() {
    let mut ledger = Ledger::populated();
    ledger.apply(create_token("a", "rpt_secretsecretsecret"));
    ledger.apply(require_token("a", true));
    ledger.apply(revoke_token("a", "rpt_secretsecretsecret"));
    for (key, value) in ledger.state.pairs() {
        for bytes in [key, value] {
            let is_inside = bytes.windows(6).any(|part| part == b"secret");
            assert!(!is_inside, "{key:02x?}");
        }
    }
}

#[test]
fn pagination_has_no_gaps_or_duplicates() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    for miner in ["a", "ab", "b", "ba", "c"] {
        ledger.share(miner, 10);
    }
    for number in 1..=5 {
        ledger.apply(record_block([number; 32], 1, sample_share("a", 10, 100)));
    }
    let view = ledger.view();
    let mut miners = Vec::new();
    while let page = view.miners(miners.last().map(String::as_str), 2).unwrap()
        && !page.is_empty()
    {
        miners.extend(page.into_iter().map(|miner| miner.address));
    }
    assert_eq!(miners, ["a", "ab", "b", "ba", "c"]);
    let mut blocks = Vec::new();
    while let page = view.blocks(blocks.last().copied(), 2).unwrap()
        && !page.is_empty()
    {
        blocks.extend(page.into_iter().map(|block| block.number));
    }
    assert_eq!(blocks, [5, 4, 3, 2, 1]);
    assert_eq!(view.miners(None, 0).unwrap(), vec![]);
}

fn ban(worker: &str, until_ms: u64) -> Body {
    ban_worker("a", worker, "test", until_ms)
}

#[test]
fn bans_are_bounded_with_slots_reserved_for_known_workers() {
    let mut ledger = Ledger::populated();
    let capacity = BANS_MAX - BANS_RESERVED_FOR_KNOWN_WORKERS;
    for number in 0..capacity {
        let outcome = ledger.apply(ban(&format!("made up {number}"), 5_000 + number));
        assert_eq!(outcome, Outcome::Done);
    }
    let full = Outcome::Rejected(Rejection::BansFull { limit: capacity });
    assert_eq!(ledger.apply(ban("one more", 90_000)), full);
    // An existing ban can be extended, and a worker with accepted work has a reserved slot.
    assert_eq!(ledger.apply(ban("made up 7", 90_000)), Outcome::Done);
    assert_eq!(ledger.apply(ban("w", 90_000)), Outcome::Done);
    assert_eq!(ledger.view().active_ban_count(0).unwrap(), capacity + 1);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);

    // Expired bans free their slots, and each command deletes a few of them.
    let later = compose("test", 5_100, ban("one more", 90_000));
    assert_eq!(ledger.try_apply(&later).unwrap(), Outcome::Done);
    assert_eq!(ledger.view().bans(None, 20_000, 0).unwrap().len() as u64, capacity + 2 - 100);
    let before = ledger.state.pairs().len();
    for number in 0..10 {
        let command = compose("test", 20_000, ban(&format!("later {number}"), 90_000));
        ledger.try_apply(&command).unwrap();
    }
    assert_eq!(ledger.state.pairs().len(), before - 10 * 2 * 15);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

#[test]
fn missing_ban_expiry_index_is_detected() {
    let mut ledger = Ledger::populated();
    ledger.apply(ban("w", 5_000));
    // The expiry index sorts last among the ban keys.
    let bans = [0, 0, 0, 1, 0x50];
    let mut keys = ledger.state.pairs().keys();
    let end = keys.rfind(|key| key.starts_with(&bans)).unwrap();
    let changes = [(end.clone(), None)].into_iter().collect();
    ledger.state.commit(changes);
    let violations = verify(&ledger.state).unwrap();
    assert!(violations.iter().any(|found| found.id == "L10"), "{violations:?}");
}

/// With more miners than one command can credit, no share is lost or credited twice, even when
/// other commands are interleaved.
#[test]
fn block_with_many_miners_is_distributed_in_steps() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    let miners = 5_000_u64;
    let share = |number| sample_share(&format!("miner{number:05}"), 1 + number % 7, 1_000_000);
    ledger.apply(credit_shares(1, (0..miners).map(share).collect()));
    ledger.apply(record_block([1; 32], 1, sample_share("a", 1, 100)));
    let rejected = ledger.apply(distribute_block([1; 32]));
    assert!(matches!(rejected, Outcome::Rejected(Rejection::BlockNotSettled(_))));
    let amount = 123_456_789;
    let expected = ledger.view().block_shares(&[1; 32], amount).unwrap();
    assert_eq!(expected.len() as u64, miners + 1);
    assert_eq!(ledger.apply(settle_block([1; 32], amount, 1)), Outcome::Done);
    let mut steps = 0;
    while !ledger.view().blocks_undistributed().unwrap().is_empty() {
        assert_eq!(verify(&ledger.state).unwrap(), vec![]);
        let owed = ledger.view().accounts().unwrap().owed_atomic();
        assert_eq!(owed, u128::from(amount - amount / 100));
        ledger.sequence += 1;
        ledger.share("late", 5);
        ledger.apply(distribute_block([1; 32]));
        steps += 1;
    }
    let miners_per_command = weights::MINERS_PER_STEP as u64;
    assert_eq!(steps, miners / miners_per_command);
    let done = Outcome::Done;
    assert_eq!(ledger.apply(distribute_block([1; 32])), done);
    for (address, part) in expected {
        let miner = ledger.view().miner(&address).unwrap().unwrap();
        assert_eq!(miner.balance_atomic, part, "{address}");
        let statement = ledger.view().statement(&address, None, 10).unwrap();
        assert_eq!(statement.len(), 1);
        let (entry, line) = &statement[0];
        assert_eq!(entry.block_number, Some(1));
        assert_eq!(line.amounts[&Account::Mature], i64::try_from(part).unwrap());
    }
    let entries = ledger.view().journal(JournalQuery::Block(1), 10).unwrap();
    assert_eq!(entries.len() as u64, 1 + steps);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

/// A miner's immature balance is its share of the expected rewards of blocks that are not final.
#[test]
fn immature_balance_is_share_of_expected_reward() {
    let mut ledger = Ledger::default();
    ledger.apply(change_settings(sample_settings()));
    ledger.share("a", 30);
    ledger.share("b", 10);
    let expecting = |miner: &str, scheme: Scheme| raftpool_ledger::command::Share {
        expected_reward_atomic: 10_000,
        scheme: scheme.into(),
        ..sample_share(miner, 40, 100)
    };
    ledger.apply(record_block([1; 32], 1, expecting("b", Scheme::Pplns)));
    ledger.apply(record_block([2; 32], 1, expecting("a", Scheme::Solo)));
    let immature = |miner| ledger.view().immature_atomic(miner).unwrap();
    // 30 and 50 out of 80, minus 1%, plus the solo block minus 0.5%.
    assert_eq!(immature("a"), 9_900 * 30 / 80 + 9_950);
    assert_eq!(immature("b"), 9_900 * 50 / 80);
    assert_eq!(immature("nobody"), 0);
    let accounts = ledger.view().accounts().unwrap();
    assert_eq!(accounts.immature_atomic, 20_000);
}

#[test]
fn reserve_is_safe_while_no_scheme_draws_on_it() {
    let mut ledger = Ledger::default();
    let settings = Settings { pps_offered: false, fpps_offered: false, ..sample_settings() };
    ledger.apply(change_settings(settings));
    assert_eq!(ledger.view().reserve_in_use().unwrap(), None);
    ledger.apply(move_funds(Account::Deposits, Account::Reserve, 5));
    let reserve = ledger.view().reserve_in_use().unwrap().unwrap();
    assert_eq!((reserve.held_atomic, reserve.required_atomic), (5, Some(0)));
    assert_eq!((reserve.level, reserve.ruin_per_million), (ReserveLevel::Safe, 0));
}

#[test]
fn journal_is_paginated_by_account() {
    let mut ledger = Ledger::populated();
    for amount in 1..=5 {
        ledger.apply(move_funds(Account::Deposits, Account::Reserve, amount));
    }
    let view = ledger.view();
    let page = |after, limit| view.journal_of_account(Account::Reserve, after, limit).unwrap();
    let (all, next) = page(None, 10);
    let amounts: Vec<_> = all.iter().map(|entry| entry.amounts[&Account::Reserve]).collect();
    assert_eq!((amounts, next), (vec![1, 2, 3, 4, 5], None));
    let (first, next) = page(None, 2);
    assert_eq!(first, all[..2]);
    let (rest, next) = page(next, 3);
    assert_eq!((rest.as_slice(), next), (&all[2..], None));
    let unused = view.journal_of_account(Account::FeesFpps, None, 10).unwrap();
    assert_eq!(unused, (vec![], None));
}

#[test]
fn settings_can_be_queried_at_any_time() {
    let mut ledger = Ledger::default();
    for (time_ms, pplns_window_milli) in [(1_000, 2_000), (3_000, 500)] {
        let settings = Settings { pplns_window_milli, ..sample_settings() };
        let command = compose("test", time_ms, change_settings(settings));
        ledger.try_apply(&command).unwrap();
    }
    let at = |time_ms| ledger.view().settings_at(time_ms).unwrap();
    let window = |time_ms| at(time_ms).map(|settings| settings.pplns_window_milli);
    assert_eq!(window(999), None);
    assert_eq!(window(1_000), Some(2_000));
    assert_eq!(window(2_999), Some(2_000));
    assert_eq!(window(3_000), Some(500));
}
