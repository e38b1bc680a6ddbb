//! Securing an account, and the changes that this would revert.

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::users::pending_until_ms;
use raftpool_ledger::view::{ContactState, LedgerView};

use super::Caller;
use super::sessions::logged_out;
use crate::dto::account::{NewPassword, PendingChange, PendingKind};
use crate::notices::shown_contact;
use crate::parameters::Asked;
use crate::private::{Given, of_body};
use crate::problem::Problem;

/// Sets a new password, revokes all sessions, API tokens and links, and reverts pending changes.
///
/// The current session also ends. Requires a login or step-up within the last 5 minutes.
#[utoipa::path(
    post,
    path = "/api/v1/account/secure",
    tag = "accounts",
    request_body = NewPassword,
    responses((status = 204, description = "The account was secured")),
    security(("cookie" = []))
)]
pub(super) async fn secure_account(
    _: Asked,
    caller: Caller,
    body: Given<NewPassword>,
) -> Result<Response, Problem> {
    let sealed = caller.seal_new_password(of_body(body)?).await?;
    let index = caller.change(Change::SecureAccount(sealed)).await?;
    tracing::info!(account = caller.user, index, "account secured");
    Ok(logged_out(&caller, index))
}

/// What has not taken full effect yet, the soonest first.
pub(super) fn pending(
    view: &LedgerView<'_>,
    caller: &Caller,
) -> Result<Vec<PendingChange>, StateError> {
    let (user, now_ms) = (&caller.record, caller.now_ms);
    let mut all = Vec::new();
    let mut add = |kind, about, effective_at_ms| {
        if now_ms < effective_at_ms {
            all.push(PendingChange {
                kind,
                about,
                effective_at_ms,
            });
        }
    };
    let until_ms = |pending| pending_until_ms(pending, now_ms).unwrap_or(0);
    for address in &user.addresses {
        let miner = || Some(address.miner.clone());
        let method = address.destination.as_ref().and_then(|it| it.pending);
        add(PendingKind::WalletAdded, miner(), until_ms(address.pending));
        add(PendingKind::PayoutMethodChanged, miner(), until_ms(method));
    }
    for former in &user.former_addresses {
        add(
            PendingKind::WalletRemoved,
            Some(former.miner.clone()),
            former.until_ms,
        );
    }
    if let Some(former) = &user.former_factors {
        add(PendingKind::FactorsChanged, None, former.until_ms);
    }
    for coin in view.coins()? {
        let Some(referrer) = view.in_coin(coin.params.id, |view| view.referrer(user.id))? else {
            continue;
        };
        add(
            PendingKind::PayeeChanged,
            Some(referrer.next_payee),
            referrer.next_payee_from_ms,
        );
        add(
            PendingKind::PayeeChanged,
            Some(referrer.payee),
            referrer.provisional_until_ms,
        );
    }
    let settings = view.notice_settings(user.id)?;
    let shown = |contact| shown_contact(&caller.desk, user.id, contact);
    for contact in settings
        .contacts
        .iter()
        .filter(|it| it.state() != ContactState::Unconfirmed)
    {
        add(
            PendingKind::ContactAdded,
            shown(contact),
            until_ms(contact.pending),
        );
    }
    for contact in &settings.former_contacts {
        add(
            PendingKind::ContactRemoved,
            shown(contact),
            contact.kept_until_ms,
        );
    }
    all.sort_by_key(|change| change.effective_at_ms);
    Ok(all)
}
