//! The pool's own fees and income.

use raftpool_ledger::command::WithdrawFees;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::{Rule, view};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::foundation::admin::{
    Admin, AdminResult, Authored, Changed, body_address, change_requests,
};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::{At, QueryParams, query_params};

/// Maximum number of journal entries read for one page of income.
pub(super) const INCOME_ENTRIES_MAX: usize = 20_000;

/// Response of `GET /admin/v1/fees`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolFees {
    /// Fees that can be withdrawn or credited to the fee recipients.
    pub available_atomic: Decimal,
    /// Fees that are retained for network fees, and for payments that a restore lost.
    pub retained_atomic: Decimal,
    /// The `number` of the next withdrawal.
    pub next_withdrawal: u64,
    /// The `number` of the next move of funds; null until the node serves its ledger.
    pub next_move: Option<u64>,
    /// Whether requests on the admin socket may have an `operation_id`.
    #[serde(default)]
    pub has_operation_ids: bool,
    /// The addresses to which the available fees are credited once a day.
    pub recipients: Vec<FeeRecipient>,
}

/// An address that receives a share of the pool's fees.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FeeRecipient {
    /// The recipient's address.
    pub address: String,
    /// The recipient's share, in hundredths of a percent.
    pub share_bps: u32,
}

/// Request body for `POST /admin/v1/fees/withdraw`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WithdrawRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the withdrawal.
    pub reason: String,
    /// The address whose balance is credited.
    pub address: String,
    /// Amount to withdraw.
    pub amount_atomic: Decimal,
    /// `next_withdrawal` from `GET /admin/v1/fees`. A repeated request is rejected.
    pub number: u64,
    /// On the admin socket, a request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(ignore)]
    pub operation_id: Option<String>,
    /// Whether the amount is whatever is available, so that a retry may have another.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(ignore)]
    pub is_all: bool,
}

/// Response of `GET /admin/v1/income`. A day can continue on the next page; add its amounts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IncomePage {
    /// The days that have journal entries, oldest first.
    pub days: Vec<IncomeDay>,
    /// The `from_index` of the next page; null on the last page.
    pub next_from_index: Option<u64>,
}

/// The pool's income on one day. Amounts are decimal strings in atomic units, and can be negative.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IncomeDay {
    /// The UTC day, counted from the Unix epoch.
    pub day: u64,
    /// Rewards of the blocks that settled, including the miners' part.
    pub blocks_atomic: String,
    /// PPLNS fees, before donations and incentives.
    pub pplns_fees_atomic: String,
    /// Solo fees, before donations and incentives.
    pub solo_fees_atomic: String,
    /// Rewards of PPS and FPPS blocks, minus the earnings of PPS and FPPS shares.
    pub reserve_result_atomic: String,
    /// Rebates, commissions and bonuses that were credited.
    pub incentives_atomic: String,
    /// The rebates among the incentives.
    pub rebates_atomic: String,
    /// The commissions among the incentives.
    pub commissions_atomic: String,
    /// The bonuses among the incentives.
    pub bonuses_atomic: String,
    /// Fees allocated to donations.
    pub donations_atomic: String,
    /// Network fees paid by the pool.
    pub network_fees_atomic: String,
    /// Remainders of block distributions, which the pool keeps.
    pub rounding_atomic: String,
    /// Operators' credits to miners, minus their debits.
    pub adjustments_atomic: String,
    /// Write-offs, shortfalls and payouts for work that a restore lost, minus what was recovered.
    pub losses_atomic: String,
    /// The change in the pool's own funds, apart from deposits and withdrawals.
    pub net_atomic: String,
    /// Fees and bought coins that were withdrawn or paid to the fee recipients, minus reversals.
    pub withdrawals_atomic: String,
}

impl From<view::IncomePage> for IncomePage {
    fn from(page: view::IncomePage) -> Self {
        let days = page.days.into_iter().map(|(day, income)| IncomeDay {
            day,
            blocks_atomic: income.blocks_atomic.to_string(),
            pplns_fees_atomic: income.pplns_fees_atomic.to_string(),
            solo_fees_atomic: income.solo_fees_atomic.to_string(),
            reserve_result_atomic: income.reserve_result_atomic.to_string(),
            incentives_atomic: income.incentives_atomic.to_string(),
            rebates_atomic: income.rebates_atomic().to_string(),
            commissions_atomic: income.commissions_atomic.to_string(),
            bonuses_atomic: income.bonuses_atomic.to_string(),
            donations_atomic: income.donations_atomic.to_string(),
            network_fees_atomic: income.network_fees_atomic.to_string(),
            rounding_atomic: income.rounding_atomic.to_string(),
            adjustments_atomic: income.adjustments_atomic.to_string(),
            losses_atomic: income.losses_atomic.to_string(),
            net_atomic: income.net_atomic().to_string(),
            withdrawals_atomic: income.withdrawals_atomic.to_string(),
        });
        Self { days: days.collect(), next_from_index: page.next_index }
    }
}

change_requests!(WithdrawRequest);

pub(crate) async fn fees(admin: Admin, params: QueryParams) -> AdminResult<At<PoolFees>> {
    admin
        .reader
        .read(params.min_index, |view| {
            let fees = view.pool_fees()?;
            let shares = view.settings()?.unwrap_or_default().fee_recipients_bps;
            let recipient = |(address, share_bps)| FeeRecipient { address, share_bps };
            Ok(PoolFees {
                available_atomic: fees.available_atomic.into(),
                retained_atomic: fees.retained_atomic.into(),
                next_withdrawal: fees.next_withdrawal,
                next_move: view.next_move_number()?,
                has_operation_ids: view.has_rule(Rule::OperationIds)?,
                recipients: shares.into_iter().map(recipient).collect(),
            })
        })
        .await
}

pub(crate) async fn withdraw(
    admin: Admin,
    Authored(author, request): Authored<WithdrawRequest>,
) -> AdminResult<Changed> {
    let miner = body_address(&admin, &request.address)?;
    let chosen_atomic = (!request.is_all).then_some(request.amount_atomic);
    let values = json!(["withdraw", miner, chosen_atomic, request.reason]);
    let author = author.with_operation(&admin, request.operation_id, &values)?;
    let body = Body::WithdrawFees(WithdrawFees {
        miner,
        // The ledger rejects an amount this large and reports the limit.
        amount_atomic: u64::try_from(request.amount_atomic.0).unwrap_or(u64::MAX),
        number: request.number,
        reason: request.reason,
    });
    let kind = ChangeKind::FeesWithdrawn;
    admin.once(&author, kind, admin.lock_and_propose(&author, kind, body)).await
}

query_params! {
    /// A page of income.
    IncomeQuery {
        /// Start of the period; the default is the beginning of the ledger.
        since_ms: Option<u64>,
        /// The `next_from_index` of the previous page.
        from_index: Option<u64>,
    }
}

pub(crate) async fn income(
    admin: Admin,
    params: QueryParams<IncomeQuery>,
) -> AdminResult<At<IncomePage>> {
    let since_ms = params.params.since_ms.unwrap_or_default();
    let from_index = params.params.from_index.unwrap_or_default();
    admin
        .reader
        .read(params.min_index, move |view| {
            let page = view.income(since_ms, from_index, INCOME_ENTRIES_MAX)?;
            Ok(IncomePage::from(page))
        })
        .await
}
