//! Exports the ledger in a form that anyone can audit: the complete journal, followed by the
//! balances of every account and miner.
//!
//! Each line is one JSON object. Summing the entries gives the account balances, and summing a
//! miner's lines gives that miner's balances; `raftpool ledger replay` does both.
//!
//! If the pool has ever had incentives, their rules precede the journal, and the inputs of each
//! bonus and credit follow the accounts.

pub mod incentives;
pub mod selection;
pub mod work;

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_ledger::StateError;
use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::Account;
use raftpool_ledger::incentives::CreditPhase;
use raftpool_ledger::view::{
    self, JournalQuery, LedgerView, MINERS_ACCOUNTS, account_name, entry_kind_name,
};
use serde::{Deserialize, Serialize};

use crate::foundation::dto::number::Decimal;
use incentives::{BonusPartRow, BonusRow, CreditRow, RulesRow};
use selection::Selection;
use work::{MovedDays, WorkRow};

/// Number of entries, lines or miners per read.
const CHUNK: usize = 1_000;

/// Number of miners' addresses above which an export forgets those that it has looked up.
const ADDRESSES_MAX: usize = 100_000;

/// Base version of the export format. The version changes when readers must adapt.
pub const EXPORT_FORMAT: u32 = 1;
/// Format version with incentive rows, written only by a pool that has ever had incentives.
pub const EXPORT_FORMAT_INCENTIVES: u32 = 2;
/// Format version of such a pool's full export, which also includes daily work.
pub const EXPORT_FORMAT_WORK: u32 = 3;

/// Signed decimal strings in atomic units, by account name.
pub type Amounts = BTreeMap<String, String>;

/// Returns the accounts that belong entirely to miners. An entry's changes to them also appear in
/// its lines.
pub fn miners_accounts() -> [&'static str; 7] {
    MINERS_ACCOUNTS.map(account_name)
}

/// One line of an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "row", rename_all = "snake_case")]
pub enum ExportRow {
    /// The first line, which describes the export.
    Head {
        /// [`EXPORT_FORMAT`], [`EXPORT_FORMAT_INCENTIVES`] or [`EXPORT_FORMAT_WORK`].
        format: u32,
        network: String,
        /// The address that receives block rewards.
        pool_address: String,
        /// Log index at which the ledger was read.
        index: u64,
        /// Hex-encoded ledger digest at that index.
        digest: String,
        /// Whether the export contains only part of the journal, without the final balances.
        #[serde(default)]
        is_selection: bool,
        /// The day whose daily run is in progress.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        unfinished_day: Option<u64>,
        /// The coin of all amounts; absent for the default coin.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        coin: Option<ExportCoin>,
    },
    /// A change to the incentive rules.
    Rules(RulesRow),
    /// A balanced (double-entry) journal entry.
    Entry {
        /// Log index of the command, or of the first command if the entry aggregates an hour of
        /// paid work.
        index: u64,
        kind: String,
        /// Ledger time.
        time_ms: u64,
        /// Author of the command; empty for aggregated paid work.
        author: String,
        /// The command's reason, if it has one.
        reason: String,
        block_number: Option<u64>,
        payout_id: Option<u64>,
        /// The credited day, or the last day of the bonus period.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        day: Option<u64>,
        /// Changes by account.
        amounts: Amounts,
    },
    /// One miner's part of the preceding entry.
    Line {
        /// Log index of the entry.
        index: u64,
        /// Kind of the entry.
        kind: String,
        /// The miner's address.
        miner: String,
        /// Changes by account.
        amounts: Amounts,
        /// Number of shares that were credited immediately.
        shares: u64,
        /// Score of those shares as a decimal string, in units of 2^-64 of the expected work of a
        /// block.
        #[serde(default)]
        score: String,
        /// The fee that counts towards the miner's next credit.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        fee_atomic: Option<Decimal>,
    },
    /// The final balance of every account.
    Accounts {
        /// External sources have negative balances.
        amounts: Amounts,
    },
    Bonus(BonusRow),
    /// One miner's part of the preceding bonus.
    BonusPart(BonusPartRow),
    /// One day of a miner's work. All work rows precede the credits.
    Work(WorkRow),
    /// One day's incentive credits for the miner whose `Miner` row follows.
    Credit(CreditRow),
    /// A miner's final balances.
    Miner {
        /// The miner's address.
        miner: String,
        amounts: Amounts,
    },
}

/// The coin of an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportCoin {
    /// Name of the coin in paths and CLI options.
    pub name: String,
    /// Ticker symbol.
    pub symbol: String,
    /// One coin is 10^decimals atomic units.
    pub decimals: u32,
}

impl ExportCoin {
    /// Returns `None` for the implicit coin, which exports do not name.
    pub(crate) fn of(coin: &Coin) -> Option<Self> {
        (!coin.params.is_implicit()).then(|| Self {
            name: coin.name.clone(),
            symbol: coin.params.currency.symbol().to_owned(),
            decimals: coin.params.currency.decimals(),
        })
    }
}

/// Passes each row to `emit` until it returns `Break`. Exports the whole ledger with final
/// balances, or only the selected part of the journal.
pub fn export(
    view: &LedgerView<'_>,
    selection: &Selection,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<(), StateError> {
    let settings = view.settings()?.unwrap_or_default();
    let (mut rules, run) = (incentives::rules(view)?, view.credit_run()?);
    let has_incentives = !rules.is_empty();
    let head = ExportRow::Head {
        format: if !has_incentives {
            EXPORT_FORMAT
        } else if selection.is_all() {
            EXPORT_FORMAT_WORK
        } else {
            EXPORT_FORMAT_INCENTIVES
        },
        network: settings.network,
        pool_address: settings.pool_address,
        index: view.index()?,
        digest: hex::encode(view.digest()?),
        is_selection: !selection.is_all(),
        unfinished_day: (run.phase != CreditPhase::Done).then_some(run.day),
        coin: view.coin()?.as_ref().and_then(ExportCoin::of),
    };
    if !selection.is_all() {
        rules.clear();
    }
    let header_flow = [head].into_iter().chain(rules).try_for_each(&mut *emit);
    if header_flow.is_break() || export_journal(view, selection, emit)?.is_break() {
        return Ok(());
    }
    if !selection.is_all() {
        return Ok(());
    }
    let amounts = accounts(&view.accounts()?);
    if emit(ExportRow::Accounts { amounts }).is_break()
        || incentives::export_bonuses(view, emit)?.is_break()
        || (has_incentives && work::export_work(view, emit)?.is_break())
    {
        return Ok(());
    }
    export_miners(view, emit)
}

fn export_journal(
    view: &LedgerView<'_>,
    selection: &Selection,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    let mut query = selection.first_query();
    let is_single_subject = matches!(query, JournalQuery::Block(_) | JournalQuery::Payout(_));
    if let Some(miner) = selection.miner.as_deref().filter(|_| !is_single_subject) {
        return export_statement(view, selection, miner, emit);
    }
    let mut addresses = BTreeMap::new();
    loop {
        // No limit is needed: even a block shared by very many miners has only a few hundred
        // entries.
        let limit = if is_single_subject { usize::MAX } else { CHUNK };
        let entries = view.journal(query, limit)?;
        let Some(last) = entries.last() else {
            return Ok(ControlFlow::Continue(()));
        };
        let is_end = is_single_subject || selection.ends_before(last);
        query = JournalQuery::After(Some((last.index, last.kind)));
        for entry in entries {
            if let Some(entry) = selection.entry(entry)
                && export_entry(view, selection, &entry, &mut addresses, emit)?.is_break()
            {
                return Ok(ControlFlow::Break(()));
            }
        }
        if is_end {
            return Ok(ControlFlow::Continue(()));
        }
    }
}

/// Follows a miner's statement, so that the cost does not depend on the other miners.
fn export_statement(
    view: &LedgerView<'_>,
    selection: &Selection,
    miner: &str,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    let mut next = view.journal(selection.first_query(), 1)?.pop().map(|entry| entry.index);
    while let Some(first) = next {
        let statement = view.statement_from(miner, first, CHUNK)?;
        let last = statement.last().filter(|(entry, _)| !selection.ends_before(entry));
        next = last.map(|(entry, _)| entry.index + 1);
        for (entry, line) in statement {
            if let Some((entry, line)) = selection.entry(entry).zip(selection.line(line))
                && (emit(entry_row(&entry)).is_break() || emit(line_row(&entry, line)).is_break())
            {
                return Ok(ControlFlow::Break(()));
            }
        }
    }
    Ok(ControlFlow::Continue(()))
}

fn export_entry(
    view: &LedgerView<'_>,
    selection: &Selection,
    entry: &view::JournalEntry,
    addresses: &mut BTreeMap<u64, String>,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    if let Some(only) = selection.only_line(view, entry)? {
        let Some(line) = only else {
            return Ok(ControlFlow::Continue(()));
        };
        if emit(entry_row(entry)).is_break() {
            return Ok(ControlFlow::Break(()));
        }
        return Ok(emit(line_row(entry, line)));
    }
    if emit(entry_row(entry)).is_break() {
        return Ok(ControlFlow::Break(()));
    }
    let mut after = None;
    loop {
        if addresses.len() > ADDRESSES_MAX {
            addresses.clear();
        }
        let lines = view.journal_lines(entry, after, CHUNK, addresses)?;
        after = lines.get(CHUNK - 1).map(|last| last.miner_number);
        let mut selected = lines.into_iter().filter_map(|line| selection.line(line));
        let flow = selected.try_for_each(|line| emit(line_row(entry, line)));
        if flow.is_break() || after.is_none() {
            return Ok(flow);
        }
    }
}

fn line_row(entry: &view::JournalEntry, line: view::JournalLine) -> ExportRow {
    ExportRow::Line {
        index: entry.index,
        kind: entry_kind_name(entry.kind).into(),
        miner: line.miner,
        amounts: amounts_by_name(&line.amounts),
        shares: line.shares,
        score: match line.score {
            0 => String::new(),
            score => score.to_string(),
        },
        fee_atomic: (line.fee_atomic > 0).then(|| line.fee_atomic.into()),
    }
}

fn export_miners(
    view: &LedgerView<'_>,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<(), StateError> {
    let moved = MovedDays::read(view)?;
    let mut after: Option<String> = None;
    loop {
        let miners = view.miners(after.as_deref(), CHUNK)?;
        let Some(last) = miners.last() else {
            return Ok(());
        };
        after = Some(last.address.clone());
        for miner in miners {
            let own = [
                (Account::Mature, miner.balance_atomic),
                (Account::InFlight, miner.in_flight_atomic),
                (Account::Paid, miner.paid_atomic),
                (Account::NetworkFees, miner.network_fees_atomic),
                (Account::Selling, miner.selling_atomic),
                (Account::Sold, miner.sold_atomic),
            ];
            let own = own.map(|(account, amount)| (account, i128::from(amount)));
            let own = own.into_iter().chain([(Account::Debt, -i128::from(miner.debt_atomic))]);
            let own = own.filter(|(_, amount)| *amount != 0);
            let amounts = own.map(|(account, amount)| (name(account), amount.to_string()));
            let credits = incentives::credits(view, &miner.address, &moved)?.into_iter();
            let row = ExportRow::Miner { miner: miner.address, amounts: amounts.collect() };
            if credits.chain([row]).try_for_each(&mut *emit).is_break() {
                return Ok(());
            }
        }
    }
}

fn entry_row(entry: &view::JournalEntry) -> ExportRow {
    ExportRow::Entry {
        index: entry.index,
        kind: entry_kind_name(entry.kind).into(),
        time_ms: entry.time_ms,
        author: entry.author.clone(),
        reason: entry.reason.clone(),
        block_number: entry.block_number,
        payout_id: entry.payout_id,
        day: entry.day,
        amounts: amounts_by_name(&entry.amounts),
    }
}

fn accounts(accounts: &view::Accounts) -> Amounts {
    let signed = accounts.by_account().into_iter();
    let signed = signed.filter(|(_, amount)| *amount != 0);
    signed.map(|(account, amount)| (name(account), amount.to_string())).collect()
}

/// Converts amounts to strings, keyed by account name.
pub(crate) fn amounts_by_name(amounts: &BTreeMap<Account, i64>) -> Amounts {
    let amounts = amounts.iter();
    amounts.map(|(account, amount)| (name(*account), amount.to_string())).collect()
}

fn name(account: Account) -> String {
    account_name(account).into()
}
