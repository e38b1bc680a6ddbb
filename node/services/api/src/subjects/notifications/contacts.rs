//! Contact endpoints. They require a session, so that tokens and links cannot reveal contact
//! addresses.

use axum::response::{IntoResponse, Response};
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{self, CountMessage};
use raftpool_ledger::notifications::CONTACTS_MAX;
use raftpool_ledger::view;

use super::confirmation;
use super::recipients::{self, decrypt_recipient};
use super::rules::parse_kind;
use super::sending::send;
use super::types::{
    AddContact, ChangeContact, ConfirmContact, Contact, ContactAdded, ContactState, Contacts,
};
use crate::auth::{Caller, ContactChannel, UserService};
use crate::foundation::json::SanitizedJson;
use crate::foundation::{
    At, JsonBody, PathParams, Problem, QueryParams, created, no_content, parse_body, problem,
    uncached,
};
use crate::groups::params::{OfContact, new_id};

pub(crate) async fn contacts(query: QueryParams, caller: Caller) -> Result<Response, Problem> {
    caller.require_session()?;
    let (service, user) = (&caller.service, caller.user);
    let found = service.reader.read(query.min_index, move |view| view.notification_settings(user));
    Ok(uncached(found.await?.map(|settings| Contacts {
        items: to_responses(service, user, &settings.contacts),
        contacts_max: CONTACTS_MAX as u64,
        ways: service.accounts.sender().transports(),
        telegram_bot: service.accounts.sender().telegram_bot(),
    })))
}

pub(crate) async fn add_contact(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<AddContact>,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let recipient = recipients::parse_recipient(&caller.service, parse_body(body)?)?;
    let id = new_id(&*caller.service.issuer);
    let secret =
        recipient.secret.clone().filter(|_| recipient.transport == ContactChannel::Webhook);
    let (index, sending) = confirmation::send_code(&caller, id, recipient).await?;
    let added = ContactAdded { index, id, secret, sending };
    Ok(created(index, &added))
}

pub(crate) async fn send_contact_code(
    PathParams(id): PathParams<OfContact>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let contact = find_contact(&caller, id, None).await?.value;
    if is_confirmed(&contact) {
        return Err(Problem::new(problem::REFUSED, "the contact is already verified"));
    }
    let recipient = decrypt_recipient(&caller.service, caller.user, &contact)?;
    if recipient.to.is_empty() {
        let detail = "the contact has no chat yet; open its Telegram link or create a new one";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    let (_, sending) = confirmation::send_code(&caller, id, recipient).await?;
    Ok(SanitizedJson(sending).into_response())
}

pub(crate) async fn confirm_contact(
    PathParams(id): PathParams<OfContact>,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ConfirmContact>,
) -> Result<Response, Problem> {
    let code = parse_body(body)?.code;
    let mut contact = find_contact(&caller, id, None).await?;
    if !is_confirmed(&contact.value) {
        let index = confirmation::try_code(&caller, &contact.value, &code).await?;
        contact = find_contact(&caller, id, Some(index)).await?;
    }
    if is_confirmed(&contact.value) {
        Ok(no_content(contact.index))
    } else {
        Err(confirmation::wrong_code(&contact.value))
    }
}

pub(crate) async fn test_contact(
    PathParams(id): PathParams<OfContact>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let service = &caller.service;
    let contact = find_contact(&caller, id, None).await?.value;
    if contact.state() != view::ContactState::On {
        let detail = "a test can be sent only to a verified, enabled contact";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    let recipient = decrypt_recipient(service, caller.user, &contact)?;
    let count = CountMessage {
        user_id: caller.user,
        contact_id: id,
        is_reset: false,
        network_hash: service.quota_hash(caller.ip, caller.user),
        sms_per_day_max: service.accounts.sender().sms_daily_max(),
    };
    service.propose(Body::CountMessage(count)).await?;
    let text = "This is a test. Notifications for your account will be delivered here.".to_owned();
    let sending = send(&caller, recipient, ("test", "Test"), text, "notifications").await;
    Ok(SanitizedJson(sending).into_response())
}

pub(crate) async fn change_contact(
    PathParams(id): PathParams<OfContact>,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ChangeContact>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let contact = find_contact(&caller, id, None).await?.value;
    let is_on = request.is_on.unwrap_or(contact.state() == view::ContactState::On);
    let muted_kinds = match request.muted_kinds {
        None => contact.muted_kinds,
        Some(kinds) => {
            let kinds = kinds.iter().map(|kind| parse_kind(kind).map(i32::from));
            kinds.collect::<Result<_, _>>()?
        }
    };
    let change = command::ChangeContact { contact_id: id, is_on, muted_kinds };
    Ok(no_content(caller.change(Change::ChangeContact(change)).await?))
}

pub(crate) async fn remove_contact(
    PathParams(id): PathParams<OfContact>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    find_contact(&caller, id, None).await?;
    Ok(no_content(caller.change(Change::RemoveContact(id)).await?))
}

/// Returns one of the caller's contacts. Requires a session.
async fn find_contact(
    caller: &Caller,
    id: u64,
    min_index: Option<u64>,
) -> Result<At<view::Contact>, Problem> {
    caller.require_session()?;
    let user = caller.user;
    let found = caller.service.reader.read(min_index, move |view| {
        let mut contacts = view.notification_settings(user)?.contacts.into_iter();
        Ok(contacts.find(|contact| contact.id == id))
    });
    found.await?.or_not_found(|| format!("the account has no contact {id}"))
}

fn is_confirmed(contact: &view::Contact) -> bool {
    contact.state() != view::ContactState::Unconfirmed
}

fn to_responses(service: &UserService, user: u64, contacts: &[view::Contact]) -> Vec<Contact> {
    let show = |contact| Contact::new(contact, recipients::display_contact(service, user, contact));
    contacts.iter().filter_map(show).collect()
}

impl Contact {
    /// Returns `None` for a channel that this version does not support.
    pub(super) fn new(contact: &view::Contact, to: Option<String>) -> Option<Self> {
        Some(Self {
            id: contact.id,
            way: ContactChannel::from_channel(contact.channel())?,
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
