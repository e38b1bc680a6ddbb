//! The *basis* of an operator's command: a digest of the records that decide what it does.
//!
//! A node computes it together with the preview that the operator has confirmed, and the ledger
//! computes it again at the command's position in the log. It leaves out everything that shares,
//! blocks and time change, so that a busy pool does not reject confirmations.
//!
//! Old logs contain these digests, so what they cover can change only with a new rule.

use prost::Message;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::manage_user::Action;
use raftpool_proto::command::{Account, ManageUser};
use raftpool_proto::ledger as row;

use crate::commands::dispatch;
use crate::payments::sales;
use crate::people::users::has_second_factor;
use crate::storage::key::{self, Key};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::Record;

impl LedgerView<'_> {
    /// Returns the basis of a command that is not wrapped yet.
    pub fn basis_of(&self, body: &Body) -> Result<[u8; 32]> {
        self.in_coin(dispatch::coin_for(body, self.coin_id()), |view| {
            let mut basis = Basis { view, hasher: blake3::Hasher::new() };
            basis.record(key::settings())?;
            basis.command(body)?;
            Ok(basis.hasher.finalize().into())
        })
    }
}

struct Basis<'v, 'a> {
    view: &'v LedgerView<'a>,
    hasher: blake3::Hasher,
}

impl Basis<'_, '_> {
    fn command(&mut self, body: &Body) -> Result<()> {
        match body {
            Body::PausePayouts(_) => self.record(key::pause())?,
            Body::ApprovePayout(it) => self.payout(it.payout_id)?,
            Body::RejectPayout(it) => self.payout(it.payout_id)?,
            Body::ReleasePayout(it) => self.payout(it.payout_id)?,
            Body::RequestPayout(it) => {
                self.record(key::pause())?;
                self.record(key::payout_request(&it.miner))?;
            }
            Body::HoldAddress(it) => {
                self.record(key::hold(&it.miner))?;
                self.payments(&it.miner)?;
            }
            Body::ApproveSale(it) => self.sale(it.sale_id)?,
            Body::ResolveSale(it) => self.sale(it.sale_id)?,
            Body::PauseGateway(it) => self.gateway(&self.view.gateway(it.provider())?),
            Body::MoveFunds(it) if it.from() == Account::Mature => self.payments(&it.miner)?,
            Body::ReverseMove(it) => self.reversal(it.index)?,
            // A move can change the reserve, which the preview of settings assesses.
            Body::ChangeSettings(_) => self.numbers(self.view.next_move_number()?),
            Body::SetBranding(_) => self.record(key::branding())?,
            Body::SetPrice(_) => self.message(&self.view.prices()?.manual.unwrap_or_default()),
            Body::SetMinerPreferences(it) => self.record(key::preferences(&it.miner))?,
            Body::CreateToken(it) => self.tokens(&it.miner)?,
            Body::RevokeToken(it) => self.tokens(&it.miner)?,
            Body::RequireToken(it) => self.tokens(&it.miner)?,
            Body::BanWorker(it) => self.worker_ban(&it.miner, &it.worker)?,
            Body::LiftBan(it) => self.worker_ban(&it.miner, &it.worker)?,
            Body::ImposeBan(it) => self.record(key::broad_ban(&it.network, &it.miner))?,
            Body::LiftBroadBan(it) => self.record(key::broad_ban(&it.network, &it.miner))?,
            Body::AcknowledgeBlock(it) => self.record(key::stray_block(&it.hash))?,
            Body::AdoptBlock(it) => self.record(key::stray_block(&it.hash))?,
            Body::SettleBlock(it) => self.block(&it.hash)?,
            Body::ManageUser(it) => self.user(it)?,
            Body::ChangeInvitation(_) => self.record(key::invitations())?,
            // Credits and withdrawals of fees do what they say, or are rejected.
            _ => {}
        }
        Ok(())
    }

    fn payout(&mut self, id: u64) -> Result<()> {
        let payout = self.view.load(key::payout(id))?.unwrap_or_default();
        for payee in &payout.payees {
            self.payee(&payee.address)?;
        }
        self.record(key::pause())?;
        self.message(&payout);
        Ok(())
    }

    /// A rejection applies to the sale's replacement, so the address's newest sale counts too.
    fn sale(&mut self, id: u64) -> Result<()> {
        let Some(named) = self.view.sale(id)? else {
            return Ok(());
        };
        self.payee(&named.miner)?;
        self.gateway(&self.view.gateway(named.provider())?);
        self.record(key::pause())?;
        let newest = self.view.miner_sales(&named.miner, None, 1)?;
        for sale in newest.into_iter().chain([named]) {
            let sales::Sale { id, state, first_approval, approval, is_rejected, .. } = sale;
            let blank = sales::Sale::default();
            self.message(&sales::Sale {
                id,
                state,
                first_approval,
                approval,
                is_rejected,
                ..blank
            });
        }
        Ok(())
    }

    /// Adds what keeps an approved payment from being sent.
    fn payee(&mut self, address: &str) -> Result<()> {
        self.record(key::hold(address))?;
        self.numbers([self.view.is_debited(address)?.into()]);
        Ok(())
    }

    fn gateway(&mut self, gateway: &sales::Gateway) {
        self.numbers([gateway.is_paused.into(), gateway.paused_at_ms]);
    }

    fn reversal(&mut self, index: u64) -> Result<()> {
        match self.view.load(key::audit(index))?.and_then(|audit| audit.change) {
            Some(row::audit::Change::FundsMoved(it)) if it.to() == Account::Mature => {
                self.payments(&it.miner)
            }
            _ => Ok(()),
        }
    }

    /// Adds how much of an address's coins waits, and how much has left.
    fn payments(&mut self, address: &str) -> Result<()> {
        let open = self.view.open_payments(address)?;
        let miner = self.view.load(key::miner(address))?.unwrap_or_default();
        self.numbers([open.waiting_atomic, open.sent_atomic, open.abandoned_atomic]);
        self.numbers([miner.paid_atomic, miner.sold_atomic]);
        Ok(())
    }

    fn tokens(&mut self, address: &str) -> Result<()> {
        let policy = self.view.token_policy(address)?;
        for token in &policy.tokens {
            self.hasher.update(&token.hash);
        }
        self.numbers([policy.is_required.into()]);
        Ok(())
    }

    fn worker_ban(&mut self, address: &str, worker: &str) -> Result<()> {
        self.record(key::ban(address, &self.view.whole_name(address, worker)?))
    }

    fn block(&mut self, hash: &[u8]) -> Result<()> {
        let Ok(hash) = hash.try_into() else {
            return Ok(());
        };
        self.message(&self.view.block_row(hash)?.unwrap_or_default());
        Ok(())
    }

    /// Leaves out the sessions, or an intruder could delay their own suspension by logging in.
    fn user(&mut self, command: &ManageUser) -> Result<()> {
        let user = self.view.user(command.user_id)?.unwrap_or_default();
        if matches!(command.action, Some(Action::RemoveFactors(_))) {
            self.numbers([has_second_factor(&user).into()]);
        }
        self.message(&row::User { state: user.state, role: user.role, ..row::User::default() });
        Ok(())
    }

    fn record<R: Record>(&mut self, key: Key<R>) -> Result<()> {
        let record = self.view.load(key)?;
        self.numbers([record.is_some().into()]);
        self.message(&record.unwrap_or_default());
        Ok(())
    }

    fn message(&mut self, message: &impl Message) {
        self.hasher.update(&message.encode_length_delimited_to_vec());
    }

    fn numbers(&mut self, numbers: impl IntoIterator<Item = u64>) {
        for number in numbers {
            self.hasher.update(&number.to_be_bytes());
        }
    }
}
