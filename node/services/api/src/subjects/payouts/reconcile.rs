//! Compares the ledger with the chain and the wallet, and records the differences.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::ExecutedSpend;
use raftpool_ledger::differences::describe;
use raftpool_ledger::view::{LedgerView, account_name};
use raftpool_ledger::{StateError, command};
use raftpool_payout::Statements;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::PayoutInspector;
use crate::foundation::admin::{
    Admin, AdminResult, Author, Authored, Changed, body_address, change_requests,
};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{ChangeKind, DifferenceKind, DifferenceName};
use crate::foundation::{At, Problem, QueryParams, problem};

/// Request body for `POST /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ReconcileRequest {
    #[serde(default)]
    pub author: String,
    pub reason: String,
    /// Transfers whose payees are unknown or were guessed incorrectly.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paid: Vec<StatedTransfer>,
    /// Hashes of transactions to charge to the pool instead of any miner.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub write_off: Vec<String>,
    /// The part of the wallet's shortfall to charge to the pool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortfall_atomic: Option<Decimal>,
    /// The part of the wallet's surplus to record as a deposit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surplus_atomic: Option<Decimal>,
    /// Whether the client has shown the operator the blocks and payouts that will be reversed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_reversal: bool,
    /// Whether to reverse them although only one daemon, or not every daemon, confirms the loss.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusts_daemon: bool,
    /// A request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation_id: Option<String>,
}

/// A transfer specified by the operator.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StatedTransfer {
    pub tx_hash: String,
    /// The payee's address.
    pub address: String,
    /// Amount that the payee received.
    pub amount_atomic: Decimal,
}

/// Response of `GET /admin/v1/payouts/reconciliation`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Reconciliation {
    /// Whether a reconciliation is required before payouts can resume.
    pub is_wanted: bool,
    /// Reasons why the reconciliation cannot be recorded now; empty if it can.
    pub problems: Vec<String>,
    /// Every difference between the ledger and the chain or the wallet.
    pub differences: Vec<Difference>,
    /// Whether the repair reverses blocks or payouts. The wallet is compared only afterwards.
    pub is_reversal: bool,
    /// The first nonce that the ledger has not recorded as used.
    pub books_nonce: u64,
    /// The account's next nonce at the stable topoheight.
    pub stable_nonce: u64,
    /// The account's next nonce at the tip of the chain.
    pub top_nonce: u64,
    /// Topoheight up to which the chain is final.
    pub stable_topoheight: u64,
    /// Wallet balance.
    pub wallet_atomic: Decimal,
    /// Total owed to miners before the reconciliation.
    pub owed_atomic: Decimal,
    /// Transactions missing from the ledger, in ascending order of nonce.
    pub spends: Vec<Spend>,
    /// What recording these findings takes from the pool, if unknown payees are written off.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub charges: Vec<Charge>,
}

/// An amount that a reconciliation takes from the pool.
#[derive(Debug, Serialize, Deserialize)]
pub struct Charge {
    /// One of the pool's own accounts, or `reconciled` for what they cannot cover.
    pub account: String,
    pub amount_atomic: Decimal,
}

/// A transaction that is missing from the ledger.
#[derive(Debug, Serialize, Deserialize)]
pub struct Spend {
    pub nonce: u64,
    pub tx_hash: String,
    /// Topoheight of the block that executed the transaction.
    pub topoheight: u64,
    /// Network fee.
    pub fee_atomic: Decimal,
    /// Amount sent to unknown payees, which the operator must specify.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unexplained_atomic: Option<Decimal>,
    /// The payees, including guessed ones.
    pub payees: Vec<PaidTo>,
    /// Transfers whose payees are guessed or unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncertain: Vec<UncertainTransfer>,
}

/// A transfer to an integrated address that the wallet's history does not identify.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct UncertainTransfer {
    /// The plain address.
    pub address: String,
    /// The integrated data as JSON text; `null` if the wallet cannot read it.
    pub data: String,
    pub amount_atomic: Decimal,
    /// The address that is charged unless the operator specifies another; null if the operator must
    /// specify one.
    pub guess: Option<String>,
    /// Some possible payees, if there is no guess.
    pub candidates: Vec<String>,
}

/// A payee of a [`Spend`].
#[derive(Debug, Serialize, Deserialize)]
pub struct PaidTo {
    pub address: String,
    pub amount_atomic: Decimal,
    /// Ledger balance before the reconciliation; null if the address is not in the ledger.
    pub balance_atomic: Option<Decimal>,
}

/// A difference between the ledger and the chain or the wallet.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Difference {
    /// The type of the difference.
    pub kind: DifferenceName,
    /// The amount; 0 if unknown.
    pub amount_atomic: Decimal,
    /// Hash of the block or transaction; null if unknown.
    pub hash: Option<String>,
    /// A description in one line.
    pub detail: String,
}

change_requests!(ReconcileRequest);

pub(crate) async fn preview(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    params: QueryParams,
) -> AdminResult<At<Reconciliation>> {
    let found = compare_with_chain(&*payouts, Statements::default()).await?;
    let read = move |view: &raftpool_ledger::view::LedgerView<'_>| Reconciliation::new(view, found);
    admin.reader.read(params.min_index, read).await
}

pub(crate) async fn reconcile(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<ReconcileRequest>,
) -> AdminResult<Changed> {
    let paid = request.paid.iter().map(|it| json!([it.tx_hash, it.address, it.amount_atomic]));
    let amounts = [request.shortfall_atomic, request.surplus_atomic];
    let values =
        json!(["reconcile", Vec::from_iter(paid), request.write_off, amounts, request.reason]);
    let author = author.with_operation(&admin, request.operation_id.clone(), &values)?;
    let change = record(&admin, &author, &*payouts, request);
    admin.once(&author, ChangeKind::PayoutsReconciled, change).await
}

async fn record(
    admin: &Admin,
    author: &Author,
    payouts: &dyn PayoutInspector,
    request: ReconcileRequest,
) -> AdminResult<Changed> {
    let _lock = admin.lock_changes().await?;
    let atomic = |amount: Decimal| u64::try_from(amount.0).unwrap_or(u64::MAX);
    let mut statements = Statements {
        paid: Vec::new(),
        write_off: request.write_off,
        shortfall_atomic: request.shortfall_atomic.map_or(0, atomic),
        surplus_atomic: request.surplus_atomic.map_or(0, atomic),
        trusts_daemon: request.trusts_daemon,
    };
    for transfer in request.paid {
        let address = body_address(admin, &transfer.address)?;
        let paid = command::PaidTo { address, amount_atomic: atomic(transfer.amount_atomic) };
        statements.paid.push((transfer.tx_hash, paid));
    }
    // Compare again, because the chain has advanced since the operator's preview.
    let mut found = compare_with_chain(payouts, statements).await?;
    if found.is_reversal() != request.is_reversal {
        let problem =
            "the chain was reorganized: preview the repair again with this node's version";
        found.problems.push(problem.to_owned());
    }
    let commands = found.commands(&request.reason).map_err(|problems| {
        Problem::new(problem::NOT_RECONCILED, format!("{problems}; nothing has changed"))
    })?;
    let (mut changed, count) = (None, commands.len());
    for (body, number) in commands.into_iter().zip(1..) {
        // After a reversal, the same command must run again to compare the wallet.
        let step = author.of_step(number == count && !request.is_reversal);
        changed = Some(admin.propose(&step, ChangeKind::PayoutsReconciled, body).await?);
    }
    changed.ok_or_else(|| Problem::new(problem::NOT_RECONCILED, "nothing was proposed".to_owned()))
}

async fn compare_with_chain(
    payouts: &dyn PayoutInspector,
    statements: Statements,
) -> AdminResult<raftpool_payout::Reconciliation> {
    let found = payouts.reconciliation(statements).await;
    found.map_err(|error| Problem::new(problem::NOT_RECONCILED, error))
}

impl Difference {
    pub(crate) fn list(
        view: &LedgerView<'_>,
        found: &[command::Difference],
    ) -> Result<Vec<Self>, StateError> {
        let currency = view.coin_params()?.unwrap_or(CoinParams::DEFAULT).currency;
        let former_wallet = view.former_wallet_advice()?;
        let convert = |difference: &command::Difference| Self {
            kind: DifferenceKind::from(difference.kind()).into(),
            amount_atomic: difference.amount_atomic.into(),
            hash: (!difference.hash.is_empty()).then(|| hex::encode(&difference.hash)),
            detail: match &former_wallet {
                Some(advice) if difference.kind() == command::DifferenceKind::Shortfall => {
                    format!("{}; {advice}", describe(difference, currency))
                }
                _ => describe(difference, currency),
            },
        };
        Ok(found.iter().map(convert).collect())
    }
}

impl Reconciliation {
    pub(crate) fn new(
        view: &LedgerView<'_>,
        report: raftpool_payout::Reconciliation,
    ) -> Result<Self, StateError> {
        let is_reversal = report.is_reversal();
        let charges = report
            .charges(view)?
            .into_iter()
            .map(|(account, amount_atomic)| Charge {
                account: account_name(account).into(),
                amount_atomic: amount_atomic.into(),
            })
            .collect();
        let spends = report.spends.into_iter();
        Ok(Self {
            is_wanted: view.must_reconcile_payouts()?,
            problems: report.problems,
            differences: Difference::list(view, &report.differences)?,
            is_reversal,
            books_nonce: report.ledger_nonce,
            stable_nonce: report.stable_nonce,
            top_nonce: report.top_nonce,
            stable_topoheight: report.stable_topoheight,
            wallet_atomic: report.wallet_atomic.into(),
            owed_atomic: report.owed_atomic.into(),
            charges,
            spends: spends
                .map(|spend| Spend::new(view, spend, &report.uncertain))
                .collect::<Result<_, _>>()?,
        })
    }
}

impl Spend {
    fn new(
        view: &LedgerView<'_>,
        spend: ExecutedSpend,
        uncertain: &[raftpool_payout::UncertainTransfer],
    ) -> Result<Self, StateError> {
        let own = uncertain.iter().filter(|transfer| transfer.tx_hash == spend.tx_hash);
        let uncertain = Vec::from_iter(own.cloned().map(|transfer| UncertainTransfer {
            address: transfer.entry.address,
            data: transfer.entry.data.unwrap_or_default(),
            amount_atomic: transfer.entry.amount_atomic.into(),
            guess: transfer.guess,
            candidates: transfer.candidates,
        }));
        let unknown = uncertain.iter().filter(|it| it.guess.is_none());
        let unknown_atomic = unknown.map(|it| it.amount_atomic.0).reduce(u128::saturating_add);
        let mut payees = Vec::new();
        for paid in spend.payees {
            let miner = view.miner(&paid.address)?;
            payees.push(PaidTo {
                address: paid.address,
                amount_atomic: paid.amount_atomic.into(),
                balance_atomic: miner.map(|miner| miner.balance_atomic.into()),
            });
        }
        Ok(Self {
            nonce: spend.nonce,
            tx_hash: hex::encode(spend.tx_hash),
            topoheight: spend.topoheight,
            fee_atomic: spend.fee_atomic.into(),
            unexplained_atomic: unknown_atomic
                .map(Decimal)
                .or((payees.is_empty() && !spend.is_written_off)
                    .then(|| spend.amount_atomic.into())),
            payees,
            uncertain,
        })
    }
}
