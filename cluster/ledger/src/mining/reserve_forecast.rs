//! The status of the reserve before it has paid a share.

use crate::mining::reserve::{Reserve, assess};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};

impl LedgerView<'_> {
    /// Returns the status of the reserve if PPS or FPPS is offered. Before their first share, the
    /// network's latest rewards stand in for the expected income, which is 0 if none is known.
    pub fn reserve_forecast(&self) -> ViewResult<Option<Reserve>> {
        let settings = self.settings()?.unwrap_or_default();
        if !settings.pps_offered && !settings.fpps_offered {
            return Ok(None);
        }
        let mut reserve = self.load(key::reserve())?.unwrap_or_default();
        if reserve.expected_income_atomic == 0 {
            let sample = self.network_samples()?.into_iter().find(|it| it.blocks > 0);
            reserve.expected_income_atomic = match sample {
                Some(sample) => sample.rewards_atomic / sample.blocks,
                None => self.blocks(None, 1)?.first().map_or(0, |block| block.expected_atomic),
            };
        }
        assess(self.state, &settings, reserve).map(Some)
    }
}
