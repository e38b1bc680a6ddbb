//! Verifies blocks against the accounts, and frozen weights against their blocks.

use std::collections::BTreeSet;

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;
use row::block::End;

use crate::accounting::invariant::amount;
use crate::mining::blocks::is_done;
use crate::mining::blocks::weights::{self, BLOCKS_KEPT};
use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

#[derive(Default)]
struct Sums {
    blocks: u64,
    settled: u64,
    orphaned: u64,
    income: i128,
    expected: i128,
    undistributed: i128,
    unassigned_fee: i128,
    waiting: BTreeSet<Vec<u8>>,
    misdistributed: Vec<u64>,
}

impl Sums {
    fn resumed(known: &row::BlockSums) -> Self {
        Self {
            blocks: known.last_number,
            settled: known.settled,
            orphaned: known.orphaned,
            income: known.income_atomic.into(),
            unassigned_fee: known.unassigned_fee_atomic.into(),
            ..Self::default()
        }
    }

    /// An overflowing sum makes the checkpoint incorrect, which only forces a full verification.
    fn checkpoint(&self) -> row::BlockSums {
        row::BlockSums {
            last_number: self.blocks,
            settled: self.settled,
            orphaned: self.orphaned,
            income_atomic: self.income.try_into().unwrap_or(0),
            unassigned_fee_atomic: self.unassigned_fee.try_into().unwrap_or(0),
        }
    }

    fn add(&mut self, block: &row::Block) {
        self.blocks += 1;
        match &block.end {
            None => self.expected += i128::from(block.expected_atomic),
            Some(End::Orphaned(_)) => self.orphaned += 1,
            Some(End::Settled(settled)) => {
                self.settled += 1;
                self.income += i128::from(settled.amount_atomic);
                self.unassigned_fee += i128::from(settled.unassigned_fee_atomic);
                let allocated = [
                    settled.fee_atomic,
                    settled.reserve_atomic,
                    settled.distributed_atomic,
                    settled.rounding_atomic,
                ];
                let allocated: i128 = allocated.into_iter().map(i128::from).sum();
                let left = i128::from(settled.amount_atomic) - allocated;
                if settled.next_miner > 0 {
                    self.undistributed += left;
                    let waiting = key::block_undistributed(block.number);
                    self.waiting.insert(waiting.into_bytes());
                } else if left != 0 {
                    self.misdistributed.push(block.number);
                }
            }
        }
    }

    fn check(&self, scan: &mut Scan<'_>, accounts: &row::Accounts) {
        for (account, found) in [
            (Account::Income, -self.income),
            (Account::Expected, -self.expected),
            (Account::Immature, self.expected),
            (Account::Undistributed, self.undistributed),
        ] {
            let stored = amount(accounts, account);
            scan.check_equal(
                "L4",
                || format!("{account:?} according to block records"),
                stored,
                found,
            );
        }
        let label = || "incorrectly distributed blocks".into();
        scan.check_equal("L4", label, &Vec::new(), &self.misdistributed);
    }
}

/// Checks the blocks that `known` does not cover, and extends `known` with those below
/// `end_number`. Returns the incentive funds that blocks have not assigned to miners yet.
pub(crate) fn check(
    scan: &mut Scan<'_>,
    accounts: &row::Accounts,
    totals: &row::Totals,
    known: &mut row::BlockSums,
    end_number: u64,
) -> Result<i128, StateError> {
    let mut sums = Sums::resumed(known);
    let mut blocks = Vec::new();
    scan.each(key::blocks_after(known.last_number), |_, block| {
        sums.add(&block);
        if block.number < end_number && block.number == known.last_number + 1 && is_done(&block) {
            *known = sums.checkpoint();
        }
        blocks.push(block);
        Ok(())
    })?;
    sums.check(scan, accounts);
    for (label, stored, found) in [
        ("blocks", totals.blocks, sums.blocks),
        ("settled blocks", totals.blocks_settled, sums.settled),
        ("orphaned blocks", totals.blocks_orphaned, sums.orphaned),
    ] {
        scan.check_equal("L10", || format!("number of {label}"), stored, found);
    }
    let mut maturing = BTreeSet::new();
    for block in &blocks {
        if block.end.is_none() {
            maturing.insert(key::block_maturing(block.number).into_bytes());
        }
        let reference = scan.load(key::block_number(&block.hash))?;
        let label = || "block number in the hash index".into();
        scan.check_equal("L10", label, reference.number, block.number);
        check_weights(scan, block, totals.blocks)?;
    }
    let index = scan.keys(key::blocks_maturing())?;
    if index != maturing {
        scan.report("L10", "the maturing block index does not match the block records".into());
    }
    let index = scan.keys(key::blocks_undistributed())?;
    let label = || "blocks being distributed".into();
    scan.check_equal("L10", label, index, sums.waiting);
    Ok(sums.unassigned_fee)
}

fn check_weights(scan: &mut Scan<'_>, block: &row::Block, newest: u64) -> Result<(), StateError> {
    let mut found: u128 = 0;
    weights::each_weight(scan.state, block.number, |(_, weight)| {
        found = found.saturating_add(weight);
        Ok(())
    })?;
    let weights_dropped = match &block.end {
        Some(End::Orphaned(orphaned)) => !orphaned.keeps_weights,
        _ => false,
    };
    let is_old = is_done(block) && block.number + BLOCKS_KEPT <= newest;
    let is_gone = block.weights_segment > 0 || (is_old && !block.awaits_archive);
    let expected = if weights_dropped || is_gone { 0 } else { weights::total(block)? };
    scan.check_equal("L9", || format!("weights of block {}", block.number), expected, found);
    Ok(())
}
