//! Handlers that modify groups and workers. They require a session or an API token of the account.

use axum::response::Response;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::change_workers::Place;
use raftpool_ledger::command::{self, Group, Prefix, WorkerId};
use raftpool_ledger::groups::WORKERS_PER_CHANGE_MAX;
use raftpool_ledger::text::{WORKER_CHARS_MAX, is_worker_char};
use raftpool_ledger::users::LABEL_BYTES_MAX;
use raftpool_ledger::view::User;

use super::params::{OfGroup, address, new_id};
use super::reads::unknown_group;
use super::types::{
    ChangeGroup, ChangeWorkers, ClearWorkers, CreateGroup, GroupCreated, GroupPrefix,
};
use crate::auth::Caller;
use crate::foundation::input::{shorten, trimmed};
use crate::foundation::{
    JsonBody, PathParams, Problem, QueryParams, created, naming, no_content, parse_body,
};

pub(crate) async fn make_group(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<CreateGroup>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let id = new_id(&*caller.service.issuer);
    let group = Group {
        id,
        name: group_name(&request.name)?,
        prefixes: prefixes(&caller.record, request.prefixes)?,
    };
    let index = caller.change(Change::CreateGroup(group)).await?;
    Ok(created(index, &GroupCreated { index, id }))
}

pub(crate) async fn change_group(
    PathParams(id): PathParams<OfGroup>,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ChangeGroup>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let mut group = find_group(&caller, id).await?;
    if let Some(name) = request.name {
        group.name = group_name(&name)?;
    }
    if let Some(request) = request.prefixes {
        group.prefixes = prefixes(&caller.record, request)?;
    }
    Ok(no_content(caller.change(Change::ChangeGroup(group)).await?))
}

pub(crate) async fn delete_group(
    PathParams(id): PathParams<OfGroup>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    find_group(&caller, id).await?;
    Ok(no_content(caller.change(Change::DeleteGroup(id)).await?))
}

pub(crate) async fn change_workers(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ChangeWorkers>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let count = request.workers.len();
    if !(1..=WORKERS_PER_CHANGE_MAX).contains(&count) {
        return Err(Problem::field(
            "workers",
            format!("must list 1 to {WORKERS_PER_CHANGE_MAX} workers, got {count}"),
        ));
    }
    let assignment = match (request.group, request.by_prefix == Some(true)) {
        (Some(_), true) => {
            return Err(Problem::field("by_prefix", "cannot be combined with group"));
        }
        (Some(group), false) => Some(Place::GroupId(group)),
        (None, is_by_prefix) => is_by_prefix.then_some(Place::ByPrefix(true)),
    };
    let name = request.private_name.map(|name| label("private_name", &name));
    if assignment.is_none() && name.is_none() && request.is_cleared.is_none() {
        let reason = "specify at least one of group, by_prefix, private_name and is_cleared";
        return Err(Problem::field("workers", reason));
    }
    let mut workers = Vec::with_capacity(count);
    for target in request.workers {
        workers.push(WorkerId {
            miner: address(&caller.record, Some(&target.address))?,
            worker: trimmed(&target.worker).to_owned(),
        });
    }
    let change = command::ChangeWorkers {
        workers,
        place: assignment,
        name: name.transpose()?,
        is_cleared: request.is_cleared,
    };
    Ok(no_content(caller.change(Change::ChangeWorkers(change)).await?))
}

pub(crate) async fn clear_workers(
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ClearWorkers>,
) -> Result<Response, Problem> {
    let request = parse_body(body)?;
    let clear = command::ClearWorkers {
        miner: address(&caller.record, request.address.as_deref())?,
        silent_since_ms: request.silent_since_ms.min(caller.service.clock.now_ms()),
    };
    Ok(no_content(caller.change(Change::ClearWorkers(clear)).await?))
}

async fn find_group(caller: &Caller, id: u64) -> Result<Group, Problem> {
    let user = caller.user;
    let found = caller
        .service
        .reader
        .read(None, move |view| Ok(view.groups(user)?.into_iter().find(|group| group.id == id)));
    Ok(found.await?.or_not_found(|| unknown_group(id))?.value)
}

fn label(field: &str, input: &str) -> Result<String, Problem> {
    let label =
        naming::label(input).map_err(|_| Problem::field(field, "must be a single line of text"))?;
    match label.len() {
        ..=LABEL_BYTES_MAX => Ok(label),
        bytes => Err(Problem::field(
            field,
            format!("is {bytes} bytes long; the maximum is {LABEL_BYTES_MAX}"),
        )),
    }
}

fn group_name(input: &str) -> Result<String, Problem> {
    let name = Some(label("name", input)?).filter(|name| !name.is_empty());
    name.ok_or_else(|| Problem::field("name", "a group name is required"))
}

/// Validates name prefixes. A trailing `*` is stripped, because users write `rack1-*` for `rack1-`.
/// A prefix that cannot match any worker name is rejected, since it would silently have no effect.
fn prefixes(user: &User, request: Vec<GroupPrefix>) -> Result<Vec<Prefix>, Problem> {
    let prefix = |request: GroupPrefix| {
        let text = trimmed(&request.text).trim_end_matches('*');
        if text.len() > WORKER_CHARS_MAX || !text.chars().all(is_worker_char) {
            let reason = format!(
                "\"{}\" cannot match any worker: worker names consist of up to {WORKER_CHARS_MAX} \
                 letters, digits and the characters -_.:@",
                shorten(text)
            );
            return Err(Problem::field("prefixes", reason));
        }
        Ok(Prefix { miner: address(user, request.address.as_deref())?, text: text.to_owned() })
    };
    request.into_iter().map(prefix).collect()
}
