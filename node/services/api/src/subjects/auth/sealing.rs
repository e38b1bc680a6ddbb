//! Checks that this node's key matches the pool's, and re-encrypts sealed values with it.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use raftpool_ledger::StateError;
use raftpool_ledger::command::Resealed;
use raftpool_ledger::notifications::all_contacts;
use raftpool_ledger::sales::Destination;
use raftpool_ledger::view::{LedgerView, User};
use raftpool_secrets::{Keyring, Purpose, key_id_of};

use super::{Accounts, ContactChannel, Recipient, fingerprints};
use crate::foundation::issuer::TokenIssuer;

/// Number of values to try to decrypt when checking a key.
const TRIALS: usize = 8;
/// Number of accounts per read.
const USERS_PER_READ: usize = 256;
/// How long a failed check is cached.
const RECHECK_AFTER: Duration = Duration::from_secs(10);

/// The latest result of [`is_key_correct`] for the sealing key, and its time.
#[derive(Default)]
pub(super) struct KeyCheck(Mutex<Option<(bool, Instant)>>);

/// A sealed value of an account. For a contact, it includes the transport.
struct SealedValue {
    purpose: Purpose,
    sealed: Vec<u8>,
    transport: Option<ContactChannel>,
}

/// Returns whether a key decrypts at least half of a sample of the values sealed under its ID in
/// the first `users_max` accounts, or `None` if there are no such values.
///
/// The ID alone is not enough, because a mistyped key has the same ID as the correct one.
pub fn is_key_correct(
    view: &LedgerView<'_>,
    keys: &Keyring,
    id: u32,
    users_max: usize,
) -> Result<Option<bool>, StateError> {
    let count = view.user_totals()?.sealing_keys.get(&id).copied();
    let wanted = count.map_or(0, |count| TRIALS.min(count as usize));
    let (mut tried, mut opened, mut read, mut after) = (0, 0, 0, None);
    while tried < wanted && read < users_max {
        let users = view.users("", after.as_deref(), USERS_PER_READ.min(users_max))?;
        let Some(last) = users.last() else { break };
        (after, read) = (Some(last.name.clone()), read + users.len());
        for user in &users {
            if tried >= wanted {
                break;
            }
            let values = values_of(view, user)?.into_iter();
            let mut values = values.filter(|value| value.purpose != Purpose::CLIENT);
            if let Some(value) = values.find(|value| key_id_of(&value.sealed) == Some(id)) {
                let plain = keys.open(value.purpose, &user.id.to_be_bytes(), &value.sealed);
                (tried, opened) = (tried + 1, opened + usize::from(plain.is_ok()));
            }
        }
    }
    Ok((tried > 0).then_some(2 * opened >= tried))
}

impl Accounts {
    /// Returns whether this node may seal values. No other node could decrypt values sealed with a
    /// mistyped key.
    pub(crate) fn may_seal(&self, view: &LedgerView<'_>) -> Result<bool, StateError> {
        let mut last = self.key_check.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((is_correct, at)) = *last
            && (is_correct || at.elapsed() < RECHECK_AFTER)
        {
            return Ok(is_correct);
        }
        let keys = &self.deps.keys;
        let is_correct = is_key_correct(view, keys, keys.sealing_id(), usize::MAX)?;
        *last = is_correct.map(|is_correct| (is_correct, Instant::now()));
        Ok(is_correct != Some(false))
    }

    /// Re-encrypts an account's values that were sealed with another key, skipping those that this
    /// node cannot decrypt.
    pub(crate) fn resealed(
        &self,
        view: &LedgerView<'_>,
        user: &User,
        issuer: &dyn TokenIssuer,
    ) -> Result<Vec<Resealed>, StateError> {
        let (keys, id) = (&self.deps.keys, user.id.to_be_bytes());
        let values = values_of(view, user)?.into_iter();
        let old = values.filter(|value| key_id_of(&value.sealed) != Some(keys.sealing_id()));
        let resealed = old.filter_map(|value| {
            let plain = keys.open(value.purpose, &id, &value.sealed).ok()?;
            let receiver =
                value.transport.map(|transport| Recipient::from_plaintext(transport, &plain));
            let fingerprint = receiver.and_then(|it| fingerprints(keys, &it).into_iter().next());
            Some(Resealed {
                user_id: user.id,
                after: keys.seal(value.purpose, &id, &plain, issuer.random()),
                before: value.sealed,
                fingerprint: fingerprint.map(Vec::from).unwrap_or_default(),
            })
        });
        Ok(resealed.collect())
    }

    /// Returns the ID of the current sealing key.
    pub(crate) fn sealing_id(&self) -> u32 {
        self.deps.keys.sealing_id()
    }
}

fn values_of(view: &LedgerView<'_>, user: &User) -> Result<Vec<SealedValue>, StateError> {
    let mut values = Vec::new();
    let mut add = |purpose, sealed: &[u8], transport| {
        let sealed = sealed.to_vec();
        values.extend((!sealed.is_empty()).then_some(SealedValue { purpose, sealed, transport }));
    };
    add(Purpose::PASSWORD, &user.sealed_password, None);
    add(Purpose::TOTP, &user.sealed_totp, None);
    if let Some(former) = &user.former_factors {
        add(Purpose::TOTP, &former.sealed_totp, None);
    }
    for credential in &user.credentials {
        add(Purpose::CLIENT, &credential.sealed_origin, None);
    }
    for destination in user.addresses.iter().flat_map(|it| &it.destination) {
        add(Purpose::DESTINATION, &destination.sealed, None);
    }
    for coin in view.coins()? {
        let sales = view.in_coin(coin.params.id, |view| view.open_sales())?;
        for sale in sales.iter().filter(|sale| sale.user_id == user.id) {
            add(Purpose::DESTINATION, &sale.sealed_destination, None);
        }
    }
    for contact in all_contacts(&view.notification_settings(user.id)?) {
        add(Purpose::CONTACT, &contact.sealed, ContactChannel::from_channel(contact.channel()));
    }
    Ok(values)
}

impl Accounts {
    /// Decrypts a user's destination, if this node has its key.
    pub(crate) fn open_destination(&self, user: u64, destination: &Destination) -> Option<String> {
        let (keys, user) = (&self.deps.keys, user.to_be_bytes());
        let plain = keys.open(Purpose::DESTINATION, &user, &destination.sealed);
        String::from_utf8(plain.ok()?).ok()
    }
}
