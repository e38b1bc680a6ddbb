//! The states in which the pool does not do its job, whatever the cause.

/// The headline of a notification. It has no rule or runbook, because its causes do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outage {
    Mining,
    Payouts,
    /// A voter has no quorum, and cannot tell whether the others do.
    Quorum,
}

impl Outage {
    pub const ALL: [Self; 3] = [Self::Mining, Self::Payouts, Self::Quorum];

    /// How long an outage must last before operators are notified. This leaves over a minute to
    /// detect it and to deliver the message within three.
    pub const DELAY_MS: u64 = 100_000;

    /// Returns the name of its event in webhooks.
    pub fn name(self) -> &'static str {
        match self {
            Self::Mining => "mining_stopped",
            Self::Payouts => "payouts_stopped",
            Self::Quorum => "no_quorum",
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Self::Mining => "Miners cannot mine",
            Self::Payouts => "Payouts have stopped",
            Self::Quorum => "The pool may be down: a node has no quorum",
        }
    }

    pub fn resolved_title(self) -> &'static str {
        match self {
            Self::Mining => "Miners can mine again",
            Self::Payouts => "Payouts are running again",
            Self::Quorum => "The quorum is restored",
        }
    }
}
