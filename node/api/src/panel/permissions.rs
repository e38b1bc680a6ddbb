//! The paths that the panel serves, and the role that each requires.
//!
//! Unlisted paths are available only on the admin socket: membership, draining, backups, abandoning
//! a signed payout, reconciliation and other users' passwords.
//!
//! The ledger authorizes every command again. Reads, and node-local actions that need no command,
//! such as lifting an IP ban, are protected only by this table.

use std::sync::{Arc, LazyLock};

use axum::extract::{MatchedPath, Request};
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use raftpool_ledger::command::Role;
use raftpool_ledger::operators::role_name;
use utoipa::{PartialSchema, ToSchema};

use super::document::{SchemaFn, indexed_schema, schema_ref};
use crate::accounts::Caller;
use crate::admin::Peer;
use crate::http::problem::{self, Problem};
use crate::http::reading::At;
use crate::paths::{self, Get, Post};

/// A path that the panel serves.
pub(super) struct Permission {
    pub(super) path: String,
    /// The minimum role.
    pub(super) role: Role,
    /// The request body's schema, or `None` for a GET.
    pub(super) body: Option<SchemaFn>,
    /// Whether the request changes state, which requires a recent login or step-up.
    pub(super) is_change: bool,
    pub(super) response: SchemaFn,
}

pub(super) static PERMISSIONS: LazyLock<Vec<Permission>> = LazyLock::new(|| {
    use Role::{Cashier, Owner, Support};
    vec![
        read_unindexed(&paths::OPERATOR),
        read(&paths::OVERVIEW),
        read(&paths::HEALTH),
        read_unindexed(&paths::RUNBOOK),
        read(&paths::COINS),
        read(&paths::STATUS),
        read(&paths::CHANGES),
        read(&paths::SETTINGS),
        read(&paths::BRANDING),
        read(&paths::PRICE),
        read(&paths::ACCOUNTS),
        read(&paths::POOL_FEES),
        read(&paths::INCOME),
        read(&paths::PAYOUTS),
        read(&paths::SIMULATION),
        read(&paths::HOLDS),
        read(&paths::GATEWAYS),
        read(&paths::SALES),
        read(&paths::EXPORT_SALES),
        read(&paths::MINERS),
        read(&paths::TOP_MINERS),
        read(&paths::MINER_WORKERS),
        read(&paths::MINER_TERMS),
        read(&paths::TOKEN_RULES),
        read(&paths::TOKENS),
        read(&paths::BANS),
        read(&paths::USERS),
        read(&paths::USER),
        read(&paths::INVITATIONS),
        read(&paths::STRAY_BLOCKS),
        read(&paths::DISTRIBUTION),
        query(Owner, &paths::FORECAST),
        query(Owner, &paths::REVIEW_SETTINGS),
        change(Support, &paths::PAUSE),
        change(Support, &paths::HOLD),
        change(Support, &paths::PAUSE_GATEWAY),
        change(Support, &paths::BAN),
        change(Support, &paths::LIFT_BAN),
        change(Support, &paths::REVOKE_TOKEN),
        change(Support, &paths::SUSPEND_USER),
        change(Support, &paths::UNLOCK_USER),
        change(Support, &paths::LOG_OUT_USER),
        change(Support, &paths::RESET_FACTORS),
        change(Cashier, &paths::APPROVE),
        change(Cashier, &paths::REJECT),
        change(Cashier, &paths::RELEASE),
        change(Cashier, &paths::RESUME),
        change(Cashier, &paths::APPROVE_SALE),
        change(Cashier, &paths::REJECT_SALE),
        change(Cashier, &paths::RESUME_GATEWAY),
        change(Cashier, &paths::SET_PREFERENCES),
        change(Cashier, &paths::MAKE_TOKEN),
        change(Cashier, &paths::REQUIRE_TOKEN),
        change(Cashier, &paths::ACKNOWLEDGE_BLOCK),
        change(Owner, &paths::CHANGE_SETTINGS),
        change(Owner, &paths::SET_BRANDING),
        change(Owner, &paths::CHANGE_PRICE),
        change(Owner, &paths::MOVE_FUNDS),
        change(Owner, &paths::REVERSE_MOVE),
        change(Owner, &paths::WITHDRAW_FEES),
        change(Owner, &paths::RESOLVE_SALE),
        change(Owner, &paths::DISTRIBUTE_BLOCK),
        change(Owner, &paths::CONFIRM_BLOCK),
        change(Owner, &paths::SET_ROLE),
        change(Owner, &paths::INVITE),
        change(Owner, &paths::REVOKE_INVITATION),
        change(Owner, &paths::DELETE_USER),
    ]
});

/// Middleware that admits a request only if the table allows it for the caller's role.
pub(super) async fn authorize(
    path: MatchedPath,
    caller: Caller,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let is_post = !request.method().is_safe();
    let matches_request = |permission: &&Permission| {
        permission.path == path.as_str() && permission.body.is_some() == is_post
    };
    let Some(permission) = PERMISSIONS.iter().find(matches_request) else {
        let detail =
            "this operation is not available in the admin panel; use the command line on a node";
        return Err(Problem::new(problem::FORBIDDEN, detail));
    };
    if caller.record.role() < permission.role {
        let (needed, own) = (role_name(permission.role), role_name(caller.record.role()));
        let detail = format!("this operation requires the {needed} role; your role is {own}");
        return Err(Problem::new(problem::FORBIDDEN, detail));
    }
    // Pausing payments is harmless and may be urgent.
    let is_pause =
        permission.path == paths::PAUSE.path() || permission.path == paths::PAUSE_GATEWAY.path();
    if permission.is_change && !is_pause {
        caller.require_step_up()?;
    }
    let caller = Arc::new(caller);
    request.extensions_mut().insert(Arc::clone(&caller));
    request.extensions_mut().insert(Peer::Panel(caller));
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}

fn read_unindexed<T: ToSchema>(get: &Get<T>) -> Permission {
    Permission {
        path: get.path().into(),
        role: Role::Viewer,
        body: None,
        is_change: false,
        response: schema_ref::<T>,
    }
}

fn read<T: ToSchema>(get: &Get<At<T>>) -> Permission
where
    At<T>: PartialSchema,
{
    Permission {
        path: get.path().into(),
        role: Role::Viewer,
        body: None,
        is_change: false,
        response: indexed_schema::<T>,
    }
}

fn query<B: ToSchema, T: ToSchema>(role: Role, post: &Post<B, At<T>>) -> Permission
where
    At<T>: PartialSchema,
{
    Permission {
        path: post.path().into(),
        role,
        body: Some(schema_ref::<B>),
        is_change: false,
        response: indexed_schema::<T>,
    }
}

fn change<B: ToSchema, T: ToSchema>(role: Role, post: &Post<B, T>) -> Permission {
    Permission {
        path: post.path().into(),
        role,
        body: Some(schema_ref::<B>),
        is_change: true,
        response: schema_ref::<T>,
    }
}
