//! The reasons for which a balance waits.

/// Why a balance is not paid now. The first four only keep it from being sold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Blocker {
    /// The address is paid on chain.
    #[error("the address has no payment destination")]
    NoDestination,
    /// The address is paid on chain.
    #[error("the pool does not offer the destination's provider")]
    NotOffered,
    /// The address is paid on chain meanwhile, unless a restore has imposed the waiting period.
    #[error("the destination is still in its waiting period")]
    Pending,
    /// The address is paid on chain until its wallet signs.
    #[error("the destination awaits the wallet's signature")]
    Unsigned,
    /// The gateway or all payouts are paused.
    #[error("payments are paused")]
    Paused,
    #[error("the address is on hold")]
    Held,
    /// The address has an open sale, or an abandoned payout that may still execute.
    #[error("an earlier payment to the address is not final")]
    Open,
    #[error("the payment awaits an operator's approval")]
    Approval,
    /// The interval has not passed, or the terms of sales worsened less than 48 hours ago.
    #[error("the next payment is not due yet")]
    Scheduled { at_ms: u64 },
    #[error("too many payments are open")]
    OpenLimit,
    #[error("the pool's account has insufficient funds")]
    NoFunds,
    /// There is no valid price in the gateway's currency.
    #[error("there is no current price")]
    NoPrice,
    /// The remaining daily limit is below the smallest payment.
    #[error("the pool's daily limit has been reached")]
    DailyLimit,
    /// Unless the wait is routine, the limit is too low for the balance.
    #[error("large balances share half of the pool's daily limit")]
    Large { is_routine: bool },
    /// The balance is below the minimum, or below the miner's own threshold.
    #[error("the balance is below the minimum")]
    BelowMinimum,
    /// The balance may need up to `margin_atomic` more than the minimum.
    #[error("the balance may not cover the network fee")]
    Fee { margin_atomic: u64 },
    /// The balance is too small without these funds, the last of which wait until `until_ms`.
    #[error("funds that an operator has credited are in their waiting period")]
    Moved { until_ms: u64 },
}

impl Blocker {
    /// Returns whether a long wait shows that the pool's limits are too low. Any other wait is
    /// routine, or has an alarm of its own.
    pub fn is_backlog(self) -> bool {
        matches!(self, Self::DailyLimit | Self::OpenLimit | Self::Large { is_routine: false })
    }

    /// Returns the identifier used in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoDestination => "no_destination",
            Self::NotOffered => "not_offered",
            Self::Pending => "pending",
            Self::Unsigned => "unsigned",
            Self::Paused => "paused",
            Self::Held => "held",
            Self::Open | Self::Approval => "open",
            Self::Scheduled { .. } | Self::Moved { .. } | Self::OpenLimit => "waiting",
            Self::NoFunds => "no_funds",
            Self::NoPrice => "no_price",
            Self::DailyLimit | Self::Large { .. } => "daily_limit",
            Self::BelowMinimum | Self::Fee { .. } => "below_minimum",
        }
    }
}
