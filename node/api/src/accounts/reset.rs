//! Password reset, authorized by the wallet of an owned address or by a verified email address.
//!
//! Either proof replaces only the password, never the second factor, and neither logs the user in.

use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::UserRejection;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::reset_password::By;
use raftpool_ledger::command::{Channel, CountMessage, ResetPassword};
use raftpool_ledger::notices::all_contacts;
use raftpool_ledger::users::{accepts_reset, check_wallet, restore_factors};
use raftpool_ledger::view::{Contact, User};
use raftpool_secrets::Purpose;

use super::{Desk, Visit, addresses, bad_field, first_bytes, name_of, proof};
use crate::app::App;
use crate::dto::account::{AskResetMail, PasswordReset, WalletProof};
use crate::notices::{Letter, Receiver, Way};
use crate::owners::{self, Aim};
use crate::parameters::Asked;
use crate::private::{Given, done, of_body};
use crate::problem::{self, Problem};

const LINK: Purpose = Purpose("password reset");
const GOOD_FOR_MS: u64 = 1_800_000;

/// Contents of a reset link, authenticated by a keyed hash.
struct Link {
    user: u64,
    contact: u64,
    /// Incremented by the reset, so that the link works only once.
    secrets_version: u64,
    expires_at_ms: u64,
}

/// Sends a password reset link to the account's verified email addresses.
///
/// The response is sent before the username is looked up and is the same for every username.
#[utoipa::path(
    post,
    path = "/api/v1/account/reset-mail",
    tag = "accounts",
    request_body = AskResetMail,
    responses((status = 202, description = "An email is being sent if the account has a verified \
                                            email address"))
)]
pub(super) async fn ask_reset_mail(
    _: Asked,
    visit: Visit,
    body: Given<AskResetMail>,
) -> Result<StatusCode, Problem> {
    visit.attempt()?;
    let name = of_body(body)?.name;
    if !name.contains('@') {
        name_of(&name)?;
    }
    if !can_mail(&visit.desk) {
        let detail = "this pool does not send email; sign with the wallet of an address that the \
                      account owns, or contact the pool operator";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    visit.desk.confirm().await?;
    let place = Arc::clone(&visit.desk.mailings).try_acquire_owned();
    let place = place.map_err(|_| Problem::new(problem::BUSY, "try again in a moment"))?;
    tokio::spawn(async move {
        if let Err(problem) = mail_all(&visit, name).await {
            tracing::warn!(why = problem.detail(), "password reset email not sent");
        }
        drop(place);
    });
    Ok(StatusCode::ACCEPTED)
}

/// Resets a forgotten password and secures the account like `/api/v1/account/secure`.
///
/// The link or signed challenge remains valid after `second_factor_required` or a wrong code.
#[utoipa::path(
    post,
    path = "/api/v1/account/reset",
    tag = "accounts",
    request_body = PasswordReset,
    responses((status = 204, description = "The password was reset"))
)]
pub(super) async fn reset_password(
    State(app): State<App>,
    _: Asked,
    visit: Visit,
    body: Given<PasswordReset>,
) -> Result<Response, Problem> {
    visit.attempt()?;
    let mut given = of_body(body)?;
    visit.desk.confirm().await?;
    let index = match (given.token.take(), given.wallet.take()) {
        (Some(token), None) => by_mail(&visit, &token, given).await?,
        (None, Some(wallet)) => by_wallet(&app, &visit, &wallet, given).await?,
        _ => {
            return Err(bad_field("token", "specify exactly one of token and wallet"));
        }
    };
    tracing::info!(index, "password reset");
    Ok(done(index))
}

/// Returns whether this node can email reset links.
pub(super) fn can_mail(desk: &Desk) -> bool {
    let accounts = &desk.accounts;
    accounts.site_url().is_some() && accounts.courier().ways().contains(&Way::Mail)
}

async fn by_mail(visit: &Visit, token: &str, given: PasswordReset) -> Result<u64, Problem> {
    let desk = &visit.desk;
    let over = || {
        let detail = "the link has already been used, has expired (after 30 minutes) or is \
                      incomplete; request a new one";
        Problem::new(problem::CHALLENGE_REFUSED, detail)
    };
    let link = Link::read(desk, token).ok_or_else(over)?;
    let by = By::ContactId(link.contact);
    let user = desk.look(move |view, now_ms| {
        let user = view.user(link.user)?;
        Ok(user.filter(|user| {
            now_ms < link.expires_at_ms && accepts_reset(user, link.secrets_version)
        }))
    });
    let user = user.await?.ok_or_else(over)?;
    let reset = ResetPassword {
        secrets_version: link.secrets_version,
        ..prepare(visit, user, given).await?
    };
    propose(desk, reset, by).await
}

async fn by_wallet(
    app: &App,
    visit: &Visit,
    wallet: &WalletProof,
    given: PasswordReset,
) -> Result<u64, Problem> {
    let desk = &visit.desk;
    let name = name_of(&wallet.name)?;
    let miner = addresses::canonical(desk, &wallet.address)?;
    let aim = Aim::Reset(&name);
    let signed = owners::check_signed(app, &miner, aim, &wallet.text, &wallet.signature).await?;
    let is_of_wallet = |user: &User, now_ms| {
        !matches!(check_wallet(user, &miner, now_ms), Err(UserRejection::NotOwned(_)))
    };
    let (named, now_ms) = (desk.user_named(&name).await?, desk.now_ms().await?);
    let user = named.filter(|user| is_of_wallet(user, now_ms)).ok_or_else(|| {
        proof::wrong(
            "no account with this username owns this address; tracking an address is not \
                 enough",
        )
    })?;
    let reset = prepare(visit, user, given).await?;
    let reset = |proof| propose(desk, reset, By::Address(proof));
    owners::spend(app, &miner, signed, reset).await
}

/// Builds the reset command with the new password and the second factor's proof.
async fn prepare(
    visit: &Visit,
    user: User,
    given: PasswordReset,
) -> Result<ResetPassword, Problem> {
    let desk = &visit.desk;
    let (user_id, secrets_version) = (user.id, user.secrets_version);
    // Hash first and then reload the account, so that code guesses are serialized and each sees the
    // lockout caused by earlier ones.
    let sealed = desk.accounts.seal_password(&*desk.issuer, user_id, &user.name, &given.password);
    let sealed_password = sealed.await?;
    let present = desk.look(move |view, _| view.user(user_id)).await?;
    let mut user = present.unwrap_or(user);
    restore_factors(&mut user, desk.now_ms().await?);
    let proof = proof::second_factor(visit, &user, given.code, given.passkey, None).await?;
    Ok(ResetPassword { user_id, secrets_version, sealed_password, proof: Some(proof), by: None })
}

async fn propose(desk: &Desk, mut reset: ResetPassword, by: By) -> Result<u64, Problem> {
    reset.by = Some(by);
    desk.propose(Body::ResetPassword(reset)).await
}

async fn mail_all(visit: &Visit, name: String) -> Result<(), Problem> {
    let desk = &visit.desk;
    let Some(user) = desk.user_named(&name).await? else {
        return Ok(());
    };
    let user_id = user.id;
    let settings = desk.look(move |view, _| view.notice_settings(user_id));
    for contact in all_contacts(&settings.await?) {
        let count = Body::CountMessage(CountMessage {
            user_id,
            contact_id: contact.id,
            is_reset: true,
            network_hash: desk.network_hash(visit.ip),
            ..CountMessage::default()
        });
        let is_mailbox = contact.channel() == Channel::Email && contact.confirmed_at_ms > 0;
        // The ledger rejects this once the mailbox has reached its daily limit.
        if is_mailbox && desk.submit(count).await?.is_ok() {
            mail(desk, &user, contact).await?;
        }
    }
    Ok(())
}

async fn mail(desk: &Desk, user: &User, contact: &Contact) -> Result<(), Problem> {
    let link = Link {
        user: user.id,
        contact: contact.id,
        secrets_version: user.secrets_version,
        expires_at_ms: desk.now_ms().await? + GOOD_FOR_MS,
    };
    let site_url = desk.accounts.site_url();
    let pool_name = desk.branding_name().await;
    let letter = Letter {
        id: first_bytes(desk.issuer.random()),
        kind: "reset",
        title: "Reset your password".into(),
        text: format!(
            "We received a request to reset the password for your account {}. The link can be used \
             once and expires in 30 minutes. If you did not request this, ignore this email and \
             your password will not change.",
            user.name
        ),
        link: site_url.map(|url| format!("{url}/account/reset#{}", link.text(desk))),
        pool_name,
    };
    let plain = desk.open(Purpose::CONTACT, user.id, &contact.sealed)?;
    let receiver = Receiver::of_plain(Way::Mail, &plain);
    let sent = desk.accounts.courier().send(receiver, letter).await;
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
    fn text(&self, desk: &Desk) -> String {
        let numbers = [self.user, self.contact, self.secrets_version, self.expires_at_ms];
        let said = numbers.map(u64::to_be_bytes).concat();
        let hash = desk.keys().hash(LINK, &[&said]);
        URL_SAFE_NO_PAD.encode([&said[..], &hash].concat())
    }

    fn read(desk: &Desk, text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim()).ok()?;
        let (said, hash) = bytes.split_last_chunk::<32>()?;
        let numbers: [[u8; 8]; 4] = said.as_chunks::<8>().0.try_into().ok()?;
        let [user, contact, secrets_version, expires_at_ms] = numbers.map(u64::from_be_bytes);
        desk.keys().is_hash(LINK, &[said], hash).then_some(Self {
            user,
            contact,
            secrets_version,
            expires_at_ms,
        })
    }
}
