//! A pool with two busy months followed by a hundred quiet days, and all history queries over it.

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::Rule;
use raftpool_ledger::archive::{ArchivedState, RECORDS_PER_STEP, Segment};
use raftpool_ledger::coin::{CoinId, CoinState};
use raftpool_ledger::series::Step;
use raftpool_ledger::testing::{abandon_payout, orphan_block, reserve_payout, set_paused};
use raftpool_ledger::view::{Block, BlockStatus, JournalQuery, LedgerView, SeriesQuery};

pub use crate::incentives::pool::*;

/// 1 February 2027.
pub const FEBRUARY: u64 = MONDAY + 28;
pub const MARCH: u64 = FEBRUARY + 28;
pub const ALL: usize = usize::MAX;

pub struct Pool {
    pub ledger: TestLedger,
    pub archive: MemoryArchive,
}

pub fn retention_settings(history_days: u32) -> Settings {
    Settings { history_days, payout_payees_max: 15, ..settings(rules()) }
}

impl Pool {
    /// Creates a pool in which January and February are due for archiving.
    ///
    /// Block 2 has more miners than one step prunes, block 3 is orphaned, payout 2 is abandoned,
    /// `idle` stops mining in January, and one account owns `a` and `b`.
    pub fn new(coin: CoinId) -> Self {
        Self::finalized(coin, raftpool_ledger::COMMAND_VERSION)
    }

    pub fn finalized(coin: CoinId, version: u32) -> Self {
        let mut ledger = TestLedger::finalized_on(MONDAY + 20, rules(), version);
        if !coin.is_default() {
            ledger.apply_ok(add_coin(sample_coin(), sample_coin_settings()));
            ledger.coin = coin;
            ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 1 << 46));
        }
        let history_days = if !Rule::Archive.applies_at(version) { 0 } else { 100 };
        ledger.apply_ok(change_settings(retention_settings(history_days)));
        let archive = MemoryArchive::default();
        let mut pool = Self { ledger, archive };
        for miner in ["a", "b", "idle"] {
            pool.ledger.mine(miner, 70);
        }
        if coin.is_default() {
            pool.ledger.own_all(1, &["a", "b"]);
        }
        pool.block(1, true);
        let crowd = (0..RECORDS_PER_STEP + 9).map(|it| sample_share(&format!("m{it}"), 1, 1_000));
        pool.ledger.credit_all(crowd.collect());
        pool.block(2, true);
        pool.block(3, false);
        pool.pay(1, true);
        pool.pay(2, false);
        for day in MONDAY + 21..MARCH + 102 {
            pool.mine_next_day();
            pool.ledger.mine("b", 1 + day % 2);
            if day == FEBRUARY + 3 || day == MARCH + 90 {
                let number = if day < MARCH { 3 } else { 4 };
                pool.block(number + 1, true);
                pool.pay(number, true);
            }
        }
        pool.ledger.mine("new", 1);
        pool
    }

    /// Starts the next day, completes the daily run and credits a share of `a`.
    pub fn mine_next_day(&mut self) {
        self.ledger.now_ms = (self.ledger.now_ms / DAY_MS + 1) * DAY_MS;
        while self.read(|view| view.is_credit_due(self.ledger.now_ms).unwrap()) {
            self.ledger.apply_ok(STEP);
        }
        self.ledger.mine("a", 3);
    }

    fn block(&mut self, number: u8, is_settled: bool) {
        let hash = [number; 32];
        let share = sample_share("a", 10, 1_000);
        self.ledger.apply_ok(record_block(hash, number.into(), share));
        self.ledger.apply_ok(if is_settled {
            settle_block(hash, 900_000_007, number.into())
        } else {
            orphan_block(hash, "test")
        });
        if is_settled {
            self.ledger.apply_ok(distribute_block(hash));
        }
    }

    fn pay(&mut self, id: u8, is_confirmed: bool) {
        let payout_id = u64::from(id);
        let payee = |address: &str| Payee {
            address: address.into(),
            debit_atomic: 2_020,
            transfer_atomic: 2_000,
        };
        self.ledger.apply_ok(reserve_payout(payout_id, vec![payee("a"), payee("b")]));
        self.ledger.apply_ok(Body::SignPayout(SignPayout {
            payout_id,
            tx_hash: vec![id; 32],
            tx: vec![id; 50],
            fee_atomic: 7,
            term: 1,
            ..SignPayout::default()
        }));
        if is_confirmed {
            return self.ledger.apply_ok(confirm(id));
        }
        let pause = |paused| set_paused(paused, "test");
        self.ledger.apply_ok(pause(true));
        self.ledger.apply_ok(abandon_payout(payout_id, "test", false));
        self.ledger.apply_ok(pause(false));
    }

    pub fn read<T>(&self, query: impl FnOnce(&LedgerView<'_>) -> T) -> T {
        let state = ArchivedState::new(&self.ledger.state, &self.archive);
        query(&LedgerView::new(&CoinState::new(&state, self.ledger.coin)))
    }

    pub fn next(&self) -> Option<Body> {
        self.read(|view| self.archive.next_command(view).unwrap())
    }

    pub fn catch_up(&mut self) {
        while let Some(body) = self.next() {
            self.ledger.apply_ok(body);
        }
    }

    pub fn segments(&self) -> Vec<Segment> {
        self.read(|view| view.segments().unwrap())
    }

    /// Returns the results of all history queries as text.
    pub fn history(&self) -> Vec<String> {
        self.read(|view| {
            let mut all = journal(view);
            for miner in ["a", "b", "idle", "m7", "new"] {
                all.extend(miner_history(view, miner));
            }
            for block in view.blocks(None, ALL).unwrap() {
                let parts = view.block_parts(&block.hash, 999, Some(1), 1_030).unwrap();
                assert!(block.number != 2 || parts.len() == 1_030);
                let rewards = ["a", "m7", "m1030", "new"].map(|it| reward(view, &block, it));
                all.push(format!("{parts:?} {rewards:?}"));
            }
            for payout in view.payouts(None, ALL).unwrap() {
                all.push(format!("{:?} {:?}", payout.payees, payout.status));
            }
            all
        })
    }
}

pub fn confirm(id: u8) -> Body {
    Body::ConfirmPayout(ConfirmPayout {
        payout_id: id.into(),
        tx_hash: vec![id; 32],
        block_hash: vec![9; 32],
        topoheight: 40,
    })
}

/// Returns a miner's part of a settled block, from its weights unless they were pruned.
fn reward(view: &LedgerView<'_>, block: &Block, miner: &str) -> Option<u64> {
    let BlockStatus::Settled { amount_atomic, .. } = block.status else { return None };
    let number = view.miner_number(miner).unwrap().unwrap();
    let mut archived = view.archived_parts(number, 0..u64::MAX).unwrap();
    let weight =
        || Ok(view.weights_around(block.number, number)?.map_or(0, |it| it.weight(number)));
    archived.remove(&block.number).or_else(|| block.part_of(amount_atomic, miner, weight).ok())
}

fn journal(view: &LedgerView<'_>) -> Vec<String> {
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let entries = view.journal(JournalQuery::After(after), 7).unwrap();
        let Some(last) = entries.last() else { break };
        after = Some((last.index, last.kind));
        for entry in entries {
            let lines = view.journal_lines(&entry, None, ALL, &mut Default::default()).unwrap();
            let own = view.journal_line(&entry, "b").unwrap();
            all.push(format!("{entry:?} {lines:?} {own:?}"));
        }
    }
    let since = JournalQuery::Since((FEBRUARY - 1) * DAY_MS);
    for query in [since, JournalQuery::Block(2), JournalQuery::Payout(3)] {
        all.push(format!("{:?}", view.journal(query, 30).unwrap()));
    }
    let paid = view.journal_of_account(Account::Paid, None, 9).unwrap();
    all.push(format!("{paid:?} {:?}", view.income(0, 0, ALL).unwrap()));
    all
}

fn miner_history(view: &LedgerView<'_>, miner: &str) -> [String; 7] {
    let days = SeriesQuery { step: Step::Day, since_ms: 0, before_ms: u64::MAX };
    let lines = view.statement(miner, None, ALL).unwrap();
    let before = lines.get(lines.len() * 2 / 3).map(|(entry, _)| entry.index);
    let year = view.statement_days(miner, 0, u64::MAX).unwrap();
    let total: i64 = year.values().filter_map(|it| it.amounts.get(&Account::Mature)).sum();
    assert_eq!(total as u64, view.miner(miner).unwrap().unwrap().balance_atomic);
    assert!(view.statement_from(miner, 0, ALL).unwrap().iter().rev().eq(&lines));
    let mut counts = BTreeMap::new();
    for (entry, _) in &lines {
        *counts.entry((entry.time_ms / DAY_MS, entry.kind)).or_insert(0) += 1;
    }
    assert!(year.iter().map(|(id, total)| (*id, total.lines)).eq(counts));
    let payouts = view.miner_payouts(miner, Some(5), 3).unwrap();
    [
        format!("{lines:?} {year:?}"),
        format!("{:?}", view.statement(miner, before, 70).unwrap()),
        format!("{:?}", view.miner_series(miner, days).unwrap()),
        format!("{:?}", view.worker_series(miner, "w", days).unwrap()),
        format!("{:?}", view.credits(miner, Some(MARCH + 2), 35).unwrap()),
        format!("{:?}", view.credit_party(miner, FEBRUARY).unwrap()),
        format!("{:?}", Vec::from_iter(payouts.iter().map(|it| it.id))),
    ]
}
