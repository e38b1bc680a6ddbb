//! Scans blocks again after a move or a deep reorganization in a restored ledger. The scanner may have
//! passed the lost cluster's blocks while it looked for another address or followed another branch.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::{RecordWalletHistory, command::Body};

use super::Scanner;
use super::reading::BlockRange;
use crate::chain::Tip;
use crate::status::ScanStep;
use crate::wait_reason::WaitReason;

/// Allows for the difference between a block's timestamp and the ledger's time.
const CLOCK_MARGIN_MS: u64 = DAY_MS;

impl Scanner {
    /// Scans the next range. Returns `None` if no rescan is pending.
    pub(super) async fn rescan(&mut self, tip: &Tip) -> Result<Option<ScanStep>, WaitReason> {
        let Some(rescan) = self.ctx.read(|view| view.wallet_history())?.rescan else {
            return Ok(None);
        };
        *self.ctx.scanned_up_to.lock() = None;
        let first = match rescan.first_topoheight {
            0 => self.next_range(None, tip).await?.first.clamp(1, rescan.last_topoheight.max(1)),
            first => first,
        };
        let remaining = rescan.last_topoheight.saturating_sub(first) + 1;
        let range = BlockRange::new(first, remaining.min(self.ctx.config.sample_blocks), false);
        let Some((range, blocks)) = self.read_range(range, tip).await? else {
            return Ok(Some(ScanStep::UpToDate { topoheight: None }));
        };
        self.check_still_stable(range).await?;
        self.cross_check(range, &blocks).await?;
        if let Some(step) = self.handle_pool_blocks(&blocks).await? {
            return Ok(Some(step));
        }
        // The lost cluster mined nothing after the restore, which may be years before this move.
        let restore = self.ctx.read(|view| view.last_restore())?;
        let end_ms = restore.map_or(0, |restore| restore.time_ms).saturating_add(CLOCK_MARGIN_MS);
        let is_past_restore = blocks.iter().all(|block| block.timestamp_ms > end_ms);
        let topoheight = if is_past_restore { rescan.last_topoheight } else { range.last };
        let body = Body::RecordWalletHistory(RecordWalletHistory {
            pool_address: self.ctx.chain.pool().to_owned(),
            rescanned_topoheight: topoheight.max(range.last),
            ..RecordWalletHistory::default()
        });
        self.ctx.commit("record_wallet_history", body).await?;
        Ok(Some(ScanStep::Rescanned { topoheight }))
    }
}
