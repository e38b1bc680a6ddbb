//! Securing an account, and the changes that this would revert.

use axum::response::Response;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{Channel, SecureAndRemove};
use raftpool_ledger::notifications::all_contacts;
use raftpool_ledger::users::{
    PartOutcome, RecentFactors, SecuredAccount, SecuringEffect, pending_until_ms,
    with_former_factors,
};
use raftpool_ledger::view::{ContactState, LedgerView, NotificationSettings};
use raftpool_ledger::{Rule, StateError};

use super::recovery_types::{
    AccountPart, AccountPartKind, RecoveryKind, RecoveryMethod, SecureAccount, SecuringEffects,
    SecuringPreview,
};
use super::sessions::logged_out;
use super::types::{NewPassword, PendingChange, PendingKind};
use crate::auth::{Caller, UserService};
use crate::foundation::dto::number::time_ms;
use crate::foundation::{JsonBody, Problem, QueryParams, parse_body, uncached};
use crate::notifications::display_contact;

pub(crate) async fn secure_account(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<SecureAccount>,
) -> Result<Response, Problem> {
    let SecureAccount { password, remove } = parse_body(body)?;
    let sealed_password = caller.seal_new_password(NewPassword { password }).await?;
    let change = if remove.is_empty() {
        Change::SecureAccount(sealed_password)
    } else {
        Change::SecureAndRemove(SecureAndRemove {
            sealed_password,
            ..removals(&caller, &remove).await?
        })
    };
    let index = caller.change(change).await?;
    tracing::info!(account = caller.user, index, "account secured");
    Ok(logged_out(&caller, index))
}

pub(crate) async fn preview_securing(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<SecuringPreview>,
) -> Result<Response, Problem> {
    // A later step-up could prove another factor, and so change the result.
    caller.require_step_up()?;
    let command = removals(&caller, &parse_body(body)?.remove).await?;
    let factors = RecentFactors::KeepHeldBy(caller.credential.id);
    preview(&caller.service, caller.user, command, factors, None).await
}

/// Responds with the effects of securing, or of a password reset.
pub(super) async fn preview(
    service: &UserService,
    user_id: u64,
    command: SecureAndRemove,
    factors: RecentFactors,
    receipt: Option<String>,
) -> Result<Response, Problem> {
    let (now_ms, shared) = (service.now_ms().await?, service.clone());
    let read = service.reader.read(None, move |view| {
        match view.preview_securing(user_id, &command, factors, now_ms)? {
            Ok(secured) => describe(view, &shared, user_id, secured).map(Ok),
            Err(rejection) => Ok(Err(rejection)),
        }
    });
    let read = read.await?;
    match &read.value {
        Ok(_) => Ok(uncached(read.map(|it| SecuringEffects { receipt, ..it.unwrap_or_default() }))),
        Err(rejection) => Err(service.to_problem(rejection)),
    }
}

fn describe(
    view: &LedgerView<'_>,
    service: &UserService,
    user_id: u64,
    secured: SecuredAccount,
) -> Result<SecuringEffects, StateError> {
    let settings = view.notification_settings(user_id)?;
    let mut lists = SecuringEffects {
        is_second_factor_off: !secured.has_second_factor,
        are_alerts_off: !secured.has_offline_alerts,
        ..SecuringEffects::default()
    };
    for effect in secured.effects {
        let list = match effect.outcome() {
            PartOutcome::Removed => &mut lists.removed,
            PartOutcome::Restored => &mut lists.restored,
            PartOutcome::Kept => &mut lists.kept,
        };
        list.push(describe_part(view, service, user_id, &settings, effect)?);
    }
    Ok(lists)
}

pub(super) fn describe_part(
    view: &LedgerView<'_>,
    service: &UserService,
    user_id: u64,
    settings: &NotificationSettings,
    effect: SecuringEffect,
) -> Result<AccountPart, StateError> {
    let kind = effect.part().into();
    let name = match kind {
        AccountPartKind::MinimumPayout => {
            let currency = view.in_coin(CoinId::new(effect.coin), |view| view.currency())?;
            Some(currency.amount(effect.number).to_string())
        }
        AccountPartKind::Channel => all_contacts(settings)
            .find(|it| it.id == effect.number)
            .and_then(|it| display_contact(service, user_id, it)),
        _ => Some(effect.name).filter(|it| !it.is_empty()),
    };
    Ok(AccountPart {
        kind,
        name,
        address: Some(effect.miner).filter(|it| !it.is_empty()),
        set_at_ms: time_ms(effect.set_at_ms),
    })
}

/// Builds the command that removes the recovery methods with these IDs. The password is left empty.
async fn removals(caller: &Caller, ids: &[String]) -> Result<SecureAndRemove, Problem> {
    let methods = caller.read_own(None, recovery_methods).await?.value;
    if !ids.iter().all(|id| methods.iter().any(|it| it.id == *id)) {
        let problem = "invalid ID: expected one of recovery_methods in /api/v1/account/security";
        return Err(Problem::field("remove", problem));
    }
    let mut command = SecureAndRemove::default();
    for method in methods.into_iter().filter(|it| ids.contains(&it.id)) {
        match method.kind {
            RecoveryKind::Wallet => command.addresses.push(method.id),
            RecoveryKind::Email => command.contact_ids.extend(method.id.parse::<u64>().ok()),
        }
    }
    Ok(command)
}

/// Returns the methods that can reset the password and that securing the account would keep.
pub(super) fn recovery_methods(
    view: &LedgerView<'_>,
    caller: &Caller,
) -> Result<Vec<RecoveryMethod>, StateError> {
    let user = &caller.record;
    let is_in_effect = |pending| pending_until_ms(pending, caller.now_ms).is_none();
    let wallets = user.addresses.iter();
    let wallets = wallets.filter(|it| it.is_owned && is_in_effect(it.pending));
    let wallets = wallets.map(|address| RecoveryMethod {
        kind: RecoveryKind::Wallet,
        id: address.miner.clone(),
        name: Some(address.miner.clone()),
    });
    let contacts = view.notification_settings(user.id)?.contacts;
    let emails = contacts.iter().filter(|it| {
        let is_verified = it.state() != ContactState::Unconfirmed;
        it.channel() == Channel::Email && is_verified && is_in_effect(it.pending)
    });
    let emails = emails.map(|contact| RecoveryMethod {
        kind: RecoveryKind::Email,
        id: contact.id.to_string(),
        name: display_contact(&caller.service, user.id, contact),
    });
    Ok(wallets.chain(emails).collect())
}

/// Returns the changes that have not taken full effect yet, soonest first.
pub(super) fn pending(
    view: &LedgerView<'_>,
    caller: &Caller,
) -> Result<Vec<PendingChange>, StateError> {
    let (user, now_ms) = (&caller.record, caller.now_ms);
    let can_end_factors =
        view.has_rule(Rule::EndedFormerFactors)? && with_former_factors(user, now_ms).is_some();
    let mut all = Vec::new();
    let mut add = |kind, about, effective_at_ms| {
        if now_ms < effective_at_ms {
            let can_complete = kind == PendingKind::FactorsChanged && can_end_factors;
            all.push(PendingChange { kind, about, effective_at_ms, can_complete });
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
        add(PendingKind::WalletRemoved, Some(former.miner.clone()), former.until_ms);
    }
    if let Some(former) = &user.former_factors {
        add(PendingKind::FactorsChanged, None, former.until_ms);
    }
    for coin in view.coins()? {
        let Some(referrer) = view.in_coin(coin.params.id, |view| view.referrer(user.id))? else {
            continue;
        };
        add(PendingKind::PayeeChanged, Some(referrer.next_payee), referrer.next_payee_from_ms);
        add(PendingKind::PayeeChanged, Some(referrer.payee), referrer.provisional_until_ms);
    }
    let settings = view.notification_settings(user.id)?;
    let shown = |contact| display_contact(&caller.service, user.id, contact);
    for contact in settings.contacts.iter().filter(|it| it.state() != ContactState::Unconfirmed) {
        add(PendingKind::ContactAdded, shown(contact), until_ms(contact.pending));
    }
    for contact in &settings.former_contacts {
        add(PendingKind::ContactRemoved, shown(contact), contact.kept_until_ms);
    }
    all.sort_by_key(|change| change.effective_at_ms);
    Ok(all)
}
