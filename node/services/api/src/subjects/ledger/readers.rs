//! Reads the accounts and the reserve.

use raftpool_ledger::StateError;
use raftpool_ledger::command;
use raftpool_ledger::view::{LedgerView, account_name};

use super::account_types::{AccountAmount, AccountTotals, AccountsAndReserve};
use super::types::Reserve;
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::gateways::provider_fees::ProviderFees;
use crate::payouts::reconcile::Difference;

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

impl Reserve {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Option<Self>, StateError> {
        let reserve = view.reserve_in_use()?;
        Ok(reserve.map(|reserve| Self {
            level: reserve.level.into(),
            held_atomic: reserve.held_atomic.into(),
            required_atomic: reserve.required_atomic.map(Decimal::from),
            ruin_per_million: reserve.ruin_per_million,
            expected_income_atomic: reserve.expected_income_atomic.into(),
            is_income_unknown: reserve.is_income_unknown,
            blocks: reserve.blocks,
            changed_at_ms: (reserve.changed_at_ms > 0).then_some(reserve.changed_at_ms),
        }))
    }
}
