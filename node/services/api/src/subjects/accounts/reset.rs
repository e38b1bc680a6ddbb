//! Password reset, authorized by the wallet of an owned address or by a verified email address.
//!
//! Either proof replaces only the password, and neither logs the user in. The second factors stay,
//! unless the user asks to revert their recent changes.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::UserRejection;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::reset_password::By;
use raftpool_ledger::command::{Channel, CountMessage, ResetPassword, SecureAndRemove};
use raftpool_ledger::notifications::all_contacts;
use raftpool_ledger::users::{
    RecentFactors, accepts_reset, check_wallet, factors_changed_at_ms, restore_factors,
};
use raftpool_ledger::view::{Contact, User};
use raftpool_secrets::{Purpose, password};

use super::receipt::Receipts;
use super::recovery_types::ResetProof;
use super::types::{PasswordReset, ResetMailRequest, WalletProof};
use super::{addresses, canonical_name, proof, securing};
use crate::auth::{AccountRequest, ContactChannel, DirectMessage, Recipient, UserService};
use crate::foundation::issuer::first_bytes;
use crate::foundation::problem::AcceptedFactors;
use crate::foundation::{JsonBody, Problem, QueryParams, no_content, parse_body, problem};
use crate::owners::{ChallengePurpose, Owners, VerifiedChallenge};

const LINK: Purpose = Purpose("password reset");
const LINK_LIFETIME_MS: u64 = 1_800_000;

/// Contents of a reset link, authenticated by a keyed hash.
struct Link {
    user: u64,
    contact: u64,
    /// Incremented by the reset, so that the link works only once.
    secrets_version: u64,
    expires_at_ms: u64,
}

/// The recovery method that a client has proved.
enum Method {
    Mail(Link),
    Wallet(String, VerifiedChallenge),
}

pub(crate) async fn ask_reset_mail(
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<ResetMailRequest>,
) -> Result<StatusCode, Problem> {
    request.count_attempt()?;
    let name = parse_body(body)?.name;
    if !name.contains('@') {
        canonical_name(&name)?;
    }
    if !can_mail(&request.service) {
        let detail = "this pool does not send email; sign with the wallet of an address that the \
                      account owns, or contact the pool operator";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    request.service.linearize().await?;
    let permit = Arc::clone(&request.service.mailings).try_acquire_owned();
    let permit = permit.map_err(|_| Problem::new(problem::BUSY, "try again in a moment"))?;
    tokio::spawn(async move {
        if let Err(problem) = mail_all(&request, name).await {
            tracing::warn!(why = problem.detail(), "password reset email not sent");
        }
        drop(permit);
    });
    Ok(StatusCode::ACCEPTED)
}

pub(crate) async fn reset_password(
    owners: Owners,
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<PasswordReset>,
) -> Result<Response, Problem> {
    request.count_attempt()?;
    let PasswordReset { password, token, wallet, code, passkey, receipt, reverts_factors } =
        parse_body(body)?;
    let input = ResetProof { token, wallet, code, passkey, reverts_factors };
    let service = &request.service;
    let (user, method) = identify(&owners, &request, &input).await?;
    // Hash first and then reload the account, so that code guesses are serialized and each sees the
    // lockout caused by earlier ones.
    let sealed =
        service.accounts.seal_password(&*service.issuer, user.id, &user.name, &password).await?;
    let (command, ..) = prepare(&request, user, &method, input, receipt, sealed).await?;
    let index = match &method {
        Method::Mail(link) => service.propose(command(By::ContactId(link.contact))).await?,
        Method::Wallet(miner, signed) => {
            let reset = |proof| service.propose(command(By::Address(proof)));
            owners.consume_challenge(miner, *signed, reset).await?
        }
    };
    tracing::info!(index, "password reset");
    Ok(no_content(index))
}

/// Requires everything that the reset does, because the result names private addresses and
/// channels, but consumes none of it.
pub(crate) async fn preview_reset(
    owners: Owners,
    _: QueryParams,
    request: AccountRequest,
    body: JsonBody<ResetProof>,
) -> Result<Response, Problem> {
    request.count_attempt()?;
    let (input, service) = (parse_body(body)?, &request.service);
    let (user, method) = identify(&owners, &request, &input).await?;
    if input.code.is_some() {
        // Guesses must queue behind a hash, as they do in a reset.
        service
            .accounts
            .hashing
            .run(|hasher| hasher.matches("preview", &password::decoy()))
            .await?;
    }
    let (user_id, sealed) = (user.id, user.sealed_password.clone());
    let (command, factors, receipt) = prepare(&request, user, &method, input, None, sealed).await?;
    let rejection = match &method {
        Method::Mail(link) => {
            service.expected_rejection(command(By::ContactId(link.contact))).await?
        }
        Method::Wallet(miner, signed) => {
            owners.try_challenge(miner, *signed, |proof| command(By::Address(proof))).await?
        }
    };
    match rejection {
        Some(rejection) => Err(service.to_problem(&rejection)),
        None => {
            securing::preview(service, user_id, SecureAndRemove::default(), factors, receipt).await
        }
    }
}

/// Returns whether this node can email reset links.
pub(super) fn can_mail(service: &UserService) -> bool {
    let accounts = &service.accounts;
    accounts.site_url().is_some() && accounts.sender().transports().contains(&ContactChannel::Mail)
}

async fn identify(
    owners: &Owners,
    request: &AccountRequest,
    input: &ResetProof,
) -> Result<(User, Method), Problem> {
    let service = &request.service;
    service.linearize().await?;
    match (&input.token, &input.wallet) {
        (Some(token), None) => by_mail(service, token).await,
        (None, Some(wallet)) => by_wallet(owners, request, wallet).await,
        _ => Err(Problem::field("token", "specify exactly one of token and wallet")),
    }
}

async fn by_mail(service: &UserService, token: &str) -> Result<(User, Method), Problem> {
    let expired = || {
        let detail = "the link has already been used, has expired (after 30 minutes) or is \
                      incomplete; request a new one";
        Problem::new(problem::CHALLENGE_REFUSED, detail)
    };
    let link = Link::read(service, token).ok_or_else(expired)?;
    let user = service.lookup(move |view, now_ms| {
        let user = view.user(link.user)?;
        Ok(user.filter(|user| {
            now_ms < link.expires_at_ms && accepts_reset(user, link.secrets_version)
        }))
    });
    Ok((user.await?.ok_or_else(expired)?, Method::Mail(link)))
}

async fn by_wallet(
    owners: &Owners,
    request: &AccountRequest,
    wallet: &WalletProof,
) -> Result<(User, Method), Problem> {
    let AccountRequest { service, transport, .. } = request;
    let name = canonical_name(&wallet.name)?;
    let miner = addresses::canonical(service, &wallet.address)?;
    let purpose = ChallengePurpose::Reset(&name);
    let signed =
        owners.check_signed(&miner, purpose, *transport, &wallet.text, &wallet.signature).await?;
    let is_of_wallet = |user: &User, now_ms| {
        !matches!(check_wallet(user, &miner, now_ms), Err(UserRejection::NotOwned(_)))
    };
    let (named, now_ms) = (service.find_user(&name).await?, service.now_ms().await?);
    let user = named.filter(|user| is_of_wallet(user, now_ms)).ok_or_else(|| {
        proof::login_error(
            "no account with this username owns this address; tracking an address is not \
                 enough",
        )
    })?;
    Ok((user, Method::Wallet(miner, signed)))
}

/// Checks the second factor or its receipt. Returns a function that builds the reset command, what
/// that does to recent changes of the factors, and a receipt.
async fn prepare(
    request: &AccountRequest,
    user: User,
    method: &Method,
    input: ResetProof,
    receipt: Option<String>,
    sealed_password: Vec<u8>,
) -> Result<(impl FnOnce(By) -> Body + use<>, RecentFactors, Option<String>), Problem> {
    let (service, user_id) = (&request.service, user.id);
    let secrets_version = match method {
        Method::Mail(link) => link.secrets_version,
        Method::Wallet(..) => user.secrets_version,
    };
    let wants_revert = input.reverts_factors;
    let read = service.lookup(move |view, now_ms| {
        let factors = RecentFactors::of_reset(view, wants_revert)?;
        Ok((view.user(user_id)?, factors, now_ms))
    });
    let (present, factors, now_ms) = read.await?;
    let mut user = present.unwrap_or(user);
    let changed_at_ms = factors_changed_at_ms(&user, now_ms);
    if factors == RecentFactors::Revert {
        restore_factors(&mut user, now_ms);
    }
    let accepted = AcceptedFactors {
        has_totp: !user.sealed_totp.is_empty(),
        has_passkey: !user.passkeys.is_empty(),
        has_recovery_code: !user.recovery_code_hashes.is_empty(),
        are_previous: factors == RecentFactors::Revert && changed_at_ms.is_some(),
        changed_at_ms,
    };
    let method_text = input.token.or(input.wallet.map(|it| it.text)).unwrap_or_default();
    let receipts = Receipts::new(&method_text, &user);
    let proof = match receipt.and_then(|it| receipts.redeem(service.keys(), &it)) {
        Some(proof) => Ok(proof),
        None => proof::second_factor(request, &user, input.code, input.passkey, None).await,
    };
    let proof = match proof {
        Err(problem) if problem.is(problem::SECOND_FACTOR_REQUIRED) => {
            return Err(problem.with_factors(accepted));
        }
        proof => proof?,
    };
    let receipt = receipts.issue(service.keys(), &proof);
    let command = move |by| {
        Body::ResetPassword(ResetPassword {
            user_id,
            secrets_version,
            sealed_password,
            proof: Some(proof),
            by: Some(by),
            reverts_factors: wants_revert,
        })
    };
    Ok((command, factors, receipt))
}

async fn mail_all(request: &AccountRequest, name: String) -> Result<(), Problem> {
    let service = &request.service;
    let Some(user) = service.find_user(&name).await? else {
        return Ok(());
    };
    let user_id = user.id;
    let settings = service.lookup(move |view, _| view.notification_settings(user_id));
    for contact in all_contacts(&settings.await?) {
        let count = Body::CountMessage(CountMessage {
            user_id,
            contact_id: contact.id,
            is_reset: true,
            network_hash: service.quota_hash(request.ip, user_id),
            ..CountMessage::default()
        });
        let is_mailbox = contact.channel() == Channel::Email && contact.confirmed_at_ms > 0;
        // The ledger rejects this once the mailbox has reached its daily limit.
        if is_mailbox && service.propose_or_reject(count).await?.is_none() {
            mail(service, &user, contact).await?;
        }
    }
    Ok(())
}

async fn mail(service: &UserService, user: &User, contact: &Contact) -> Result<(), Problem> {
    let link = Link {
        user: user.id,
        contact: contact.id,
        secrets_version: user.secrets_version,
        expires_at_ms: service.now_ms().await? + LINK_LIFETIME_MS,
    };
    let site_url = service.accounts.site_url();
    let pool_name = service.branding_name().await;
    let letter = DirectMessage {
        id: first_bytes(service.issuer.random()),
        kind: "reset",
        title: "Reset your password".into(),
        text: format!(
            "We received a request to reset the password for your account {}. The link can be used \
             once and expires in 30 minutes. If you did not request this, ignore this email and \
             your password will not change.",
            user.name
        ),
        link: site_url.map(|url| format!("{url}/account/reset#{}", link.text(service))),
        pool_name,
    };
    let plain = service.open(Purpose::CONTACT, user.id, &contact.sealed)?;
    let receiver = Recipient::from_plaintext(ContactChannel::Mail, &plain);
    let sent = service.accounts.sender().send(receiver, letter).await;
    // Omit the server's error message, which often contains the email address.
    if sent.is_err() {
        tracing::warn!(
            account = user.id,
            "cannot send a password reset email; check the channel with raftpool notification test"
        );
    }
    Ok(())
}

impl Link {
    fn text(&self, service: &UserService) -> String {
        let numbers = [self.user, self.contact, self.secrets_version, self.expires_at_ms];
        let payload = numbers.map(u64::to_be_bytes).concat();
        let hash = service.keys().hash(LINK, &[&payload]);
        URL_SAFE_NO_PAD.encode([&payload[..], &hash].concat())
    }

    fn read(service: &UserService, text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim()).ok()?;
        let (payload, hash) = bytes.split_last_chunk::<32>()?;
        let numbers: [[u8; 8]; 4] = payload.as_chunks::<8>().0.try_into().ok()?;
        let [user, contact, secrets_version, expires_at_ms] = numbers.map(u64::from_be_bytes);
        service.keys().verify_hash(LINK, &[payload], hash).then_some(Self {
            user,
            contact,
            secrets_version,
            expires_at_ms,
        })
    }
}
