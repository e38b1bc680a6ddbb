//! Passkeys: challenges, registration, removal and assertion checks.
//!
//! A challenge consists of its creation time, random bytes, and a keyed hash of both. The ledger
//! stores the time of each passkey's last used challenge and accepts only later ones, so an
//! assertion cannot be replayed.

use axum::Json;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{AddPasskey, PasskeyUse};
use raftpool_ledger::view::User;
use raftpool_secrets::Purpose;
use raftpool_secrets::passkey::{self, Assertion};

use super::keys::{self, OfCredential};
use super::proof::wrong;
use super::{Caller, Desk, Visit, bad_field, factors, short_id};
use crate::dto::account::{
    NewPasskey, PasskeyAssertion, PasskeyChallenge, PasskeyOptions, RecoveryCodesMade,
};
use crate::naming;
use crate::parameters::Asked;
use crate::parameters::places::Named;
use crate::private::{Given, done, of_body};
use crate::problem::{self, Problem};

const CHALLENGE: Purpose = Purpose("passkey challenge");
const GOOD_FOR_MS: u64 = 300_000;
const RANDOM_BYTES: usize = 16;
/// Session binding of a challenge that is created before login.
const NO_SESSION: &[u8] = &[];

/// Creates a passkey challenge for login, step-up or password reset.
#[utoipa::path(
    post,
    path = "/api/v1/account/passkey-challenge",
    tag = "accounts",
    responses((status = 200, description = "A new challenge", body = PasskeyChallenge))
)]
pub(super) async fn passkey_challenge(
    _: Asked,
    visit: Visit,
) -> Result<Json<PasskeyChallenge>, Problem> {
    Ok(Json(PasskeyChallenge {
        challenge: challenge(&visit.desk, NO_SESSION).await?,
        rp_id: visit.site().id,
    }))
}

/// Returns the options that a browser needs to create a passkey.
#[utoipa::path(
    post,
    path = "/api/v1/account/passkey-options",
    tag = "accounts",
    responses((status = 200, description = "Options with a new challenge", body = PasskeyOptions)),
    security(("cookie" = []))
)]
pub(super) async fn passkey_options(
    _: Asked,
    caller: Caller,
) -> Result<Json<PasskeyOptions>, Problem> {
    caller.stepped_up()?;
    let challenge = challenge(&caller.desk, &caller.hash).await?;
    let rp_name = caller.pool_name().await;
    let known = caller.record.passkeys.iter();
    let known = known.map(|known| URL_SAFE_NO_PAD.encode(&known.credential_id));
    Ok(Json(PasskeyOptions {
        challenge,
        rp_id: caller.site().id,
        rp_name,
        user_handle: URL_SAFE_NO_PAD.encode(caller.user.to_be_bytes()),
        user_name: caller.name.clone(),
        algorithms: passkey::ALGORITHMS.to_vec(),
        exclude: known.collect(),
    }))
}

/// Adds a passkey.
///
/// The passkey is sufficient to log in, and the password alone no longer is.
#[utoipa::path(
    post,
    path = "/api/v1/account/passkeys",
    tag = "accounts",
    request_body = NewPasskey,
    responses((status = 201, description = "The passkey was added", body = RecoveryCodesMade)),
    security(("cookie" = []))
)]
pub(super) async fn add_passkey(
    _: Asked,
    caller: Caller,
    body: Given<NewPasskey>,
) -> Result<Response, Problem> {
    caller.stepped_up()?;
    let (site, given) = (caller.site(), of_body(body)?);
    let label = naming::label(&given.label)?;
    let made = passkey::register(
        &site,
        &bytes_of("client_data_json", &given.client_data_json)?,
        &bytes_of("attestation_object", &given.attestation_object)?,
    );
    let made = made.map_err(|error| bad_field("passkey", error))?;
    time_of(&caller.desk, &made.answered.challenge, &caller.hash).await?;
    let change = |recovery_codes| {
        Change::AddPasskey(AddPasskey {
            credential_id: made.id,
            public_key: made.public_key,
            algorithm: made.algorithm,
            sign_count: made.answered.sign_count,
            relying_party: site.id,
            label,
            recovery_codes,
        })
    };
    factors::add_factor(&caller, change).await
}

/// Removes a passkey.
#[utoipa::path(
    delete,
    path = "/api/v1/account/passkeys/{id}",
    tag = "accounts",
    params(OfCredential),
    responses((status = 204, description = "The passkey was removed")),
    security(("cookie" = []))
)]
pub(super) async fn remove_passkey(
    Named(id): Named<OfCredential>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.stepped_up()?;
    let mut known = caller.record.passkeys.iter();
    let known = known.find(|known| short_id(&known.credential_id) == id);
    let known = known.ok_or_else(|| keys::not_found("passkey", id))?;
    let change = Change::RemovePasskey(known.credential_id.clone());
    Ok(done(caller.change(change).await?))
}

/// Returns the ID of the account that an assertion claims.
pub(super) fn user_of(given: &PasskeyAssertion) -> Result<u64, Problem> {
    let handle = bytes_of("user_handle", &given.user_handle)?.try_into();
    handle.map(u64::from_be_bytes).map_err(|_| unknown())
}

/// Verifies that one of this account's passkeys has signed a challenge issued by the pool.
pub(super) async fn check(
    visit: &Visit,
    user: &User,
    given: &PasskeyAssertion,
) -> Result<PasskeyUse, Problem> {
    let id = bytes_of("id", &given.id)?;
    let is_for_user = user_of(given)? == user.id;
    let known = user.passkeys.iter().find(|known| known.credential_id == id);
    let known = known.filter(|_| is_for_user).ok_or_else(unknown)?;
    let assertion = Assertion {
        client_data_json: &bytes_of("client_data_json", &given.client_data_json)?,
        authenticator_data: &bytes_of("authenticator_data", &given.authenticator_data)?,
        signature: &bytes_of("signature", &given.signature)?,
    };
    let answered = passkey::verify(&visit.site(), &known.public_key, assertion);
    let answered = answered.map_err(|error| wrong(format!("the passkey was rejected: {error}")))?;
    Ok(PasskeyUse {
        credential_id: id,
        sign_count: answered.sign_count,
        is_user_verified: true,
        challenged_at_ms: time_of(&visit.desk, &answered.challenge, NO_SESSION).await?,
    })
}

pub(super) fn unknown() -> Problem {
    wrong("this passkey was removed or belongs to another account")
}

async fn challenge(desk: &Desk, session: &[u8]) -> Result<String, Problem> {
    let time = desk.now_ms().await?.to_be_bytes();
    let random = &desk.issuer.random()[..RANDOM_BYTES];
    let hash = desk.keys().hash(CHALLENGE, &[&time, random, session]);
    Ok(URL_SAFE_NO_PAD.encode([&time, random, &hash].concat()))
}

/// Verifies that a challenge was issued by the pool for this session and has not expired. Returns
/// its creation time.
async fn time_of(desk: &Desk, challenge: &[u8], session: &[u8]) -> Result<u64, Problem> {
    let now_ms = desk.now_ms().await?;
    let read = || {
        let (time, rest) = challenge.split_first_chunk::<8>()?;
        let (random, hash) = rest.split_at_checked(RANDOM_BYTES)?;
        let made_at_ms = u64::from_be_bytes(*time);
        let is_ours = desk.keys().is_hash(CHALLENGE, &[time, random, session], hash);
        (is_ours && now_ms.abs_diff(made_at_ms) < GOOD_FOR_MS).then_some(made_at_ms)
    };
    read().ok_or_else(|| {
        let detail =
            "the passkey challenge has expired (after 5 minutes) or was not issued by this pool; \
             try again";
        Problem::new(problem::CHALLENGE_REFUSED, detail)
    })
}

fn bytes_of(field: &str, text: &str) -> Result<Vec<u8>, Problem> {
    let bytes = URL_SAFE_NO_PAD.decode(text.trim_end_matches('='));
    bytes.map_err(|_| bad_field(field, "must be base64url"))
}
