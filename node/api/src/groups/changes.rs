//! Handlers that modify groups and workers. They require a session or an API token of the account.

use axum::response::Response;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::change_workers::Place;
use raftpool_ledger::command::{self, Group, Prefix, WorkerId};
use raftpool_ledger::groups::WORKERS_PER_CHANGE_MAX;
use raftpool_ledger::text::{WORKER_CHARS_MAX, is_of_worker};
use raftpool_ledger::users::LABEL_BYTES_MAX;
use raftpool_ledger::view::User;

use super::given::{OfGroup, address, new_id, wrong};
use super::reads::unknown_group;
use crate::accounts::Caller;
use crate::dto::group::{
    ChangeGroup, ChangeWorkers, ClearWorkers, GroupMade, GroupPrefix, MakeGroup,
};
use crate::naming;
use crate::parameters::Asked;
use crate::parameters::places::Named;
use crate::private::{Given, created, done, of_body};
use crate::problem::Problem;
use crate::typed::{shorten, trimmed};

/// Creates a group.
#[utoipa::path(
    post,
    path = "/api/v1/account/groups",
    tag = "groups",
    request_body = MakeGroup,
    responses((status = 201, description = "The group was created", body = GroupMade)),
    security(("account" = []))
)]
pub(super) async fn make_group(
    _: Asked,
    caller: Caller,
    body: Given<MakeGroup>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let id = new_id(&*caller.desk.issuer);
    let group = Group {
        id,
        name: group_name(&given.name)?,
        prefixes: prefixes(&caller.record, given.prefixes)?,
    };
    let index = caller.change(Change::MakeGroup(group)).await?;
    Ok(created(index, &GroupMade { index, id }))
}

/// Renames a group or changes its prefixes.
#[utoipa::path(
    patch,
    path = "/api/v1/account/groups/{id}",
    tag = "groups",
    params(OfGroup),
    request_body = ChangeGroup,
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn change_group(
    Named(id): Named<OfGroup>,
    _: Asked,
    caller: Caller,
    body: Given<ChangeGroup>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let mut group = known_group(&caller, id).await?;
    if let Some(name) = given.name {
        group.name = group_name(&name)?;
    }
    if let Some(given) = given.prefixes {
        group.prefixes = prefixes(&caller.record, given)?;
    }
    Ok(done(caller.change(Change::ChangeGroup(group)).await?))
}

/// Deletes a group. Its workers keep mining and retain their history and private names.
#[utoipa::path(
    delete,
    path = "/api/v1/account/groups/{id}",
    tag = "groups",
    params(OfGroup),
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn delete_group(
    Named(id): Named<OfGroup>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    known_group(&caller, id).await?;
    Ok(done(caller.change(Change::DeleteGroup(id)).await?))
}

/// Assigns workers to a group, sets their private names, or hides or unhides them.
#[utoipa::path(
    patch,
    path = "/api/v1/account/workers",
    tag = "groups",
    request_body = ChangeWorkers,
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn change_workers(
    _: Asked,
    caller: Caller,
    body: Given<ChangeWorkers>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let count = given.workers.len();
    if !(1..=WORKERS_PER_CHANGE_MAX).contains(&count) {
        return Err(wrong(
            "workers",
            format!("must list 1 to {WORKERS_PER_CHANGE_MAX} workers, got {count}"),
        ));
    }
    let place = match (given.group, given.by_prefix == Some(true)) {
        (Some(_), true) => return Err(wrong("by_prefix", "cannot be combined with group")),
        (Some(group), false) => Some(Place::GroupId(group)),
        (None, is_by_prefix) => is_by_prefix.then_some(Place::ByPrefix(true)),
    };
    let name = given.private_name.map(|name| label("private_name", &name));
    if place.is_none() && name.is_none() && given.is_cleared.is_none() {
        let why = "specify at least one of group, by_prefix, private_name and is_cleared";
        return Err(wrong("workers", why));
    }
    let mut workers = Vec::with_capacity(count);
    for named in given.workers {
        workers.push(WorkerId {
            miner: address(&caller.record, Some(&named.address))?,
            worker: trimmed(&named.worker).to_owned(),
        });
    }
    let change = command::ChangeWorkers {
        workers,
        place,
        name: name.transpose()?,
        is_cleared: given.is_cleared,
    };
    Ok(done(caller.change(Change::ChangeWorkers(change)).await?))
}

/// Hides all workers that have been offline since a given time. A hidden worker reappears with its
/// next share.
#[utoipa::path(
    put,
    path = "/api/v1/account/workers/cleared",
    tag = "groups",
    request_body = ClearWorkers,
    responses((status = 204, description = "Success")),
    security(("account" = []))
)]
pub(super) async fn clear_workers(
    _: Asked,
    caller: Caller,
    body: Given<ClearWorkers>,
) -> Result<Response, Problem> {
    let given = of_body(body)?;
    let clear = command::ClearWorkers {
        miner: address(&caller.record, given.address.as_deref())?,
        silent_since_ms: given.silent_since_ms.min(caller.desk.clock.now_ms()),
    };
    Ok(done(caller.change(Change::ClearWorkers(clear)).await?))
}

async fn known_group(caller: &Caller, id: u64) -> Result<Group, Problem> {
    let user = caller.user;
    let found = caller
        .desk
        .reader
        .read(None, move |view| Ok(view.groups(user)?.into_iter().find(|group| group.id == id)));
    Ok(found.await?.or_not_found(|| unknown_group(id))?.value)
}

fn label(field: &str, typed: &str) -> Result<String, Problem> {
    let label = naming::label(typed).map_err(|_| wrong(field, "must be a single line of text"))?;
    match label.len() {
        ..=LABEL_BYTES_MAX => Ok(label),
        bytes => {
            Err(wrong(field, format!("is {bytes} bytes long; the maximum is {LABEL_BYTES_MAX}")))
        }
    }
}

fn group_name(typed: &str) -> Result<String, Problem> {
    let name = Some(label("name", typed)?).filter(|name| !name.is_empty());
    name.ok_or_else(|| wrong("name", "a group name is required"))
}

/// Validates name prefixes. A trailing `*` is stripped, because users write `rack1-*` for `rack1-`.
/// A prefix that cannot match any worker name is rejected, since it would silently have no effect.
fn prefixes(user: &User, given: Vec<GroupPrefix>) -> Result<Vec<Prefix>, Problem> {
    let prefix = |given: GroupPrefix| {
        let text = trimmed(&given.text).trim_end_matches('*');
        if text.len() > WORKER_CHARS_MAX || !text.chars().all(is_of_worker) {
            let why = format!(
                "\"{}\" cannot match any worker: worker names consist of up to {WORKER_CHARS_MAX} \
                 letters, digits and the characters -_.:@",
                shorten(text)
            );
            return Err(wrong("prefixes", why));
        }
        Ok(Prefix { miner: address(user, given.address.as_deref())?, text: text.to_owned() })
    };
    given.into_iter().map(prefix).collect()
}
