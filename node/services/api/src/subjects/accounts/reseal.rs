//! Rotation of the accounts key, in batches. The CLI repeats the request until all accounts are
//! done.

use axum::Extension;
use axum::extract::State;
use raftpool_ledger::command::Reseal;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::compose;
use raftpool_ledger::users::RESEALED_MAX;

use crate::accounts::admin_types::{ResealRequest, ResealStep};
use crate::auth::{Accounts, key_missing};
use crate::foundation::admin::{Admin, AdminResult, Author, Peer};
use crate::foundation::{JsonBody, Problem, parse_body, problem, proposing};

/// Maximum number of accounts per batch.
const USERS_MAX: usize = 100;

/// Returns the accounts service, provided that this node has the correct sealing key.
pub(crate) async fn sealing_accounts(
    admin: &Admin,
    accounts: Option<Accounts>,
) -> AdminResult<Accounts> {
    let detail = "restart the node once its configuration has `accounts.key_file`";
    let accounts = accounts.ok_or_else(|| Problem::new(problem::ACCOUNTS_OFF, detail))?;
    let checked =
        admin.reader.read(None, move |view| Ok(accounts.may_seal(view)?.then_some(accounts)));
    checked.await?.value.ok_or_else(key_missing)
}

pub(crate) async fn step(
    admin: Admin,
    State(accounts): State<Option<Accounts>>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ResealRequest>,
) -> AdminResult<axum::Json<ResealStep>> {
    let ResealRequest { author, after } = parse_body(body)?;
    let author = Author::without_reason(author, peer)?;
    admin.catch_up().await?;
    let (accounts, issuer) = (sealing_accounts(&admin, accounts).await?, admin.issuer.clone());
    let key_id = accounts.sealing_id();
    let read = admin.reader.read(None, move |view| {
        let (mut values, mut next_after) = (Vec::new(), None);
        for user in view.users("", after.as_deref(), USERS_MAX)? {
            let user_values = accounts.resealed(view, &user, &*issuer)?;
            if values.len() + user_values.len() > RESEALED_MAX / 2 {
                break;
            }
            values.extend(user_values);
            next_after = Some(user.name);
        }
        Ok((values, next_after))
    });
    let (values, next_after) = read.await?.value;
    let resealed = values.len() as u64;
    if resealed > 0 {
        let command = compose(&author.name, admin.now_ms(), Body::Reseal(Reseal { values }));
        let index =
            proposing::propose(&*admin.cluster, command, proposing::Audience::Operator).await?;
        tracing::info!(author = author.name, key_id, resealed, index, "secrets re-encrypted");
    }
    let totals = admin.reader.read(None, |view| view.user_totals()).await?;
    let counts_by_key = totals.value.sealing_keys.into_iter();
    let left = counts_by_key.filter_map(|(id, count)| (id != key_id).then_some(count));
    Ok(axum::Json(ResealStep { key_id, resealed, left: left.sum(), next_after }))
}
