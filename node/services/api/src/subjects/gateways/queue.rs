//! Presents the ledger's decisions on when balances are sold.

use raftpool_ledger::StateError;
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{NextPayoutState, NextPayoutStateName, ProviderName};

/// What decides when a balance is paid through its provider.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct NextSale {
    /// What the payment waits for.
    pub state: NextPayoutStateName,
    /// Earliest time of a `scheduled` payment, which also needs the minimum balance; otherwise null.
    pub earliest_at_ms: Option<u64>,
}

/// The open sales or due balances that have the same provider and state.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SaleGroup {
    /// The provider.
    pub provider: ProviderName,
    /// What they wait for.
    pub state: NextPayoutStateName,
    /// Number of miners.
    pub miners: u64,
    /// Sum of their coins.
    pub amount_atomic: Decimal,
}

impl From<Option<Blocker>> for NextSale {
    fn from(blocker: Option<Blocker>) -> Self {
        let state = match blocker {
            None => NextPayoutState::Due,
            Some(Blocker::Scheduled { at_ms } | Blocker::Moved { until_ms: at_ms }) => {
                return Self {
                    state: NextPayoutState::Scheduled.into(),
                    earliest_at_ms: Some(at_ms),
                };
            }
            Some(Blocker::Paused) => NextPayoutState::Paused,
            Some(Blocker::Held) => NextPayoutState::Held,
            Some(Blocker::Open) => NextPayoutState::Sending,
            Some(Blocker::Approval) => NextPayoutState::Approval,
            Some(Blocker::NoPrice | Blocker::NoFunds | Blocker::OpenLimit) => {
                NextPayoutState::Delayed
            }
            Some(Blocker::DailyLimit | Blocker::Large { .. }) => NextPayoutState::DailyLimit,
            Some(Blocker::BelowMinimum | Blocker::Fee { .. }) => NextPayoutState::BelowThreshold,
            Some(
                Blocker::NoDestination | Blocker::NotOffered | Blocker::Pending | Blocker::Unsigned,
            ) => NextPayoutState::Gateway,
        };
        Self { state: state.into(), earliest_at_ms: None }
    }
}

impl SaleGroup {
    /// Counts each miner once. This reads every destination, so no public endpoint may call it.
    pub(crate) fn read_all(view: &LedgerView<'_>, now_ms: u64) -> Result<Vec<Self>, StateError> {
        let mut groups = Vec::new();
        // A sale that has not been sent is among those that are due.
        for sale in view.open_sales()?.iter().filter(|it| it.state() != SaleState::Reserved) {
            add(&mut groups, sale.provider(), Some(Blocker::Open), sale.amount_atomic);
        }
        for due in view.due_sales(now_ms)? {
            add(&mut groups, due.provider, due.blocker, due.balance_atomic);
        }
        Ok(groups)
    }
}

fn add(
    groups: &mut Vec<SaleGroup>,
    provider: Provider,
    blocker: Option<Blocker>,
    amount_atomic: u64,
) {
    let state = NextSale::from(blocker).state;
    match groups.iter_mut().find(|it| it.provider == provider && it.state == state) {
        Some(group) => {
            group.miners += 1;
            group.amount_atomic.0 += u128::from(amount_atomic);
        }
        None => groups.push(SaleGroup {
            provider: provider.into(),
            state,
            miners: 1,
            amount_atomic: amount_atomic.into(),
        }),
    }
}
