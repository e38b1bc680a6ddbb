//! Endpoints that change the password, the authenticator app and the recovery codes.

use axum::Json;
use axum::response::Response;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{EndFormerFactors, RecoveryCodes, SetTotp};
use raftpool_ledger::users::with_former_factors;
use raftpool_secrets::{Purpose, recovery, totp};

use super::proof;
use super::recovery_types::FormerFactor;
use super::types::{NewPassword, NewTotp, RecoveryCodesCreated, TotpOffer};
use crate::auth::Caller;
use crate::foundation::{JsonBody, Problem, QueryParams, created, no_content, parse_body, problem};

pub(crate) async fn change_password(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<NewPassword>,
) -> Result<Response, Problem> {
    let sealed = caller.seal_new_password(parse_body(body)?).await?;
    Ok(no_content(caller.change(Change::SetPassword(sealed)).await?))
}

impl Caller {
    pub(super) async fn seal_new_password(&self, new: NewPassword) -> Result<Vec<u8>, Problem> {
        self.require_step_up()?;
        self.count_attempt()?;
        let (accounts, issuer) = (&self.service.accounts, &*self.service.issuer);
        accounts.seal_password(issuer, self.user, &self.name, &new.password).await
    }
}

pub(crate) async fn offer_totp(_: QueryParams, caller: Caller) -> Result<Json<TotpOffer>, Problem> {
    caller.require_step_up()?;
    let pool_name = caller.pool_name().await;
    let secret = &caller.service.issuer.random()[..totp::SECRET_BYTES];
    Ok(Json(TotpOffer {
        secret: totp::encode_secret(secret),
        uri: totp::uri(secret, &pool_name, &caller.name),
    }))
}

pub(crate) async fn set_totp(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<NewTotp>,
) -> Result<Response, Problem> {
    let (service, input) = (&caller.service, parse_body(body)?);
    let secret = totp::decode_secret(&input.secret);
    let secret = secret.ok_or_else(|| {
        Problem::field("secret", "must be the secret that the pool generated, unchanged")
    })?;
    let step = totp::matching_step(&secret, &input.code, service.clock.now_ms());
    let why =
        "does not match the current authenticator code; check the secret and the device's clock";
    let step = step.ok_or_else(|| Problem::field("code", why))?;
    let change = |recovery_codes| {
        Change::SetTotp(SetTotp {
            sealed_secret: service.seal(Purpose::TOTP, caller.user, &secret),
            step,
            recovery_codes,
        })
    };
    add_factor(&caller, change).await
}

pub(crate) async fn remove_totp(_: QueryParams, caller: Caller) -> Result<Response, Problem> {
    Ok(no_content(caller.change(Change::RemoveTotp(true)).await?))
}

pub(crate) async fn renew_recovery_codes(
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    let (texts, codes) = generate_codes(&caller);
    let index = caller.change(Change::SetRecoveryCodes(codes)).await?;
    Ok(codes_response(index, texts))
}

pub(crate) async fn end_former_factors(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<FormerFactor>,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    caller.count_attempt()?;
    let Some(former) = with_former_factors(&caller.record, caller.now_ms) else {
        let detail = "the account has no 2FA method from before a change in the last 48 hours";
        return Err(Problem::new(problem::REFUSED, detail));
    };
    let proof = proof::former_factor(&caller, &former, parse_body(body)?).await?;
    let is_right = proof.is_some();
    // Right and wrong codes take the same path, so the ledger's lock hides which is which.
    let index = caller.change(Change::EndFormerFactors(EndFormerFactors { proof })).await?;
    is_right.then(|| no_content(index)).ok_or_else(|| proof::login_error(proof::WRONG_CODE))
}

/// Adds a second factor. If the account has no recovery codes, the same command also sets them.
pub(super) async fn add_factor(
    caller: &Caller,
    change: impl FnOnce(Option<RecoveryCodes>) -> Change,
) -> Result<Response, Problem> {
    let has_none = caller.record.recovery_code_hashes.is_empty();
    let (texts, codes) = has_none.then(|| generate_codes(caller)).unzip();
    let index = caller.change(change(codes)).await?;
    Ok(codes_response(index, texts.unwrap_or_default()))
}

fn generate_codes(caller: &Caller) -> (Vec<String>, RecoveryCodes) {
    let generate = |_| {
        let (text, hash) =
            recovery::generate(&caller.user.to_be_bytes(), caller.service.issuer.random());
        (text, hash.to_vec())
    };
    let (texts, hashes) = (0..recovery::CODES).map(generate).unzip();
    (texts, RecoveryCodes { hashes })
}

fn codes_response(index: u64, recovery_codes: Vec<String>) -> Response {
    let body = RecoveryCodesCreated { index, recovery_codes };
    created(index, &body)
}
