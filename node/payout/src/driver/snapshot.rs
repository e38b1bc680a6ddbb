//! A consistent snapshot of the ledger state needed for the next payout step.

use raftpool_ledger::StateError;
use raftpool_ledger::command::Settings;
use raftpool_ledger::version::CORRECTIONS_VERSION;
use raftpool_ledger::view::{Accounts, LedgerView, Payout, PayoutStatus};

use crate::chain::slots::{ExplainedNonces, PayoutSlot};

/// Page size when searching for the newest confirmed payout. It is nearly always one of the last
/// two, and a payout with its variants may take a few hundred kilobytes.
const PAGE: usize = 2;

pub(crate) struct LedgerSnapshot {
    pub(crate) settings: Option<Settings>,
    pub(crate) paused: Option<String>,
    pub(crate) accounts: Accounts,
    /// Oldest first.
    pub(crate) open: Vec<Payout>,
    pub(crate) open_max: usize,
    /// Abandoned payouts whose anchor may be unspent.
    pub(crate) executable_abandoned: Vec<Payout>,
    /// The newest payout had no room for some payees, so the payout interval does not apply.
    pub(crate) is_round_unfinished: bool,
    pub(crate) next_payout_id: u64,
    pub(crate) last_payout_ms: u64,
    /// The newest payout was released before signing, so the payout interval does not apply.
    pub(crate) newest_was_released: bool,
    /// The expected next slot, according to the newest confirmed or abandoned payout.
    pub(crate) next_slot: Option<ExplainedNonces>,
    /// The amount debited from balances by today's payouts.
    pub(crate) taken_today_atomic: u64,
    /// Found blocks that are not settled. The wallet may already hold their rewards.
    pub(crate) maturing: Vec<[u8; 32]>,
    /// Payouts that were abandoned after signing.
    pub(crate) abandoned_ids: Vec<u64>,
    /// Whether the ledger's finalized version allows confirming an abandoned payout.
    pub(crate) has_corrections: bool,
}

impl LedgerSnapshot {
    pub(crate) fn read(view: &LedgerView<'_>, now_ms: u64) -> Result<Self, StateError> {
        let mut newest_was_released = false;
        let mut next_slot = None;
        let mut before = None;
        let first_id = view.wallet_history()?.first_payout_id;
        'pages: loop {
            let page = view.stored_payouts(before, PAGE)?;
            let Some(oldest) = page.last().map(|payout| payout.id) else {
                break;
            };
            for payout in &page {
                if payout.id < first_id {
                    break 'pages;
                }
                let is_released = matches!(payout.status, PayoutStatus::Released { .. });
                newest_was_released |= before.is_none() && payout.id == page[0].id && is_released;
                next_slot = ExplainedNonces::after(payout);
                if next_slot.is_some() {
                    break 'pages;
                }
            }
            before = Some(oldest);
        }
        let accepted = view.payout_unexplained_nonce()?;
        let floor = view.payout_nonce_floor()?;
        Ok(Self {
            settings: view.settings()?,
            paused: view.payouts_paused()?,
            accounts: view.accounts()?,
            open: view.open_payouts()?,
            open_max: view.coin_params()?.map_or(1, |it| it.open_payouts_max as usize),
            executable_abandoned: view.executable_abandoned_payouts()?,
            is_round_unfinished: view.is_payout_round_unfinished()?,
            next_payout_id: view.next_payout_id()?,
            last_payout_ms: view.last_payout_ms()?,
            newest_was_released,
            next_slot: next_slot.map(|next| next.used_below(floor).accepted_below(accepted)),
            // A command is stamped with the later of the two times.
            taken_today_atomic: view.payout_debits_on_day(now_ms.max(view.time_ms()?))?,
            maturing: view.blocks_maturing()?.iter().map(|block| block.hash).collect(),
            abandoned_ids: view.abandoned_payout_ids()?,
            has_corrections: view.finalized_version()?.version >= CORRECTIONS_VERSION,
        })
    }

    /// Returns the time until the payout interval ends. The interval does not apply after a
    /// released payout or an unfinished round, or while faulty payees are being isolated
    /// (`is_searching`).
    pub(crate) fn due_in_ms(&self, settings: &Settings, is_searching: bool, now_ms: u64) -> u64 {
        let continues = self.newest_was_released || self.is_round_unfinished;
        if continues || is_searching || self.last_payout_ms == 0 {
            return 0;
        }
        let interval_ms = settings.payout_interval_ms;
        self.last_payout_ms.saturating_add(interval_ms).saturating_sub(now_ms)
    }

    /// Returns whether no further payout may be opened. A payout bound to a nonce is always the
    /// only open one.
    pub(crate) fn is_full(&self) -> bool {
        self.open.len() >= self.open_max
            || self.open.iter().any(|it| matches!(PayoutSlot::of(it), PayoutSlot::Nonce(_)))
    }

    /// Returns whether any open payout is in the state with this metric label.
    pub(crate) fn has_state(&self, state: &str) -> bool {
        let name = |payout: &Payout| match payout.status {
            PayoutStatus::Signed => "signed",
            _ if payout.awaits_approval() => "awaiting_approval",
            _ => "reserved",
        };
        self.open.iter().any(|payout| name(payout) == state)
            || (self.open.is_empty() && state == "none")
    }

    /// Returns the total that the pool owes its miners.
    pub(crate) fn owed_atomic(&self) -> u128 {
        self.accounts.owed_atomic()
    }
}
