//! Payment destinations. They are visible only to the address's owner and to operators.

use raftpool_ledger::StateError;
use raftpool_ledger::sales::{Destination, awaits_signature};
use raftpool_ledger::users::pending_until_ms;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::auth::Accounts;
use crate::foundation::dto::enums::ProviderName;

/// The PayPal or Stripe account to which an address's balance is paid.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PaymentDestination {
    /// The provider.
    pub provider: ProviderName,
    /// The PayPal email address or the Stripe account ID; null if this node cannot decrypt it, and
    /// for an operator with the Viewer role.
    pub account: Option<String>,
    /// Whether the address is paid on chain until its wallet signs for this destination.
    pub awaits_signature: bool,
    /// End of the waiting period, during which nothing is sent to it; null once it is over.
    pub effective_at_ms: Option<u64>,
}

impl PaymentDestination {
    /// Reads the destination of an address in the view's coin.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        accounts: Option<&Accounts>,
        miner: &str,
        now_ms: u64,
    ) -> Result<Option<Self>, StateError> {
        let found = view.destination(miner)?;
        Ok(found.map(|(user, destination)| Self::new(accounts, user, &destination, now_ms)))
    }

    pub(crate) fn new(
        accounts: Option<&Accounts>,
        user: u64,
        destination: &Destination,
        now_ms: u64,
    ) -> Self {
        Self {
            provider: destination.provider().into(),
            account: accounts.and_then(|it| it.open_destination(user, destination)),
            awaits_signature: awaits_signature(destination),
            effective_at_ms: pending_until_ms(destination.pending, now_ms),
        }
    }
}
