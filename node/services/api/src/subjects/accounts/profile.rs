//! Endpoints that register, show, export and delete an account.

use axum::Json;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, RegisterUser, Registration, Role, UserState};
use raftpool_ledger::notifications::has_offline_alerts;
use raftpool_ledger::operators::role_name;
use raftpool_ledger::users::{addresses_in, by_user, is_open};
use raftpool_ledger::view::{Credential, LedgerView, User};
use raftpool_secrets::{Purpose, password};

use super::keys::format_id;
use super::link_types::LinkLimit;
use super::recovery_types::RecoveryKind;
use super::sessions::{NewSession, logged_out};
use super::types::{
    AccountAddress, AccountExport, AccountKey, AccountOverview, AccountPasskey, AccountSecurity,
    AccountService, AccountServiceState, AccountSession, ExportedCoin, LoggedIn, PendingKind,
    RegisterAccount,
};
use super::{addresses, canonical_name, incentives, reset, sales, securing};
use crate::auth::{Access, AccountRequest, Caller, ContactChannel, ListenerKind, Viewer};
use crate::events::account_topic;
use crate::foundation::dto::number::time_ms;
use crate::foundation::issuer::{random_id, short_id};
use crate::foundation::{JsonBody, Problem, QueryParams, created, parse_body, problem, uncached};
use crate::{groups, notifications};

pub(crate) async fn account_service(
    _: QueryParams,
    request: Result<AccountRequest, Problem>,
) -> Result<Json<AccountService>, Problem> {
    let state = match &request {
        Ok(_) => AccountServiceState::On,
        Err(why) if why.is(problem::ACCOUNTS_OFF) => AccountServiceState::Off,
        Err(why) if why.is(problem::TLS_REQUIRED) => AccountServiceState::TlsRequired,
        Err(why) => return Err(why.clone()),
    };
    let mut service = AccountService {
        state,
        is_registration_open: false,
        can_reset_by_mail: false,
        has_mail_alerts: false,
        has_telegram_alerts: false,
        password_chars_min: password::CHARS_MIN,
        is_logged_in: false,
        is_panel: false,
    };
    let Ok(request) = request else {
        return Ok(Json(service));
    };
    service.is_logged_in = Caller::find(&request).await?.is_some();
    service.is_panel = request.service.listener != ListenerKind::Public;
    if !service.is_panel {
        let settings = request
            .service
            .lookup(|view, _| view.in_coin(CoinId::DEFAULT, |view| view.settings()))
            .await?;
        service.is_registration_open =
            settings.is_some_and(|settings| settings.registration() != Registration::Closed);
        service.can_reset_by_mail = reset::can_mail(&request.service);
        let sender = request.service.accounts.sender();
        service.has_mail_alerts = sender.transports().contains(&ContactChannel::Mail);
        service.has_telegram_alerts = sender.telegram_bot().is_some();
    }
    Ok(Json(service))
}

pub(crate) async fn register_account(
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<RegisterAccount>,
) -> Result<Response, Problem> {
    request.count_attempt()?;
    let (service, input) = (&request.service, parse_body(body)?);
    let name = canonical_name(&input.name)?;
    service.linearize().await?;
    let miner = match input.address.filter(|typed| !typed.trim().is_empty()) {
        Some(typed) => Some(addresses::canonical(service, &typed)?),
        None => None,
    };
    let user_id = random_id(&*service.issuer);
    let session = NewSession::new(&request, user_id).await?;
    let mut command = RegisterUser {
        user_id,
        name: name.clone(),
        sealed_password: service.seal(Purpose::PASSWORD, user_id, &password::decoy()),
        network_hash: service.quota_hash(request.ip, user_id),
        // The browser sends the time zone automatically, so an unknown one is not an error.
        time_zone: input
            .time_zone
            .and_then(|name| notifications::canonical_zone(&name))
            .unwrap_or_default(),
        session: Some(session.credential.clone()),
    };
    // Avoid hashing the password if the command would be rejected anyway.
    if let Some(rejection) = service.expected_rejection(Body::RegisterUser(command.clone())).await?
    {
        return Err(service.to_problem(&rejection));
    }
    let sealed = service.accounts.seal_password(&*service.issuer, user_id, &name, &input.password);
    command.sealed_password = sealed.await?;
    let mut index = service.propose(Body::RegisterUser(command)).await?;
    tracing::info!(account = user_id, index, "account registered");
    let user = service.lookup(move |view, _| view.user(user_id)).await?;
    if user.is_some_and(|user| user.state() == UserState::Pending) {
        let waiting = LoggedIn { index, name, expires_at_ms: None };
        return Ok(created(index, &waiting));
    }
    if let Some(miner) = miner {
        // Registration succeeds even if this fails, for example because the address has no shares
        // yet.
        let following = by_user(&session.credential.hash, addresses::follow_change(miner));
        index = service.propose(following).await.unwrap_or(index);
    }
    Ok(session.login_response(&request, index, name))
}

pub(crate) async fn account(params: QueryParams, viewer: Viewer) -> Result<Response, Problem> {
    let read = viewer.read_own(params.min_index, overview);
    Ok(uncached(read.await?))
}

pub(crate) async fn account_security(
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let read = caller.read_own(params.min_index, security);
    Ok(uncached(read.await?))
}

pub(crate) async fn export_account(
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    let read = caller.read_own(params.min_index, |view, caller| {
        view.in_coin(CoinId::DEFAULT, |view| exported(view, caller))
    });
    let mut response = uncached(read.await?);
    let file = HeaderValue::from_static("attachment; filename=\"raftpool-account.json\"");
    response.headers_mut().insert(header::CONTENT_DISPOSITION, file);
    Ok(response)
}

pub(crate) async fn delete_account(_: QueryParams, caller: Caller) -> Result<Response, Problem> {
    let index = caller.change(Change::DeleteUser(true)).await?;
    tracing::info!(account = caller.user, index, "account deleted");
    Ok(logged_out(&caller, index))
}

/// `view` must be the default coin's view.
fn exported(view: &LedgerView<'_>, caller: &Caller) -> Result<AccountExport, StateError> {
    let mut security = security(view, caller)?;
    for method in &mut security.recovery_methods {
        let is_email = method.kind == RecoveryKind::Email;
        method.name.take_if(|_| is_email);
    }
    for change in &mut security.pending {
        let is_contact =
            matches!(change.kind, PendingKind::ContactAdded | PendingKind::ContactRemoved);
        change.about.take_if(|_| is_contact);
    }
    let mut other_coins = Vec::new();
    for coin in view.coins()? {
        let id = coin.params.id;
        if !id.is_default() {
            other_coins.push(ExportedCoin {
                name: coin.name,
                addresses: addresses_of(&caller.record, id),
                incentives: view.in_coin(id, |view| incentives::exported(view, caller))?,
                gateways: view.in_coin(id, |view| sales::exported(view, caller))?,
            });
        }
    }
    Ok(AccountExport {
        account: AccountOverview { event_topic: None, ..overview(view, caller)? },
        security,
        groups: groups::exported(view, &caller.record)?,
        notices: notifications::export(view, &caller.record)?,
        incentives: incentives::exported(view, caller)?,
        gateways: sales::exported(view, caller)?,
        other_coins,
    })
}

fn addresses_of(user: &User, coin: CoinId) -> Vec<AccountAddress> {
    let addresses = addresses_in(user, coin).map(|followed| AccountAddress {
        address: followed.miner.clone(),
        is_owned: followed.is_owned,
    });
    addresses.collect()
}

fn overview(view: &LedgerView<'_>, caller: &Caller) -> Result<AccountOverview, StateError> {
    let user = &caller.record;
    let limit = caller.credential.limit.as_ref().map(LinkLimit::from);
    // A group's link shows no address, because that would open the public page of all its workers.
    let shows_addresses = limit.as_ref().is_none_or(|limit| limit.group.is_none());
    let shows_role = user.role() != Role::None && caller.access == Access::Session;
    let mut coins = view.coins()?;
    coins.retain(|coin| shows_addresses && addresses_in(user, coin.params.id).next().is_some());
    Ok(AccountOverview {
        // Hide the name from links, because it is enough to keep the password locked with failed
        // logins.
        name: match caller.access {
            Access::Link => caller.credential.label.clone(),
            _ => user.name.clone(),
        },
        created_at_ms: match limit {
            Some(_) => caller.credential.made_at_ms,
            None => user.registered_at_ms,
        },
        role: shows_role.then(|| role_name(user.role()).to_owned()),
        access: caller.access,
        limit,
        addresses: if shows_addresses { addresses_of(user, view.coin_id()) } else { Vec::new() },
        coins: coins.into_iter().map(|coin| coin.name).collect(),
        event_topic: Some(account_topic(&caller.hash)),
    })
}

fn security(view: &LedgerView<'_>, caller: &Caller) -> Result<AccountSecurity, StateError> {
    let user = &caller.record;
    let open = |kind| {
        let all = user.credentials.iter();
        all.filter(move |known| known.kind() == kind && is_open(known, caller.now_ms))
    };
    let sessions = open(CredentialKind::Session).chain(open(CredentialKind::PanelSession));
    let passkeys = user.passkeys.iter().map(|passkey| AccountPasskey {
        id: format_id(short_id(&passkey.credential_id)),
        label: passkey.label.clone(),
        created_at_ms: passkey.made_at_ms,
    });
    Ok(AccountSecurity {
        has_totp: !user.sealed_totp.is_empty(),
        recovery_codes_left: user.recovery_code_hashes.len(),
        passkeys: passkeys.collect(),
        sessions: sessions.map(|known| session(caller, known)).collect(),
        tokens: open(CredentialKind::ApiToken).map(key).collect(),
        links: open(CredentialKind::ReadLink).map(key).collect(),
        pending: securing::pending(view, caller)?,
        recovery_methods: securing::recovery_methods(view, caller)?,
        are_alerts_off: !has_offline_alerts(&view.notification_settings(user.id)?),
    })
}

fn session(caller: &Caller, known: &Credential) -> AccountSession {
    let (keys, user) = (caller.service.keys(), caller.user.to_be_bytes());
    AccountSession {
        id: format_id(known.id),
        is_current: known.id == caller.credential.id,
        is_panel: known.kind() == CredentialKind::PanelSession,
        // A session can be listed and ended even if its key was removed from the key file.
        client: match keys.open(Purpose::CLIENT, &user, &known.sealed_origin) {
            Ok(ip) => format!("{}, {}", known.label, String::from_utf8_lossy(&ip)),
            Err(_) => known.label.clone(),
        },
        created_at_ms: known.made_at_ms,
        expires_at_ms: known.expires_at_ms,
    }
}

fn key(known: &Credential) -> AccountKey {
    AccountKey {
        id: format_id(known.id),
        label: known.label.clone(),
        is_read_only: known.is_read_only,
        limit: known.limit.as_ref().map(LinkLimit::from),
        created_at_ms: known.made_at_ms,
        expires_at_ms: time_ms(known.expires_at_ms),
    }
}
