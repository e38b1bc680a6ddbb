//! The terms on which the owner of an address can request a payout.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, RequestBlocker};
use serde::Serialize;
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;

/// Whether the owner can request a payout of the balance, and its cost.
#[derive(Debug, Serialize, ToSchema)]
pub struct PayoutRequest {
    /// Whether a request is possible, or why not.
    pub state: PayoutRequestState,
    /// The balance that a request would pay, before the network fee.
    pub balance_atomic: Decimal,
    /// The smallest balance that can bear the network fee.
    pub minimum_atomic: Decimal,
    /// The network fee that the latest payout set aside for each payee; null if it is not known. A
    /// payout with fewer payees costs each of them more.
    pub fee_atomic: Option<Decimal>,
    /// Always null. The unused part of the fee returns to the balance, and is known only once the
    /// payout is confirmed.
    pub remainder_atomic: Option<Decimal>,
    /// The highest network fee that this balance is charged. While the fee is higher, it waits.
    pub fee_max_atomic: Decimal,
    /// Time from which the next request is possible, in the state `too_soon`; otherwise null.
    pub next_at_ms: Option<u64>,
}

/// Whether a payout can be requested.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PayoutRequestState {
    /// A request is possible.
    Available,
    /// A request is waiting for its payout, for at most a week.
    Open,
    /// The owner has made a request within the last week.
    TooSoon,
    /// The balance cannot bear the network fee.
    TooSmall,
    /// An operator has put the address's payouts on hold.
    Held,
    /// The address is not paid on chain.
    Gateway,
}

impl PayoutRequest {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        miner: &str,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        use PayoutRequestState as State;
        let terms = view.owner_request_terms(miner, now_ms)?;
        let (state, next_at_ms) = match terms.blocker {
            None => (State::Available, None),
            Some(RequestBlocker::Open) => (State::Open, None),
            Some(RequestBlocker::TooSoon { until_ms }) => (State::TooSoon, Some(until_ms)),
            Some(RequestBlocker::TooSmall) => (State::TooSmall, None),
            Some(RequestBlocker::Held) => (State::Held, None),
            Some(RequestBlocker::Gateway) => (State::Gateway, None),
        };
        Ok(Self {
            state,
            balance_atomic: terms.balance_atomic.into(),
            minimum_atomic: terms.minimum_atomic.into(),
            fee_atomic: terms.fee_atomic.map(Decimal::from),
            remainder_atomic: None,
            fee_max_atomic: terms.fee_max_atomic.into(),
            next_at_ms,
        })
    }
}
