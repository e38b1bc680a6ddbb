//! Ledger account balances for operators.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::Reserve;
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::keys::AccountName;
use crate::gateways::provider_fees::ProviderFees;
use crate::payouts::reconcile::Difference;

/// Response of `GET /admin/v1/accounts`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountsAndReserve {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// All ledger accounts. Their balances sum to zero.
    pub accounts: Vec<AccountAmount>,
    /// The reserve that funds PPS and FPPS; null if neither scheme is offered and the reserve is
    /// empty.
    pub reserve: Option<Reserve>,
    /// How the ledger differs from the chain and the wallet, according to the latest audit.
    pub differences: Vec<Difference>,
    /// The main sums of the accounts.
    pub totals: AccountTotals,
    /// What the payment providers charged in the last twelve months, newest first.
    pub provider_fees: Vec<ProviderFees>,
}

/// The main sums of the ledger accounts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountTotals {
    /// What the wallet should hold without confirming blocks, and before open payouts execute, as a
    /// decimal string. It is negative while a restored ledger lacks blocks that were paid out.
    pub expected_in_wallet_atomic: String,
    /// What the pool owes its miners.
    pub owed_atomic: Decimal,
    /// Fees that can be withdrawn.
    pub available_fees_atomic: Decimal,
}

/// The balance of one ledger account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct AccountAmount {
    /// Name of the ledger account.
    #[schema(value_type = AccountName)]
    pub account: String,
    /// Balance in atomic units, as a decimal string; negative for external sources of funds.
    pub amount_atomic: String,
}
