//! The admin panel's search, which finds miners and accounts from whatever a support ticket has: a
//! part of an address, a link, a transaction ID, a worker's name, an IP address, a username or an
//! email address.
//!
//! One request covers one coin. Addresses and worker names have no index, so a request scans a
//! limited number of them, and returns a cursor if more remain.

pub(crate) mod listing;
mod miners;
pub(crate) mod term;
pub mod types;

use std::sync::Arc;

use axum::Extension;
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User};

use crate::accounts::admin_types::UserRow;
use crate::auth::Caller;
use crate::bans::types::Blockers;
use crate::foundation::admin::{Admin, AdminResult, Peer};
use crate::foundation::node::control::{Lookup, LookupSubject};
use crate::foundation::{At, QueryParams, query_params};
use term::Term;
use types::SearchResults;

/// Maximum number of accounts in a response.
const ACCOUNTS_MAX: usize = 20;

query_params! {
    /// A page of a search.
    SearchPage {
        /// The text to find, in any letter case.
        search: Option<String>,
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<String>,
    }
}

pub(crate) async fn search(
    admin: Admin,
    Extension(peer): Extension<Peer>,
    Extension(caller): Extension<Arc<Caller>>,
    params: QueryParams<SearchPage>,
) -> AdminResult<At<SearchResults>> {
    let SearchPage { search, after } = params.params;
    let term = Term::parse(&*admin.issuer, search.as_deref().unwrap_or_default());
    let is_first = after.is_none();
    let is_email = term.is_email();
    // A Viewer's request is never compared with the mailboxes, so it cannot confirm a guess.
    let is_email_withheld = is_email && !peer.may_see_contacts();
    let mailboxes = if is_email && !is_email_withheld {
        caller.service.mailbox_fingerprints(&term.text)
    } else {
        Vec::new()
    };
    let subject = term.lookup_subject().filter(|_| is_first);
    let mut lookup = match subject.clone() {
        Some(subject) => admin.control.look_up(subject).await,
        None => Lookup::default(),
    };
    let (node_id, now_ms) = (admin.cluster.leadership().node_id, admin.now_ms());
    let read = admin.reader.read(params.min_index, move |view| {
        let mut results = miners::find(view, &term, &lookup, after)?;
        results.is_email_withheld = is_email_withheld;
        results.is_invalid_address = term.is_invalid_address;
        results.unavailable_node_ids.clone_from(&lookup.unavailable_node_ids);
        // Accounts belong to no coin, so only the default coin's search has them.
        if is_first && view.coin_id().is_default() {
            results.accounts = accounts(view, &term.text, &mailboxes)?;
        }
        if let Some(subject) = &subject {
            let is_text = !matches!(subject, LookupSubject::Network(_));
            if is_text {
                // The other rejections have a miner, whose page shows them.
                lookup.rejections.retain(|rejection| term.matches_invalid_login(rejection));
                lookup = Lookup { rejections: lookup.rejections, ..Lookup::default() };
            }
            if !is_text || !lookup.rejections.is_empty() {
                results.blockers = Some(Blockers::read(view, subject, lookup, node_id, now_ms)?);
            }
        }
        Ok(results)
    });
    read.await
}

fn accounts(
    view: &LedgerView<'_>,
    name_prefix: &str,
    mailboxes: &[[u8; 32]],
) -> Result<Vec<UserRow>, StateError> {
    let mut users: Vec<User> = match name_prefix {
        "" => Vec::new(),
        prefix => view.users(prefix, None, ACCOUNTS_MAX)?,
    };
    for fingerprint in mailboxes {
        users.extend(view.users_by_mailbox(fingerprint, ACCOUNTS_MAX)?);
    }
    users.sort_by(|one, other| one.name.cmp(&other.name));
    users.dedup_by_key(|user| user.id);
    Ok(users.iter().take(ACCOUNTS_MAX).map(UserRow::from).collect())
}
