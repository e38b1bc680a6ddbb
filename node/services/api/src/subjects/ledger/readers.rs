//! Reads the accounts, the reserve, and the differences between the ledger and the chain.

use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::{self, ExecutedSpend};
use raftpool_ledger::differences::describe;
use raftpool_ledger::view::{LedgerView, account_name};

use super::account_types::{AccountAmount, AccountTotals, AccountsAndReserve, Difference};
use super::types::Reserve;
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::DifferenceKind;
use crate::gateways::provider_fees::ProviderFees;
use crate::payouts::reconcile::{Charge, PaidTo, Reconciliation, Spend, UncertainTransfer};

impl AccountsAndReserve {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        provider_fees: Vec<ProviderFees>,
    ) -> Result<Self, StateError> {
        let all = view.accounts()?;
        let totals = AccountTotals {
            expected_in_wallet_atomic: all.expected_in_wallet_atomic().to_string(),
            owed_atomic: all.owed_atomic().into(),
            available_fees_atomic: view.pool_fees()?.available_atomic.into(),
        };
        let mut differences = view.differences()?;
        // The audit's report outlasts the credit that covers the loss.
        differences.retain(|it| {
            it.kind() != command::DifferenceKind::Uncovered || all.reconciled_atomic > 0
        });
        let accounts = all.by_account().into_iter();
        Ok(Self {
            source,
            accounts: accounts
                .map(|(account, amount)| AccountAmount {
                    account: account_name(account).into(),
                    amount_atomic: amount.to_string(),
                })
                .collect(),
            reserve: Reserve::read(view)?,
            differences: Difference::list(view, &differences)?,
            totals,
            provider_fees,
        })
    }
}

impl Difference {
    fn list(view: &LedgerView<'_>, found: &[command::Difference]) -> Result<Vec<Self>, StateError> {
        let currency = view.coin_params()?.unwrap_or(CoinParams::DEFAULT).currency;
        let convert = |difference: &command::Difference| Self {
            kind: DifferenceKind::from(difference.kind()).into(),
            amount_atomic: difference.amount_atomic.into(),
            hash: (!difference.hash.is_empty()).then(|| hex::encode(&difference.hash)),
            detail: describe(difference, currency),
        };
        Ok(found.iter().map(convert).collect())
    }
}

impl Reserve {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Option<Self>, StateError> {
        let reserve = view.reserve_in_use()?;
        Ok(reserve.map(|reserve| Self {
            level: reserve.level.into(),
            held_atomic: reserve.held_atomic.into(),
            required_atomic: reserve.required_atomic.map(Decimal::from),
            ruin_per_million: reserve.ruin_per_million,
            expected_income_atomic: reserve.expected_income_atomic.into(),
            blocks: reserve.blocks,
            changed_at_ms: (reserve.changed_at_ms > 0).then_some(reserve.changed_at_ms),
        }))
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
