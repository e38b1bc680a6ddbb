//! Moves a coin to another wallet, or corrects the network of an unused coin.
//!
//! Balances, accounts and history are unchanged, and no funds move in the ledger. The old wallet is
//! no longer monitored afterwards, so a move is allowed only if none of its transactions can still
//! pay a miner (guarantee P3).

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{MoveWallet, Settings, StopKind, WalletStart};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::mining::strays;
use crate::payments::payouts::{self, wallet_history};
use crate::payments::settings_change::check_settings;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

const MOVES_MAX: usize = 100;
/// How long after a move the former wallet is a likely cause of a shortfall.
const LEFT_BEHIND_MS: u64 = 30 * DAY_MS;
/// A fixed text, because the pause reason is public whereas the reason for the move is not.
const PAUSE_REASON: &str = "the pool has moved to another wallet";

/// Replaces the coin's address and network. Idempotent.
pub(crate) fn apply(draft: &mut Draft<'_>, command: &MoveWallet) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let current = draft.get_or_default(&key::settings())?;
    let mut settings = Settings {
        network: command.network.clone(),
        pool_address: command.pool_address.clone(),
        ..current.clone()
    };
    if settings == current {
        return Ok(Outcome::Done);
    }
    let is_in_use = is_in_use(draft)?;
    if settings.network != current.network {
        if is_in_use {
            let problem = "cannot be changed, because the coin has miners, blocks or funds";
            return Err(invalid("network", problem).into());
        }
        // These belong to the previous network.
        settings.fee_recipients_bps.clear();
        draft.delete(key::network_fees());
        draft.delete_all(key::network_samples())?;
    }
    check_settings(&settings, &draft.coin)?;
    check_address(draft, &settings.pool_address)?;
    if is_in_use {
        check_former_wallet(draft, command)?;
    }
    draft.change(key::former_wallets(), |former| {
        former.addresses.push(current.pool_address.clone());
        Ok(())
    })?;
    if draft.has_rule(Rule::FundsLeftBehind)? {
        record_left_behind(draft, &current.pool_address)?;
    }
    draft.put(key::settings(), &settings);
    audit(draft, &command.reason, row::audit::Change::Settings(settings))?;
    restart_payouts(draft, is_in_use)?;
    if draft.has_rule(Rule::WalletRescan)? {
        strays::record_wallet_move(draft)?;
    }
    Ok(Outcome::Done)
}

fn record_left_behind(draft: &mut Draft<'_>, address: &str) -> Result<(), CommandError> {
    let view = draft.view();
    let left = row::LeftBehind {
        address: address.to_owned(),
        funds_atomic: view.accounts()?.expected_in_wallet_atomic().try_into().unwrap_or(0),
        block_numbers: view.maturing_numbers()?,
    };
    let mut left_behind = view.left_behind()?;
    if left.funds_atomic > 0 || !left.block_numbers.is_empty() {
        left_behind.push(left);
    }
    draft.change(key::former_wallets(), |former| {
        former.left_behind = left_behind;
        Ok(())
    })
}

fn is_in_use(draft: &Draft<'_>) -> Result<bool, CommandError> {
    let totals = draft.get_or_default(&key::totals())?;
    let accounts = draft.get_or_default(&key::accounts())?;
    Ok(totals.miners > 0
        || totals.blocks > 0
        || draft.view().next_payout_id()? > 1
        || accounts.amounts.values().any(|amount| *amount != 0))
}

fn check_address(draft: &Draft<'_>, address: &str) -> Result<(), CommandError> {
    let former = draft.view().former_addresses()?;
    let miner = draft.get_or_default(&key::miner(address))?;
    let problem = if former.len() >= MOVES_MAX {
        format!("cannot be changed more than {MOVES_MAX} times")
    } else if former.iter().any(|it| it == address) && draft.view().next_payout_id()? > 1 {
        "belongs to a former wallet of the pool: create a new wallet".to_owned()
    } else if miner.balance_atomic > 0 || miner.selling_atomic > 0 {
        "has a miner's balance, which the pool could not pay to itself: create a new wallet".into()
    } else {
        return Ok(());
    };
    Err(invalid("pool_address", problem).into())
}

fn check_former_wallet(draft: &Draft<'_>, command: &MoveWallet) -> Result<(), CommandError> {
    let view = draft.view();
    let mut executable = view.executable_abandoned_ids()?.into_iter();
    let problem = if view.must_reconcile_payouts()? {
        "the ledger is not reconciled with the current wallet: run `raftpool payout reconcile \
         --apply` first"
            .to_owned()
    } else if let Some(payout) = view.open_payout()? {
        format!(
            "payout {} is open: pause payouts, then let it finish, or cancel or abandon it",
            payout.id
        )
    } else if let Some(id) = executable.find(|id| !command.defunct_payout_ids.contains(id)) {
        format!(
            "abandoned payout {id} can still execute: send all funds of the current wallet to the \
             new one, and wait until that transaction is stable"
        )
    } else if view.stray_counts()?.unacknowledged > 0 {
        // The new wallet may have paid these blocks, and they repay only payouts that are recorded.
        let remedy = if view.last_restore()?.is_some() && draft.has_rule(Rule::LostBlocks)? {
            "acknowledge them now, and distribute them once the new wallet is reconciled"
        } else {
            "distribute or acknowledge them first"
        };
        format!("stray blocks pay the current wallet: {remedy}")
    } else {
        return Ok(());
    };
    let problem = format!("cannot be changed yet, because {problem}");
    Err(invalid("pool_address", problem).into())
}

/// Resets the nonce and output state of the old wallet.
fn restart_payouts(draft: &mut Draft<'_>, is_in_use: bool) -> Result<(), CommandError> {
    if let Some(mut head) = draft.get(&key::payout_head())? {
        head.nonce_floor = 0;
        head.unexplained_nonce = 0;
        head.executable_abandoned_ids.clear();
        head.bound_abandoned_ids.clear();
        draft.put(key::payout_head(), &head);
    }
    // A restore may have lost this same move and the payouts after it. Those must not be treated as
    // earlier activity of the new wallet.
    let is_restored = draft.view().last_restore()?.is_some();
    wallet_history::restart(draft, is_restored.then(WalletStart::default))?;
    if is_in_use || is_restored {
        payouts::pause_for(draft, StopKind::WalletMove, PAUSE_REASON.to_owned(), true)?;
    }
    Ok(())
}

/// Wallet queries.
impl LedgerView<'_> {
    /// Tells an operator which former wallets may hold funds that the current one lacks, if any.
    pub fn former_wallet_advice(&self) -> ViewResult<Option<String>> {
        let mut wallets = Vec::new();
        for left in self.left_behind()? {
            let currency = self.currency()?;
            let mut rewards_atomic = 0_u128;
            for number in left.block_numbers {
                let end = self.load(key::block(number))?.and_then(|block| block.end);
                if let Some(row::block::End::Settled(settled)) = end {
                    rewards_atomic += u128::from(settled.amount_atomic);
                }
            }
            wallets.push(format!(
                "the former wallet {} had {} before the move, and blocks have paid it {} since",
                left.address,
                currency.amount(left.funds_atomic),
                currency.amount(rewards_atomic)
            ));
        }
        let advice = "send what is still there to the current wallet";
        Ok((!wallets.is_empty()).then(|| format!("{}: {advice}", wallets.join("; "))))
    }

    /// Returns nothing once the latest move is old, and the new wallet has paid miners.
    fn left_behind(&self) -> ViewResult<Vec<row::LeftBehind>> {
        let history = self.wallet_history()?;
        let is_old = self.time_ms()?.saturating_sub(history.since_ms) > LEFT_BEHIND_MS;
        if is_old && self.next_payout_id()? > history.first_payout_id {
            return Ok(Vec::new());
        }
        Ok(self.load(key::former_wallets())?.unwrap_or_default().left_behind)
    }
}
