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

use super::factors;
use super::keys::{self, OfCredential};
use super::proof::login_error;
use super::types::{NewPasskey, PasskeyAssertion, PasskeyChallenge, PasskeyOptions};
use crate::auth::{AccountRequest, Caller, UserService};
use crate::foundation::issuer::short_id;
use crate::foundation::{
    JsonBody, PathParams, Problem, QueryParams, naming, no_content, parse_body, problem,
};

const CHALLENGE: Purpose = Purpose("passkey challenge");
const CHALLENGE_LIFETIME_MS: u64 = 300_000;
const RANDOM_BYTES: usize = 16;
/// Session binding of a challenge that is created before login.
const NO_SESSION: &[u8] = &[];

pub(crate) async fn passkey_challenge(
    _: QueryParams,
    request: AccountRequest,
) -> Result<Json<PasskeyChallenge>, Problem> {
    Ok(Json(PasskeyChallenge {
        challenge: challenge(&request.service, NO_SESSION).await?,
        rp_id: request.site().id,
    }))
}

pub(crate) async fn passkey_options(
    _: QueryParams,
    caller: Caller,
) -> Result<Json<PasskeyOptions>, Problem> {
    caller.require_step_up()?;
    let challenge = challenge(&caller.service, &caller.hash).await?;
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

pub(crate) async fn add_passkey(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<NewPasskey>,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    let (site, input) = (caller.site(), parse_body(body)?);
    let label = naming::label(&input.label)?;
    let registered = passkey::register(
        &site,
        &decode_field("client_data_json", &input.client_data_json)?,
        &decode_field("attestation_object", &input.attestation_object)?,
    );
    let registered = registered.map_err(|error| Problem::field("passkey", error))?;
    verify_challenge(&caller.service, &registered.response.challenge, &caller.hash).await?;
    let change = |recovery_codes| {
        Change::AddPasskey(AddPasskey {
            credential_id: registered.id,
            public_key: registered.public_key,
            algorithm: registered.algorithm,
            sign_count: registered.response.sign_count,
            relying_party: site.id,
            label,
            recovery_codes,
        })
    };
    factors::add_factor(&caller, change).await
}

pub(crate) async fn remove_passkey(
    PathParams(id): PathParams<OfCredential>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    let mut known = caller.record.passkeys.iter();
    let known = known.find(|known| short_id(&known.credential_id) == id);
    let known = known.ok_or_else(|| keys::not_found("passkey", id))?;
    let change = Change::RemovePasskey(known.credential_id.clone());
    Ok(no_content(caller.change(change).await?))
}

/// Returns the ID of the account that an assertion claims.
pub(super) fn user_of(input: &PasskeyAssertion) -> Result<u64, Problem> {
    let handle = decode_field("user_handle", &input.user_handle)?.try_into();
    handle.map(u64::from_be_bytes).map_err(|_| unknown())
}

/// Verifies that one of this account's passkeys has signed a challenge issued by the pool.
pub(super) async fn check(
    request: &AccountRequest,
    user: &User,
    input: &PasskeyAssertion,
) -> Result<PasskeyUse, Problem> {
    let id = decode_field("id", &input.id)?;
    let is_for_user = user_of(input)? == user.id;
    let known = user.passkeys.iter().find(|known| known.credential_id == id);
    let known = known.filter(|_| is_for_user).ok_or_else(unknown)?;
    let assertion = Assertion {
        client_data_json: &decode_field("client_data_json", &input.client_data_json)?,
        authenticator_data: &decode_field("authenticator_data", &input.authenticator_data)?,
        signature: &decode_field("signature", &input.signature)?,
    };
    let verified = passkey::verify(&request.site(), &known.public_key, assertion);
    let verified =
        verified.map_err(|error| login_error(format!("the passkey was rejected: {error}")))?;
    Ok(PasskeyUse {
        credential_id: id,
        sign_count: verified.sign_count,
        is_user_verified: true,
        challenged_at_ms: verify_challenge(&request.service, &verified.challenge, NO_SESSION)
            .await?,
    })
}

pub(super) fn unknown() -> Problem {
    login_error("this passkey was removed or belongs to another account")
}

async fn challenge(service: &UserService, session: &[u8]) -> Result<String, Problem> {
    let time = service.now_ms().await?.to_be_bytes();
    let random = &service.issuer.random()[..RANDOM_BYTES];
    let hash = service.keys().hash(CHALLENGE, &[&time, random, session]);
    Ok(URL_SAFE_NO_PAD.encode([&time, random, &hash].concat()))
}

/// Verifies that a challenge was issued by the pool for this session and has not expired. Returns
/// its creation time.
async fn verify_challenge(
    service: &UserService,
    challenge: &[u8],
    session: &[u8],
) -> Result<u64, Problem> {
    let now_ms = service.now_ms().await?;
    let read = || {
        let (time, rest) = challenge.split_first_chunk::<8>()?;
        let (random, hash) = rest.split_at_checked(RANDOM_BYTES)?;
        let created_at_ms = u64::from_be_bytes(*time);
        let is_ours = service.keys().verify_hash(CHALLENGE, &[time, random, session], hash);
        (is_ours && now_ms.abs_diff(created_at_ms) < CHALLENGE_LIFETIME_MS).then_some(created_at_ms)
    };
    read().ok_or_else(|| {
        let detail =
            "the passkey challenge has expired (after 5 minutes) or was not issued by this pool; \
             try again";
        Problem::new(problem::CHALLENGE_REFUSED, detail)
    })
}

fn decode_field(field: &str, text: &str) -> Result<Vec<u8>, Problem> {
    let bytes = URL_SAFE_NO_PAD.decode(text.trim_end_matches('='));
    bytes.map_err(|_| Problem::field(field, "must be base64url"))
}
