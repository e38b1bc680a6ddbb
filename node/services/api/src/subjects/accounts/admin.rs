//! Handlers for finding and managing user accounts. The paths say "users" because "accounts" means
//! ledger accounts in the admin API.

use axum::Extension;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use raftpool_ledger::StateError;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{CreateUser, ManageUser, Role};
use raftpool_ledger::operators::role_by_name;
use raftpool_ledger::view::{LedgerView, User};

use crate::accounts;
use crate::accounts::admin_types::{
    CreateUserRequest, PasswordRequest, RoleRequest, Standing, StandingFound, SuspendRequest,
    UserDetail, UserReferrals, UserRequest, UserRow, Users,
};
use crate::auth::Accounts;
use crate::foundation::admin::{Admin, AdminResult, Authored, Changed, Peer, change_requests};
use crate::foundation::dto::Page;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::input::{address_of_username, shorten, trimmed};
use crate::foundation::issuer::random_id;
use crate::foundation::{At, Problem, QueryParams, Rows, problem, query_params};
use crate::incentives::types::PayeeConfirmation;

query_params! {
    /// A page of accounts.
    UsersPage {
        /// A name prefix, or an address that the account follows or owns.
        search: Option<String>,
        /// 1 selects the accounts with a role.
        operators: Option<u64>,
        /// 1 selects the accounts that await approval.
        pending: Option<u64>,
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<String>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

/// Filter for the user list.
enum Selection {
    NamePrefix(String),
    TrackingAddress(String),
    Operators,
    Pending,
}

change_requests!(
    CreateUserRequest,
    PasswordRequest,
    PayeeConfirmation,
    RoleRequest,
    SuspendRequest,
    UserRequest
);

pub(crate) async fn list(admin: Admin, params: QueryParams<UsersPage>) -> AdminResult<At<Users>> {
    let UsersPage { search, operators, pending, after, limit } = params.params;
    let search = trimmed(search.as_deref().unwrap_or_default());
    let selection = match (search, operators > Some(0), pending > Some(0)) {
        ("", true, false) => Selection::Operators,
        ("", false, true) => Selection::Pending,
        (_, false, false) => match admin.issuer.canonical_address(address_of_username(search)) {
            Ok(address) => Selection::TrackingAddress(address),
            // No name contains a colon.
            Err(error) if search.contains(':') => return Err(Problem::parameter("search", error)),
            Err(_) => Selection::NamePrefix(search.to_lowercase()),
        },
        _ => {
            return Err(Problem::parameter(
                "search",
                "specify only one of search, operators and pending",
            ));
        }
    };
    let source = admin.source().await;
    let read = admin.reader.read(params.min_index, move |view| {
        let users = select(view, &selection, after.as_deref(), limit + 1)?;
        let users = Page::new(users, limit, |user| user.name.clone(), |user| UserRow::from(&user));
        Ok(Users { source, users })
    });
    read.await
}

fn select(
    view: &LedgerView<'_>,
    selection: &Selection,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<User>, StateError> {
    let mut users = match selection {
        Selection::NamePrefix(prefix) => return view.users(prefix, after, limit),
        Selection::Pending => return view.pending_users(after, limit),
        Selection::Operators => view.operators()?,
        Selection::TrackingAddress(address) => {
            let ids = view.followers(address)?.into_iter();
            ids.filter_map(|id| view.user(id).transpose()).collect::<Result<_, _>>()?
        }
    };
    users.retain(|user| Some(user.name.as_str()) > after);
    users.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(users)
}

pub(crate) async fn show(
    admin: Admin,
    State(accounts): State<Option<Accounts>>,
    Extension(peer): Extension<Peer>,
    params: QueryParams,
    path: Result<Path<String>, PathRejection>,
) -> AdminResult<At<UserDetail>> {
    let Path(name) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let user = find(&admin, &name, params.min_index).await?;
    let user_id = user.value.id;
    let referrals = admin.reader.read(None, move |view| referrals(view, user_id)).await?.value;
    // Without the keys, no destination is decrypted.
    let accounts = accounts.as_ref().filter(|_| peer.may_see_contacts());
    Ok(user.map(|user| UserDetail::new(&user, accounts, referrals, admin.now_ms())))
}

query_params! {
    /// Selects an account.
    Named {
        /// Username.
        name: Option<String>,
    }
}

/// Fails unless the node is current, because a command may conclude that it has nothing to do.
pub(crate) async fn standing(
    admin: Admin,
    params: QueryParams<Named>,
) -> AdminResult<At<StandingFound>> {
    let name = trimmed(params.params.name.as_deref().unwrap_or_default()).to_lowercase();
    admin.catch_up().await?;
    let read = admin.reader.read(params.min_index, move |view| {
        let account = view.user_by_name(&name)?.map(|user| read_standing(view, &user));
        Ok(StandingFound { account: account.transpose()? })
    });
    read.await
}

fn read_standing(view: &LedgerView<'_>, user: &User) -> Result<Standing, StateError> {
    let mut confirmed_payees = Vec::new();
    for coin in view.coins()? {
        let referrer = view.in_coin(coin.params.id, |view| view.referrer(user.id))?;
        if let Some(referrer) = referrer {
            confirmed_payees.push(referrer.payee);
            confirmed_payees.extend((!referrer.awaits_consent).then_some(referrer.next_payee));
        }
    }
    confirmed_payees.retain(|payee| !payee.is_empty());
    let row = UserRow::from(user);
    let has_factors = row.has_second_factor || user.former_factors.is_some();
    Ok(Standing {
        row,
        is_confirmed: !user.is_unconfirmed_approver
            && (user.approves_from_ms, user.factor_counts_from_ms) == (0, 0),
        is_reset: !has_factors && user.credentials.is_empty(),
        confirmed_payees,
    })
}

pub(crate) fn referrals(
    view: &LedgerView<'_>,
    user_id: u64,
) -> Result<Vec<UserReferrals>, StateError> {
    let mut rows = Vec::new();
    for coin in view.coins()? {
        let referrer = view.in_coin(coin.params.id, |view| view.referrer(user_id))?;
        rows.extend(referrer.map(|referrer| UserReferrals {
            coin: coin.display_name,
            code: referrer.code,
            referred: referrer.referred,
            earned: coin.params.currency.amount(referrer.earned_atomic).to_string(),
        }));
    }
    Ok(rows)
}

pub(crate) async fn create(
    admin: Admin,
    State(accounts): State<Option<Accounts>>,
    Authored(author, request): Authored<CreateUserRequest>,
) -> AdminResult<Changed> {
    let name = accounts::canonical_name(&request.name)?;
    let role = parse_role(request.role.as_deref())?;
    let user_id = random_id(&*admin.issuer);
    let sealed_password = seal(&admin, accounts, user_id, &name, &request.password).await?;
    let body = Body::CreateUser(CreateUser {
        user_id,
        name,
        sealed_password,
        role: role.into(),
        reason: request.reason,
    });
    admin.lock_and_propose(&author, ChangeKind::AccountCreated, body).await
}

pub(crate) async fn set_password(
    admin: Admin,
    State(accounts): State<Option<Accounts>>,
    Authored(author, request): Authored<PasswordRequest>,
) -> AdminResult<Changed> {
    let user = find_current(&admin, &request.name).await?;
    let sealed = seal(&admin, accounts, user.id, &user.name, &request.password).await?;
    let body = manage(&user, Action::SetPassword(sealed), request.reason);
    admin.lock_and_propose(&author, ChangeKind::PasswordSet, body).await
}

pub(crate) async fn confirm_payee(
    admin: Admin,
    Authored(author, request): Authored<PayeeConfirmation>,
) -> AdminResult<Changed> {
    let action = Action::ConfirmPayee(trimmed(&request.payee).to_owned());
    let user = find_current(&admin, &request.name).await?;
    let body = manage(&user, action, request.reason);
    admin.lock_and_propose(&author, ChangeKind::PayeeConfirmed, body).await
}

pub(crate) async fn set_role(
    admin: Admin,
    Authored(author, request): Authored<RoleRequest>,
) -> AdminResult<Changed> {
    let action = Action::SetRole(parse_role(request.role.as_deref())?.into());
    let user = find_current(&admin, &request.name).await?;
    let body = manage(&user, action, request.reason);
    admin.lock_and_propose(&author, ChangeKind::RoleSet, body).await
}

pub(crate) async fn suspend(
    admin: Admin,
    Authored(author, request): Authored<SuspendRequest>,
) -> AdminResult<Changed> {
    let (action, change) = if request.is_suspended {
        (Action::Suspend(true), ChangeKind::AccountSuspended)
    } else {
        (Action::Activate(true), ChangeKind::AccountActivated)
    };
    let user = find_current(&admin, &request.name).await?;
    let body = manage(&user, action, request.reason);
    admin.lock_and_propose(&author, change, body).await
}

pub(crate) async fn reset_factors(
    admin: Admin,
    request: Authored<UserRequest>,
) -> AdminResult<Changed> {
    manage_by_name(&admin, request, Action::RemoveFactors(true), ChangeKind::FactorsRemoved).await
}

pub(crate) async fn unlock(admin: Admin, request: Authored<UserRequest>) -> AdminResult<Changed> {
    manage_by_name(&admin, request, Action::Unlock(true), ChangeKind::AccountUnlocked).await
}

pub(crate) async fn log_out(admin: Admin, request: Authored<UserRequest>) -> AdminResult<Changed> {
    manage_by_name(&admin, request, Action::EndCredentials(true), ChangeKind::AccountLoggedOut)
        .await
}

pub(crate) async fn delete(admin: Admin, request: Authored<UserRequest>) -> AdminResult<Changed> {
    manage_by_name(&admin, request, Action::Delete(true), ChangeKind::AccountDeleted).await
}

async fn manage_by_name(
    admin: &Admin,
    Authored(author, request): Authored<UserRequest>,
    action: Action,
    change: ChangeKind,
) -> AdminResult<Changed> {
    let user = find_current(admin, &request.name).await?;
    admin.lock_and_propose(&author, change, manage(&user, action, request.reason)).await
}

fn manage(user: &User, action: Action, reason: String) -> Body {
    Body::ManageUser(ManageUser { user_id: user.id, reason, action: Some(action) })
}

/// Finds the target of a change, after catching up with the leader.
async fn find_current(admin: &Admin, input: &str) -> AdminResult<User> {
    admin.catch_up().await?;
    Ok(find(admin, input, None).await?.value)
}

async fn find(admin: &Admin, input: &str, min_index: Option<u64>) -> AdminResult<At<User>> {
    let name = trimmed(input).to_lowercase();
    let unknown = format!("account \"{}\" does not exist", shorten(&name));
    let found = admin.reader.read(min_index, move |view| view.user_by_name(&name));
    found.await?.or_not_found(|| unknown)
}

async fn seal(
    admin: &Admin,
    accounts: Option<Accounts>,
    user_id: u64,
    name: &str,
    password: &str,
) -> AdminResult<Vec<u8>> {
    let accounts = super::reseal::sealing_accounts(admin, accounts).await?;
    accounts.seal_password(&*admin.issuer, user_id, name, password).await
}

pub(crate) fn parse_role(input: Option<&str>) -> AdminResult<Role> {
    let name = trimmed(input.unwrap_or("none")).to_lowercase();
    role_by_name(&name).ok_or_else(|| {
        let known = "expected viewer, support, cashier, owner or none";
        let detail = format!("role: unknown role \"{}\"; {known}", shorten(&name));
        Problem::new(problem::BAD_BODY, detail)
    })
}
