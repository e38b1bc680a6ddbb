//! How work over time is cut into spans, and whose it is.

/// How long a span of a series is. Spans begin at multiples of their length since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// Ten minutes; a day of them is kept.
    TenMinutes,
    /// An hour; 31 days of them are kept.
    Hour,
    /// A day of UTC; kept for ever, in the ledger or in the archive.
    Day,
}

impl Step {
    /// All of them, the shortest first.
    pub const ALL: [Self; 3] = [Self::TenMinutes, Self::Hour, Self::Day];

    /// The length of a span in milliseconds.
    pub const fn length_ms(self) -> u64 {
        match self {
            Self::TenMinutes => 600_000,
            Self::Hour => 3_600_000,
            Self::Day => 86_400_000,
        }
    }

    /// How many spans before the running one are kept; all when none.
    const fn kept(self) -> Option<u64> {
        match self {
            Self::TenMinutes => Some(144),
            Self::Hour => Some(31 * 24),
            Self::Day => None,
        }
    }

    /// The number of the span a moment is in.
    pub(crate) const fn number_at(self, time_ms: u64) -> u64 {
        time_ms / self.length_ms()
    }

    /// The number of the oldest span that is kept at a moment.
    pub(crate) fn oldest_at(self, time_ms: u64) -> u64 {
        let kept = self.kept().unwrap_or(u64::MAX);
        self.number_at(time_ms).saturating_sub(kept)
    }
}

/// The length of the spans that are kept in the owner's record while they run.
pub(crate) const FINEST: Step = Step::TenMinutes;

/// Whose work it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner<'a> {
    Pool,
    /// By number.
    Miner(u64),
    /// By the miner's number and the worker's name.
    Worker(u64, &'a str),
}
