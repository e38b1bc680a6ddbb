//! Consent to a new commission payee (guarantee P13).
//!
//! From `Rule::PayeeSignatures` on, an account that has had a payee only proposes another one. The wallet of
//! the previous payee must sign for it, or an operator must confirm it on the admin socket. A payee that
//! was removed remains the signer, because a password is enough to remove it.

use raftpool_proto::command::{SecurityEvent, SignPayee};
use raftpool_proto::ledger::{Referrer, User};

use super::{load, needs_consent, report_awaited};
use crate::accounting::check::{invalid, require};
use crate::accounting::draft::Draft;
use crate::mining::referred::as_of;
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::user_records::following::coin_of;
use crate::recipients::user_records::store;
use crate::recipients::{policy, wallet_sessions};
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;

/// A new payee that has no effect until a wallet signs for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AwaitedPayee {
    /// Coin of the commissions.
    pub coin: CoinId,
    /// Address that would receive the commissions.
    pub payee: String,
    /// Address whose wallet must sign.
    pub signer: String,
    pub signer_coin: CoinId,
}

impl LedgerView<'_> {
    /// Returns a user's new payees that await consent, across all coins.
    pub fn awaited_payees(&self, user_id: u64) -> ViewResult<Vec<AwaitedPayee>> {
        let mut awaited = Vec::new();
        for coin in self.coins()? {
            let coin = coin.params.id;
            let referrer = self.in_coin(coin, |view| view.referrer(user_id))?;
            if let Some(referrer) = referrer.filter(|it| it.awaits_consent)
                && let Some((signer_coin, signer)) = self.payee_signer(user_id, coin)?
            {
                awaited.push(AwaitedPayee {
                    coin,
                    payee: referrer.next_payee,
                    signer,
                    signer_coin,
                });
            }
        }
        Ok(awaited)
    }

    /// Returns the latest payee in a coin. One code earns in every coin, so a coin that never had a
    /// payee uses the payee of the first coin that had one.
    pub(super) fn payee_signer(
        &self,
        user_id: u64,
        coin: CoinId,
    ) -> ViewResult<Option<(CoinId, String)>> {
        let all = self.coins()?.into_iter().map(|it| it.params.id);
        for coin in std::iter::once(coin).chain(all) {
            let referrer = self.in_coin(coin, |view| view.referrer(user_id))?;
            let referrer = referrer.unwrap_or_default();
            let mut latest = [referrer.payee, referrer.removed_payee].into_iter();
            if let Some(signer) = latest.find(|it| !it.is_empty()) {
                return Ok(Some((coin, signer)));
            }
        }
        Ok(None)
    }
}

pub(crate) fn sign(draft: &mut Draft<'_>, command: &SignPayee) -> Result<Outcome, CommandError> {
    let user = store::find(draft, command.user_id)?;
    store::check_active(&user)?;
    let awaited = draft.view().awaited_payees(user.id)?;
    if let Some(awaited) = awaited.iter().find(|it| it.payee == command.payee) {
        let is_signer = awaited.signer == command.signer && awaited.signer_coin == draft.coin.id;
        require(is_signer, "signer", "is not the previous commission address")?;
        wallet_sessions::use_challenge(draft, &command.signer, &command.challenge)?;
    }
    confirm(draft, &user, &command.payee)?;
    Ok(Outcome::Done)
}

/// Records consent to an awaited payee. Its delay still applies. Idempotent.
pub(crate) fn confirm(draft: &mut Draft<'_>, user: &User, payee: &str) -> Result<(), CommandError> {
    let coin = coin_of(draft, user, payee);
    draft.in_coin(coin, |draft| {
        let is_chosen = |it: &Referrer| it.payee == payee || it.next_payee == payee;
        let referrer = load(draft, user.id)?.filter(|it| !payee.is_empty() && is_chosen(it));
        let problem = "is not the commission address that the account has chosen";
        let mut referrer = referrer.ok_or_else(|| invalid("payee", problem))?;
        if !referrer.awaits_consent || referrer.next_payee != payee {
            return Ok(());
        }
        referrer.awaits_consent = false;
        let from_ms = Some(referrer.next_payee_from_ms).filter(|it| draft.time_ms < *it);
        if from_ms.is_none() {
            referrer.provisional_until_ms = 0;
        }
        draft.put(key::referrer(user.id), &as_of(referrer, draft.time_ms));
        let event = address_security_payload(SecurityEvent::PayeeChanged, coin, payee, from_ms);
        policy::report(draft, user, event)
    })
}

/// Migrates existing records when `Rule::PayeeSignatures` is finalized: a pending change now needs
/// consent, and a previously removed payee is recovered from its last commission.
pub(crate) fn upgrade(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let mut pending = Vec::new();
    draft.in_each_coin(|draft| {
        let now_ms = draft.time_ms;
        let view = draft.view();
        let referrers = view.page(key::referrers(), usize::MAX, |key, referrer| {
            let user_id = key::number_after_kind(key).ok_or_else(|| damaged("referrer"))?;
            Ok((user_id, as_of(referrer, now_ms)))
        })?;
        for (user_id, mut referrer) in referrers {
            if referrer.payee.is_empty()
                && let Some(last) = draft.view().commissions(user_id, None, 1)?.pop()
            {
                referrer.removed_payee = last.payee;
                draft.put(key::referrer(user_id), &referrer);
            }
            if !referrer.next_payee.is_empty() {
                pending.push((draft.coin.id, user_id, referrer));
            }
        }
        Ok(())
    })?;
    for (coin, user_id, mut referrer) in pending {
        draft.in_coin(coin, |draft| {
            referrer.awaits_consent = needs_consent(draft, user_id, &referrer.next_payee)?;
            if !referrer.awaits_consent {
                return Ok(());
            }
            draft.put(key::referrer(user_id), &referrer);
            let user = store::find(draft, user_id)?;
            report_awaited(draft, &user, &referrer.next_payee)
        })?;
    }
    Ok(())
}
