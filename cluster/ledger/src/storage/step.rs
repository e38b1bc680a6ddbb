//! Resolutions and owners of the work time series.

/// The span length of a series. Spans begin at multiples of their length since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Retained for one day.
    TenMinutes,
    /// Retained for 31 days.
    Hour,
    /// A UTC day. Retained permanently, in the ledger or in the archive.
    Day,
}

impl Step {
    /// All steps, shortest first.
    pub const ALL: [Self; 3] = [Self::TenMinutes, Self::Hour, Self::Day];

    pub const fn length_ms(self) -> u64 {
        match self {
            Self::TenMinutes => 600_000,
            Self::Hour => 3_600_000,
            Self::Day => 86_400_000,
        }
    }

    /// Returns the number of spans retained before the running one, or `None` if all are retained.
    const fn retained(self) -> Option<u64> {
        match self {
            Self::TenMinutes => Some(144),
            Self::Hour => Some(31 * 24),
            Self::Day => None,
        }
    }

    /// Returns the number of the span that contains `time_ms`.
    pub(crate) const fn number_at(self, time_ms: u64) -> u64 {
        time_ms / self.length_ms()
    }

    /// Returns the number of the oldest span that is retained at `time_ms`.
    pub fn oldest_at(self, time_ms: u64) -> u64 {
        let retained = self.retained().unwrap_or(u64::MAX);
        self.number_at(time_ms).saturating_sub(retained)
    }
}

/// The step of the running span, which is stored in the owner's record.
pub(crate) const FINEST: Step = Step::TenMinutes;

/// The entity whose work a series tracks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner<'a> {
    Pool,
    /// Identified by miner number.
    Miner(u64),
    /// Identified by miner number and worker name.
    Worker(u64, &'a str),
}
