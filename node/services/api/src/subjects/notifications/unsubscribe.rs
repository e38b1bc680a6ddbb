//! One-click unsubscribe links in emails (RFC 8058).
//!
//! The mail provider posts to the link without a cookie. Scanners follow links, so a GET only
//! redirects to a confirmation page.

use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::response::{Redirect, Response};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::command::Unsubscribe;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::ContactState;
use raftpool_secrets::{Keyring, Purpose};

use crate::auth::UserService;
use crate::foundation::{
    PathParams, Problem, QueryParams, no_content, path_params, pattern_schema, problem,
};

const UNSUBSCRIBE: Purpose = Purpose("unsubscribe");

/// The account ID and contact ID, followed by an equally long prefix of their keyed hash.
type Token = [u8; 2 * IDS_BYTES];
const IDS_BYTES: usize = 16;

path_params! {
    /// The token of a link.
    OfLink: String as Token = token {
        /// The token from the unsubscribe link in an email.
        token: pattern_schema("^[0-9A-Za-z_-]{42}[AEIMQUYcgkosw048]$", None),
    }
}

/// Returns the unsubscribe link for a contact. It can only disable that contact, and stays valid
/// while its key is in the key file.
pub fn unsubscribe_url(keys: &Keyring, site_url: &str, user: u64, contact: u64) -> String {
    let ids = [user.to_be_bytes(), contact.to_be_bytes()].concat();
    let hash = keys.hash(UNSUBSCRIBE, &[&ids]);
    let token = URL_SAFE_NO_PAD.encode([&ids[..], &hash[..IDS_BYTES]].concat());
    format!("{}/api/v1/account/unsubscribe/{token}", site_url.trim_end_matches('/'))
}

pub(crate) async fn unsubscribe_page(
    PathParams(token): PathParams<OfLink>,
    _: QueryParams,
    service: UserService,
) -> Result<Redirect, Problem> {
    verify_token(service.keys(), &token)?;
    let token = URL_SAFE_NO_PAD.encode(token);
    Ok(Redirect::to(&format!("/account/unsubscribe#{token}")))
}

pub(crate) async fn unsubscribe(
    PathParams(token): PathParams<OfLink>,
    _: QueryParams,
    service: UserService,
    _: IgnoredBody,
) -> Result<Response, Problem> {
    let (user_id, contact_id) = verify_token(service.keys(), &token)?;
    service.linearize().await?;
    let is_on = service.reader.read(None, move |view| {
        let mut contacts = view.notification_settings(user_id)?.contacts.into_iter();
        Ok(contacts.any(|contact| contact.id == contact_id && contact.state() == ContactState::On))
    });
    let is_on = is_on.await?;
    if !is_on.value {
        return Ok(no_content(is_on.index));
    }
    let unsubscribe = Unsubscribe { user_id, contact_id };
    Ok(no_content(service.propose(Body::Unsubscribe(unsubscribe)).await?))
}

/// A request body that is read and discarded, so that the sender receives the response.
type IgnoredBody = Result<Bytes, BytesRejection>;

fn token(text: String) -> Result<Token, Problem> {
    let bytes = URL_SAFE_NO_PAD.decode(text).unwrap_or_default();
    let detail = "the link is incomplete; copy the entire link from the email";
    bytes.try_into().map_err(|_| Problem::new(problem::BAD_PATH, detail))
}

fn verify_token(keys: &Keyring, token: &Token) -> Result<(u64, u64), Problem> {
    let (ids, hash) = token.split_at(IDS_BYTES);
    if !keys.verify_hash(UNSUBSCRIBE, &[ids], hash) {
        let detail = "this pool does not recognize the link; log in and disable the channel in \
                      your notification settings";
        return Err(Problem::new(problem::NOT_FOUND, detail));
    }
    let id = |from: usize| u64::from_be_bytes(std::array::from_fn(|offset| ids[from + offset]));
    Ok((id(0), id(8)))
}
