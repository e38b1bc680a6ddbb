//! Lists what securing or a removal changes, by comparing an account's parts before and after it.

use std::collections::BTreeSet;

use raftpool_proto::command::CredentialKind;
use raftpool_proto::ledger::{
    AccountPart as Kind, Consent, ContactState, PartOutcome, SecuringEffect, User,
};

use super::{factors_changed_at_ms, new_factors};
use crate::accounting::draft::Draft;
use crate::mining::referred;
use crate::payments::sales::provider_name;
use crate::recipients::policy::pending_until_ms;
use crate::recipients::user_records::{is_open, store};
use crate::storage::coin::CoinId;
use crate::storage::error::{CommandError, EntryContext};
use crate::storage::names::scheme_name;
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::state::StateError;
use crate::storage::version::Rule;

/// Runs `change` on a user in a draft that is then discarded.
pub(super) fn preview<T>(
    view: &LedgerView<'_>,
    user_id: u64,
    now_ms: u64,
    change: impl FnOnce(&mut Draft<'_>, &mut User) -> Result<T, CommandError>,
) -> ViewResult<Result<T, Rejection>> {
    let entry = EntryContext { index: view.index()?.saturating_add(1), term: 0 };
    let changed = Draft::new(view.state, entry, now_ms, "preview").and_then(|mut draft| {
        let mut user = store::find(&draft, user_id)?;
        change(&mut draft, &mut user)
    });
    match changed {
        Ok(result) => Ok(Ok(result)),
        Err(CommandError::Rejected(rejection)) => Ok(Err(rejection)),
        Err(CommandError::Fatal(error)) => Err(StateError::Read(error.into())),
    }
}

/// Runs `change` on a user, and returns how the result differs from the stored account, most urgent
/// first.
pub(super) fn observe(
    draft: &mut Draft<'_>,
    user: &mut User,
    change: impl FnOnce(&mut Draft<'_>, &mut User) -> Result<(), CommandError>,
) -> Result<Vec<SecuringEffect>, CommandError> {
    let stored = store::find(draft, user.id)?;
    let changed = stored.terms_changes.iter().map(|it| (it.coin, it.miner.as_str())).collect();
    let before = parts(draft, &stored, &changed)?;
    change(draft, user)?;
    let after = parts(draft, user, &changed)?;
    let mut effects = Vec::new();
    for part in before.iter().filter(|it| !it.is_in(&after)) {
        let mut effect = part.with(PartOutcome::Removed);
        let requirement = Part::new(Kind::TokenRequirement).of(effect.coin, &effect.miner);
        if effect.part() == Kind::MiningToken && requirement.is_in(&after) {
            effect.set_part(Kind::RequiredToken);
        }
        effects.push(effect);
    }
    for part in &after {
        if !part.is_in(&before) {
            effects.push(part.with(PartOutcome::Restored));
        } else if part.is_recent {
            effects.push(part.with(PartOutcome::Kept));
        }
    }
    if let Some(changed_at_ms) = factors_changed_at_ms(user, draft.time_ms) {
        effects.push(Part::new(Kind::FormerFactors).set_at(changed_at_ms).with(PartOutcome::Kept));
    }
    if !draft.has_rule(Rule::CurrentFactorReset)? {
        effects.iter_mut().for_each(|it| it.set_at_ms = 0);
    }
    effects.sort_by_key(|it| it.part);
    Ok(effects)
}

struct Part {
    description: SecuringEffect,
    /// Tells apart those with the same description. One common secret is enough for a match,
    /// because a reset can spend a recovery code.
    secrets: Vec<Vec<u8>>,
    is_recent: bool,
    set_at_ms: u64,
}

impl Part {
    fn new(kind: Kind) -> Self {
        Self::named(kind, "", &[])
    }

    fn named(kind: Kind, name: &str, secret: &[u8]) -> Self {
        let description =
            SecuringEffect { part: kind.into(), name: name.into(), ..SecuringEffect::default() };
        Self { description, secrets: vec![secret.to_vec()], is_recent: false, set_at_ms: 0 }
    }

    fn numbered(kind: Kind, number: u64) -> Self {
        let mut part = Self::new(kind);
        part.description.number = number;
        part
    }

    fn of(mut self, coin: u32, miner: &str) -> Self {
        (self.description.coin, self.description.miner) = (coin, miner.into());
        self
    }

    fn set_at(self, set_at_ms: u64) -> Self {
        Self { set_at_ms, ..self }
    }

    fn is_in(&self, parts: &[Self]) -> bool {
        parts.iter().any(|other| {
            other.description == self.description
                && other.secrets.iter().any(|it| self.secrets.contains(it))
        })
    }

    fn with(&self, outcome: PartOutcome) -> SecuringEffect {
        SecuringEffect {
            outcome: outcome.into(),
            set_at_ms: self.set_at_ms,
            ..self.description.clone()
        }
    }
}

/// `changed` has the coins and addresses whose settings the account has changed recently.
fn parts(draft: &Draft<'_>, user: &User, changed: &BTreeSet<(u32, &str)>) -> ViewResult<Vec<Part>> {
    let (view, now_ms) = (draft.view(), draft.time_ms);
    let mut parts = factors(user);
    for credential in user.credentials.iter().filter(|it| is_open(it, now_ms)) {
        let kind = match credential.kind() {
            CredentialKind::ApiToken => Kind::ApiToken,
            CredentialKind::ReadLink => Kind::Link,
            _ => continue,
        };
        parts.push(Part::named(kind, &credential.label, &credential.hash));
    }
    for contact in view.stored_notification_settings(user.id)?.contacts {
        if contact.state() != ContactState::Unconfirmed {
            let is_recent = pending_until_ms(contact.pending, now_ms).is_some();
            parts.push(Part { is_recent, ..Part::numbered(Kind::Channel, contact.id) });
        }
    }
    for address in &user.addresses {
        let mut add = |kind, name: &str| {
            parts.push(Part::named(kind, name, &[]).of(address.coin, &address.miner))
        };
        add(Kind::Tracking, "");
        if address.is_owned {
            add(Kind::Ownership, "");
        }
        if let Some(destination) = &address.destination {
            let provider = provider_name(destination.provider());
            add(Kind::Destination, provider);
            if matches!(destination.consent(), Consent::Inherited | Consent::Signed)
                && pending_until_ms(destination.pending, now_ms).is_none()
            {
                add(Kind::GatewayPayments, provider);
            }
        }
    }
    for coin in view.coins()?.into_iter().map(|it| it.params.id) {
        let stored = view.in_coin(coin, |view| view.referrer(user.id))?;
        let referrer = referred::as_of(stored.unwrap_or_default(), now_ms);
        for (kind, payee) in [(Kind::Payee, referrer.payee), (Kind::NextPayee, referrer.next_payee)]
        {
            parts.extend((!payee.is_empty()).then(|| Part::new(kind).of(coin.field(), &payee)));
        }
    }
    for &(coin, miner) in changed {
        let settings = view.in_coin(CoinId::new(coin), |view| address_settings(view, miner))?;
        parts.extend(settings.into_iter().map(|it| it.of(coin, miner)));
    }
    Ok(parts)
}

fn factors(user: &User) -> Vec<Part> {
    let added = new_factors::added(user).cloned().unwrap_or_default();
    let mut parts = Vec::new();
    if !user.sealed_totp.is_empty() {
        parts.push(Part {
            is_recent: added.totp.is_some(),
            ..Part::named(Kind::App, "", &user.sealed_totp).set_at(user.totp_set_at_ms)
        });
    }
    if !user.recovery_code_hashes.is_empty() {
        parts.push(Part {
            secrets: user.recovery_code_hashes.clone(),
            is_recent: added.recovery_codes.is_some(),
            ..Part::new(Kind::RecoveryCodes).set_at(user.recovery_codes_set_at_ms)
        });
    }
    parts.extend(user.passkeys.iter().map(|passkey| Part {
        is_recent: added.passkeys.iter().any(|it| it.credential_id == passkey.credential_id),
        ..Part::named(Kind::Passkey, &passkey.label, &passkey.public_key).set_at(passkey.made_at_ms)
    }));
    parts
}

fn address_settings(view: &LedgerView<'_>, miner: &str) -> ViewResult<Vec<Part>> {
    let (settings, policy) = (view.miner_settings(miner)?, view.token_policy(miner)?);
    let mut parts = vec![
        Part::numbered(Kind::MinimumPayout, settings.threshold_atomic),
        Part::named(Kind::Scheme, scheme_name(settings.scheme), &[]),
    ];
    parts.extend(policy.is_required.then(|| Part::new(Kind::TokenRequirement)));
    parts.extend(policy.tokens.iter().map(|token| {
        let name = if token.label.is_empty() { &token.ending } else { &token.label };
        Part::named(Kind::MiningToken, name, &token.hash)
    }));
    Ok(parts)
}
