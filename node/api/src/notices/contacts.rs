//! Contact endpoints. They require a session, so that tokens and links cannot reveal contact
//! addresses.

use axum::response::{IntoResponse, Response};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{self, CountMessage};
use raftpool_ledger::notices::CONTACTS_MAX;
use raftpool_ledger::view;

use super::receivers::{self, opened};
use super::rules::known_kind;
use super::sending::send;
use super::{Way, confirmation};
use crate::accounts::{Caller, Desk};
use crate::dto::notice::{
    AddContact, ChangeContact, ConfirmContact, Contact, ContactAdded, ContactState, Contacts,
    Sending,
};
use crate::groups::given::{OfContact, new_id};
use crate::json::Plain;
use crate::parameters::Asked;
use crate::parameters::places::Named;
use crate::private::{Given, created, done, not_kept, of_body};
use crate::problem::{self, Problem};
use crate::reading::At;

/// Lists the account's notification contacts and the channels that the pool offers.
#[utoipa::path(
    get,
    path = "/api/v1/account/contacts",
    tag = "notices",
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<Contacts>
    )),
    security(("cookie" = []))
)]
pub(super) async fn contacts(asked: Asked, caller: Caller) -> Result<Response, Problem> {
    caller.session_only()?;
    let (desk, user) = (&caller.desk, caller.user);
    let found = desk.reader.read(asked.min_index, move |view| view.notice_settings(user));
    Ok(not_kept(found.await?.map(|settings| Contacts {
        items: shown(desk, user, &settings.contacts),
        contacts_max: CONTACTS_MAX as u64,
        ways: desk.accounts.courier().ways(),
        telegram_bot: desk.accounts.courier().telegram_bot(),
    })))
}

/// Adds a contact and sends it a verification code.
///
/// The contact receives nothing else until it is verified. Requires a login or step-up within the
/// last 5 minutes.
#[utoipa::path(
    post,
    path = "/api/v1/account/contacts",
    tag = "notices",
    request_body = AddContact,
    responses((status = 201, description = "Added, awaiting verification", body = ContactAdded)),
    security(("cookie" = []))
)]
pub(super) async fn add_contact(
    _: Asked,
    caller: Caller,
    body: Given<AddContact>,
) -> Result<Response, Problem> {
    caller.session_only()?;
    let receiver = receivers::of_typed(&caller.desk, of_body(body)?)?;
    let id = new_id(&*caller.desk.issuer);
    let secret = receiver.secret.clone().filter(|_| receiver.way == Way::Webhook);
    let (index, sending) = confirmation::ask(&caller, id, receiver).await?;
    let added = ContactAdded { index, id, secret, sending };
    Ok(created(index, &added))
}

/// Sends a new verification code to an unverified contact, invalidating the previous code.
#[utoipa::path(
    post,
    path = "/api/v1/account/contacts/{id}/code",
    tag = "notices",
    params(OfContact),
    responses((status = 200, description = "The delivery result", body = Sending)),
    security(("cookie" = []))
)]
pub(super) async fn send_contact_code(
    Named(id): Named<OfContact>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    let contact = known(&caller, id, None).await?.value;
    if is_confirmed(&contact) {
        return Err(Problem::new(problem::REFUSED, "the contact is already verified"));
    }
    let receiver = opened(&caller.desk, caller.user, &contact)?;
    if receiver.to.is_empty() {
        let detail = "the contact has no chat yet; open its Telegram link or create a new one";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    let (_, sending) = confirmation::ask(&caller, id, receiver).await?;
    Ok(Plain(sending).into_response())
}

/// Verifies a contact with the code that was sent to it.
#[utoipa::path(
    put,
    path = "/api/v1/account/contacts/{id}/confirmation",
    tag = "notices",
    params(OfContact),
    request_body = ConfirmContact,
    responses((status = 204, description = "Success")),
    security(("cookie" = []))
)]
pub(super) async fn confirm_contact(
    Named(id): Named<OfContact>,
    _: Asked,
    caller: Caller,
    body: Given<ConfirmContact>,
) -> Result<Response, Problem> {
    let code = of_body(body)?.code;
    let mut contact = known(&caller, id, None).await?;
    if !is_confirmed(&contact.value) {
        let index = confirmation::try_code(&caller, &contact.value, &code).await?;
        contact = known(&caller, id, Some(index)).await?;
    }
    match is_confirmed(&contact.value) {
        true => Ok(done(contact.index)),
        false => Err(confirmation::wrong_code(&contact.value)),
    }
}

/// Immediately sends a test notification to an enabled contact.
#[utoipa::path(
    post,
    path = "/api/v1/account/contacts/{id}/test",
    tag = "notices",
    params(OfContact),
    responses((status = 200, description = "The delivery result", body = Sending)),
    security(("cookie" = []))
)]
pub(super) async fn test_contact(
    Named(id): Named<OfContact>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    let desk = &caller.desk;
    let contact = known(&caller, id, None).await?.value;
    if contact.state() != view::ContactState::On {
        let detail = "a test can be sent only to a verified, enabled contact";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    let receiver = opened(desk, caller.user, &contact)?;
    let count = CountMessage {
        user_id: caller.user,
        contact_id: id,
        is_reset: false,
        network_hash: desk.network_hash(caller.ip),
        sms_per_day_max: desk.accounts.courier().sms_daily_max(),
    };
    desk.propose(Body::CountMessage(count)).await?;
    let text = "This is a test. Notifications for your account will be delivered here.".to_owned();
    let sending = send(desk, receiver, ("test", "Test"), text, "notifications").await;
    Ok(Plain(sending).into_response())
}

/// Enables or disables a verified contact, or mutes notification types for it.
///
/// Disabling a contact requires a login or step-up within the last 5 minutes.
#[utoipa::path(
    patch,
    path = "/api/v1/account/contacts/{id}",
    tag = "notices",
    params(OfContact),
    request_body = ChangeContact,
    responses((status = 204, description = "Success")),
    security(("cookie" = []))
)]
pub(super) async fn change_contact(
    Named(id): Named<OfContact>,
    _: Asked,
    caller: Caller,
    body: Given<ChangeContact>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let contact = known(&caller, id, None).await?.value;
    let is_on = given.is_on.unwrap_or(contact.state() == view::ContactState::On);
    let muted_kinds = match given.muted_kinds {
        None => contact.muted_kinds,
        Some(kinds) => {
            let kinds = kinds.iter().map(|kind| known_kind(kind).map(i32::from));
            kinds.collect::<Result<_, _>>()?
        }
    };
    let change = command::ChangeContact { contact_id: id, is_on, muted_kinds };
    Ok(done(caller.change(Change::ChangeContact(change)).await?))
}

/// Removes a contact. Requires a login or step-up within the last 5 minutes.
#[utoipa::path(
    delete,
    path = "/api/v1/account/contacts/{id}",
    tag = "notices",
    params(OfContact),
    responses((status = 204, description = "Success")),
    security(("cookie" = []))
)]
pub(super) async fn remove_contact(
    Named(id): Named<OfContact>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    known(&caller, id, None).await?;
    Ok(done(caller.change(Change::RemoveContact(id)).await?))
}

/// Returns one of the caller's contacts. Requires a session.
async fn known(
    caller: &Caller,
    id: u64,
    min_index: Option<u64>,
) -> Result<At<view::Contact>, Problem> {
    caller.session_only()?;
    let user = caller.user;
    let found = caller.desk.reader.read(min_index, move |view| {
        let mut contacts = view.notice_settings(user)?.contacts.into_iter();
        Ok(contacts.find(|contact| contact.id == id))
    });
    found.await?.or_not_found(|| format!("the account has no contact {id}"))
}

fn is_confirmed(contact: &view::Contact) -> bool {
    contact.state() != view::ContactState::Unconfirmed
}

fn shown(desk: &Desk, user: u64, contacts: &[view::Contact]) -> Vec<Contact> {
    let show = |contact| Contact::new(contact, receivers::shown_contact(desk, user, contact));
    contacts.iter().filter_map(show).collect()
}

impl Contact {
    /// Returns `None` for a channel that this version does not support.
    pub(super) fn new(contact: &view::Contact, to: Option<String>) -> Option<Self> {
        Some(Self {
            id: contact.id,
            way: Way::of(contact.channel())?,
            to,
            state: match contact.state() {
                view::ContactState::Unconfirmed => ContactState::Unconfirmed,
                view::ContactState::On => ContactState::On,
                view::ContactState::Off => ContactState::Off,
                view::ContactState::Bounced => ContactState::Bounced,
            },
            muted_kinds: contact.muted_kinds().map(Into::into).collect(),
        })
    }
}
