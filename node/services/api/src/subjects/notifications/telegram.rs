//! Telegram start links. The contact is stored without a chat, and the leader's bot fills that in
//! when it receives the link's token.

use axum::response::Response;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{AddContact, Channel};
use raftpool_ledger::view::ContactState;
use raftpool_secrets::{Purpose, StartToken};

use super::recipients::decrypt_recipient;
use super::types::TelegramLink;
use crate::auth::Caller;
use crate::foundation::{Problem, QueryParams, created, problem};
use crate::groups::params::new_id;

pub(crate) async fn create_telegram_link(
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let (service, user) = (&caller.service, caller.user);
    let Some(bot) = service.accounts.sender().telegram_bot() else {
        let detail = "this pool does not offer Telegram links";
        return Err(Problem::new(problem::REFUSED, detail));
    };
    let reading = caller.read(None, move |view| view.notification_settings(user));
    let unused = reading.await?.value.contacts.into_iter().find(|contact| {
        contact.state() == ContactState::Unconfirmed
            && decrypt_recipient(service, user, contact)
                .is_ok_and(|recipient| recipient.to.is_empty())
    });
    let id = unused.map_or_else(|| new_id(&*service.issuer), |contact| contact.id);
    let token = StartToken::new(user, id, service.issuer.random());
    let hash = token.hash(service.keys()).to_vec();
    let contact = AddContact {
        contact_id: id,
        channel: Channel::Telegram.into(),
        sealed: service.seal(Purpose::CONTACT, user, b""),
        // No recipient is known yet, so the contact must not collide with any other.
        fingerprint: hash.clone(),
        code_hash: hash,
        network_hash: service.quota_hash(caller.ip, caller.user),
        sms_per_day_max: service.accounts.sender().sms_daily_max(),
    };
    let index = caller.change(Change::AddContact(contact)).await?;
    let url = format!("https://t.me/{bot}?start={}", token.text());
    Ok(created(index, &TelegramLink { index, id, url }))
}
