//! Verifies authentication factors for a login, step-up or password reset.
//!
//! A failed guess is committed before the response is sent, so that all nodes share one count. An
//! unknown name, a wrong password and a locked password cost the same hash, take the same time and
//! produce the same error.

use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{GuessSource, Proof, RecordFailedLogin};
use raftpool_ledger::users::{code_locked_until_ms, has_second_factor, password_locked_until_ms};
use raftpool_ledger::view::User;
use raftpool_ledger::{Rejection, Rule, UserRejection};
use raftpool_secrets::{Purpose, password, recovery, totp};

use super::passkeys;
use super::recovery_types::FormerFactor;
use super::types::{Factors, PasskeyAssertion};
use crate::auth::hashing::Hashing;
use crate::auth::{AccountRequest, UserService};
use crate::foundation::{Problem, problem};

/// Minimum time from hashing a wrong password to responding. It hides the commit that happens only
/// if the account exists.
const FAILURE_DELAY: Duration = Duration::from_millis(400);

pub(super) const WRONG_CODE: &str = "wrong code; check the clock of the device that generates it";

/// Verifies factors against an account. `user` is `None` if the name has no account.
pub(super) async fn check(
    request: &AccountRequest,
    lane: &Hashing,
    user: Option<User>,
    factors: Factors,
    source_id: u64,
) -> Result<(User, Proof), Problem> {
    let source = Some(request.service.source(source_id));
    let has_password = factors.passkey.is_none();
    let user = match (has_password, factors.password) {
        (false, _) => user.ok_or_else(passkeys::unknown)?,
        (true, Some(typed)) => check_password(request, lane, user, typed, source).await?,
        (true, None) => {
            return Err(Problem::field("password", "required unless a passkey is used"));
        }
    };
    let proof = second_factor(request, &user, factors.code, factors.passkey, source).await?;
    Ok((user, Proof { has_password, ..proof }))
}

/// Verifies a passkey or code. Fails if the account requires one and none is given.
pub(super) async fn second_factor(
    request: &AccountRequest,
    user: &User,
    code: Option<String>,
    passkey: Option<PasskeyAssertion>,
    source: Option<GuessSource>,
) -> Result<Proof, Problem> {
    let mut proof = Proof { secrets_version: user.secrets_version, source, ..Proof::default() };
    if let Some(assertion) = passkey {
        proof.passkey = Some(passkeys::check(request, user, &assertion).await?);
    } else if has_second_factor(user) {
        let code = code.filter(|code| !code.trim().is_empty());
        let code = code.ok_or_else(|| second_factor_required(user))?;
        match recovery::hash_input(&user.id.to_be_bytes(), &code).map(Vec::from) {
            Some(hash) if user.recovery_code_hashes.contains(&hash) => {
                proof.recovery_code_hash = hash
            }
            None if !user.sealed_totp.is_empty() => {
                proof.totp_step = check_totp(request, user, &code, source).await?
            }
            _ => return Err(login_error("the recovery code is wrong or has already been used")),
        }
    }
    Ok(proof)
}

/// Verifies a factor of `former`, the account as it was before its recent changes. Returns `None`
/// for a wrong code from the app, which the caller must have the ledger count.
pub(super) async fn former_factor(
    request: &AccountRequest,
    former: &User,
    FormerFactor { code, passkey }: FormerFactor,
) -> Result<Option<Proof>, Problem> {
    let is_from_app = |typed: &&str| {
        passkey.is_none()
            && !former.sealed_totp.is_empty()
            && !typed.trim().is_empty()
            && recovery::hash_input(&former.id.to_be_bytes(), typed).is_none()
    };
    let Some(typed) = code.as_deref().filter(is_from_app) else {
        return second_factor(request, former, code, passkey, None).await.map(Some);
    };
    let step = unused_step(&request.service, former, typed)?;
    Ok(step.map(|totp_step| Proof { totp_step, ..Proof::default() }))
}

pub(super) fn login_error(detail: impl Into<String>) -> Problem {
    Problem::new(problem::LOGIN_WRONG, detail)
}

/// Verifies a password and returns the account as read after hashing.
async fn check_password(
    request: &AccountRequest,
    lane: &Hashing,
    user: Option<User>,
    typed: String,
    source: Option<GuessSource>,
) -> Result<User, Problem> {
    let service = &request.service;
    let stored = match &user {
        Some(user) => service.open(Purpose::PASSWORD, user.id, &user.sealed_password)?,
        None => password::decoy(),
    };
    let is_right = lane.run(move |hasher| hasher.matches(&typed, &stored));
    let is_right = is_right.await?;
    let delay = tokio::time::sleep(FAILURE_DELAY);
    match user {
        Some(checked) if is_right => {
            // Guesses that were queued earlier may have locked the password in the meantime.
            let present = service.lookup(move |view, now_ms| {
                Ok(view.user(checked.id)?.filter(|user| {
                    user.sealed_password == checked.sealed_password
                        && password_locked_until_ms(user, source, now_ms).is_none()
                }))
            });
            if let Some(user) = present.await? {
                return Ok(user);
            }
        }
        Some(user) => {
            let failure = RecordFailedLogin { source, user_id: user.id, ..Default::default() };
            record_failure(service, failure).await?;
        }
        None => {}
    }
    delay.await;
    Err(login_error(
        "wrong username or password; after many failed attempts, even the correct password is \
         blocked for up to 15 minutes",
    ))
}

/// Verifies a TOTP code and returns its time step.
async fn check_totp(
    request: &AccountRequest,
    user: &User,
    typed: &str,
    source: Option<GuessSource>,
) -> Result<u64, Problem> {
    let service = &request.service;
    let (user_id, app) = (user.id, user.sealed_totp.clone());
    let read = service.lookup(move |view, now_ms| {
        let is_replaced = view.user(user_id)?.is_some_and(|stored| stored.sealed_totp != app);
        Ok((is_replaced && view.has_rule(Rule::EndedFormerFactors)?, now_ms))
    });
    let (is_former_app, now_ms) = read.await?;
    let failure = RecordFailedLogin { source, user_id, is_code: true, is_former_app };
    if let Some(until_ms) = code_locked_until_ms(user, source, now_ms) {
        return Err(service.to_problem(&Rejection::User(UserRejection::Locked { until_ms })));
    }
    match unused_step(service, user, typed)? {
        Some(step) => Ok(step),
        None => Err(match record_failure(service, failure).await? {
            Some(rejection) => service.to_problem(&rejection),
            None => login_error(WRONG_CODE),
        }),
    }
}

/// Returns the time step of a TOTP code, or `None` if the code is wrong.
fn unused_step(service: &UserService, user: &User, typed: &str) -> Result<Option<u64>, Problem> {
    let secret = service.open(Purpose::TOTP, user.id, &user.sealed_totp)?;
    // Use the node's clock, because one fast clock may have moved the ledger's time ahead of every
    // phone.
    match totp::matching_step(&secret, typed, service.clock.now_ms()) {
        Some(step) if step <= user.totp_step => {
            Err(login_error("this code has already been used; wait for the next one"))
        }
        step => Ok(step),
    }
}

/// Records a failed guess in a separate task, so that it counts even if the client disconnects.
async fn record_failure(
    service: &UserService,
    failure: RecordFailedLogin,
) -> Result<Option<Rejection>, Problem> {
    let body = Body::RecordFailedLogin(failure);
    let service = service.clone();
    let noted = tokio::spawn(async move { service.propose_or_reject(body).await }).await;
    let stopping = |_| Problem::new(problem::BUSY, "this node is shutting down; try another node");
    noted.map_err(stopping)?
}

fn second_factor_required(user: &User) -> Problem {
    let detail = match (user.sealed_totp.is_empty(), user.passkeys.is_empty()) {
        (true, _) => "use a passkey or enter a recovery code",
        (false, true) => "enter the code from your authenticator app, or a recovery code",
        (false, false) => {
            "use a passkey, or enter the code from your authenticator app or a recovery code"
        }
    };
    Problem::new(problem::SECOND_FACTOR_REQUIRED, detail)
}
