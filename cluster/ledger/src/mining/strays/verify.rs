//! Verifies stray blocks against their counters.

use raftpool_proto::ledger as row;
use row::block::End;

use super::repayment::lost_atomic;
use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let head = scan.load(key::stray_blocks_head())?;
    let lost = head.lost.map(|lost| row::LostRewards { amount_atomic: 0, ..lost });
    let mut found = row::StrayBlocks { lost, ..row::StrayBlocks::default() };
    let mut strays = Vec::new();
    scan.each(key::stray_blocks(), |key, stray| {
        found.count += 1;
        found.unacknowledged += u64::from(stray.acknowledgement.is_none());
        if let Some(lost) = &mut found.lost {
            lost.amount_atomic = lost.amount_atomic.saturating_add(lost_atomic(lost, &stray));
        }
        strays.push((key == key::stray_block(&stray.hash).as_bytes(), stray.hash));
        Ok(())
    })?;
    scan.check_equal("L10", || "stray blocks".into(), head, found);
    for (has_correct_key, hash) in strays {
        if !has_correct_key {
            scan.report("L10", "a stray block is stored under the wrong hash".into());
        }
        let reference = scan.load(key::block_number(&hash))?;
        let block = scan.load(key::block(reference.number))?;
        if reference.number > 0 && !matches!(block.end, Some(End::Orphaned(_))) {
            let number = block.number;
            scan.report("L10", format!("block {number} is both recorded and listed as stray"));
        }
    }
    Ok(())
}
