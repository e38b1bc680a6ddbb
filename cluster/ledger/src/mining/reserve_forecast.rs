//! The one assessment of the reserve, for previews, reports and alarms.

use crate::mining::reserve::{Reserve, ReserveLevel, assess};
use crate::storage::reader::{LedgerView, Result as ViewResult};

impl LedgerView<'_> {
    /// Returns the status of the reserve if shares can draw on it: the coin is open, and offers PPS
    /// or FPPS.
    pub fn reserve(&self) -> ViewResult<Option<Reserve>> {
        let settings = self.settings()?.unwrap_or_default();
        if !(settings.pps_offered || settings.fpps_offered) || self.is_closed()? {
            return Ok(None);
        }
        assess(self.state, &settings, || self.latest_reward_atomic()).map(Some)
    }

    /// Like [`Self::reserve`], but also describes a balance that no share draws on.
    pub fn reserve_in_use(&self) -> ViewResult<Option<Reserve>> {
        if let Some(reserve) = self.reserve()? {
            return Ok(Some(reserve));
        }
        let idle = assess(self.state, &self.settings()?.unwrap_or_default(), || Ok(0))?;
        Ok((idle.held_atomic > 0).then_some(Reserve {
            required_atomic: Some(0),
            ruin_per_million: 0,
            level: ReserveLevel::Safe,
            is_income_unknown: false,
            ..idle
        }))
    }

    /// Returns the network's latest average reward, or else the pool's, or 0 if neither is known.
    fn latest_reward_atomic(&self) -> ViewResult<u64> {
        Ok(match self.network_samples()?.into_iter().find(|it| it.blocks > 0) {
            Some(sample) => sample.rewards_atomic / sample.blocks,
            None => self.blocks(None, 1)?.first().map_or(0, |block| block.expected_atomic),
        })
    }
}
