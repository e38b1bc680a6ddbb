//! Handlers for finding and managing user accounts. The paths say "users" because "accounts" means
//! ledger accounts in the admin API.

use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::routing::{MethodRouter, get, post};
use axum::{Extension, Router};
use raftpool_ledger::StateError;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{CreateUser, ManageUser, Role};
use raftpool_ledger::operators::role_by_name;
use raftpool_ledger::view::{LedgerView, User};

use crate::accounts;
use crate::admin::body::{AdminResult, JsonBody, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::admin::types::Changed;
use crate::dto::Page;
use crate::dto::enums::ChangeKind;
use crate::http::parameters::{QueryParams, Rows, query_params};
use crate::http::problem::{self, Problem};
use crate::http::reading::At;
use crate::incentives::types::PayeeConfirmation;
use crate::input::{shorten, trimmed};
use crate::panel::types::{
    CreateUserRequest, PasswordRequest, RoleRequest, SuspendRequest, UserDetail, UserRequest,
    UserRow, Users,
};
use crate::paths;

pub(crate) fn router() -> Router<Admin> {
    use ChangeKind as C;
    Router::new()
        .route(paths::USERS.path(), get(list))
        .route(paths::USER.path(), get(show))
        .route(paths::CREATE_USER.path(), post(create))
        .route(paths::SET_PASSWORD.path(), post(set_password))
        .route(paths::RESEAL.path(), post(super::reseal::step))
        .route(paths::CONFIRM_PAYEE.path(), post(confirm_payee))
        .route(paths::SET_ROLE.path(), post(set_role))
        .route(paths::SUSPEND_USER.path(), post(suspend))
        .route(
            paths::RESET_FACTORS.path(),
            action_handler(Action::RemoveFactors(true), C::FactorsRemoved),
        )
        .route(paths::UNLOCK_USER.path(), action_handler(Action::Unlock(true), C::AccountUnlocked))
        .route(
            paths::LOG_OUT_USER.path(),
            action_handler(Action::EndCredentials(true), C::AccountLoggedOut),
        )
        .route(paths::DELETE_USER.path(), action_handler(Action::Delete(true), C::AccountDeleted))
}

query_params! {
    /// A page of accounts.
    UsersPage {
        /// The start of a name, or an address that they follow or own.
        search: Option<String>,
        /// 1: those with a role.
        operators: Option<u64>,
        /// 1: those that wait for an approval.
        pending: Option<u64>,
        /// Go on after this row: what `next_after` said.
        after: Option<String>,
        /// Most rows of the page.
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

/// `GET /admin/v1/users?search=&operators=1&pending=1&after=&limit=`
async fn list(
    State(admin): State<Admin>,
    params: QueryParams<UsersPage>,
) -> AdminResult<At<Users>> {
    let UsersPage { search, operators, pending, after, limit } = params.params;
    let search = trimmed(search.as_deref().unwrap_or_default());
    let selection = match (search, operators > Some(0), pending > Some(0)) {
        ("", true, false) => Selection::Operators,
        ("", false, true) => Selection::Pending,
        (_, false, false) => match admin.issuer.canonical_address(search) {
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

/// `GET /admin/v1/users/by-name/{name}`
async fn show(
    State(admin): State<Admin>,
    params: QueryParams,
    path: Result<Path<String>, PathRejection>,
) -> AdminResult<At<UserDetail>> {
    let Path(name) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let user = find(&admin, &name, params.min_index).await?;
    Ok(user.map(|user| UserDetail::new(&user, admin.accounts.as_ref(), admin.now_ms())))
}

/// `POST /admin/v1/users/create`
async fn create(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<CreateUserRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let name = accounts::canonical_name(&request.name)?;
    let role = parse_role(request.role.as_deref())?;
    let user_id = accounts::random_id(&*admin.issuer);
    let sealed_password = seal(&admin, user_id, &name, &request.password).await?;
    let body = Body::CreateUser(CreateUser {
        user_id,
        name,
        sealed_password,
        role: role.into(),
        reason: request.reason,
    });
    let _turn = admin.turn().await?;
    admin.propose(&author, ChangeKind::AccountCreated, body).await
}

/// `POST /admin/v1/users/password`
async fn set_password(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<PasswordRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let user_change =
        UserChange::new(&admin, peer, request.author, request.reason, &request.name).await?;
    let sealed =
        seal(&admin, user_change.user.id, &user_change.user.name, &request.password).await?;
    user_change.propose(Action::SetPassword(sealed), ChangeKind::PasswordSet).await
}

/// `POST /admin/v1/users/confirm-payee`
async fn confirm_payee(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<PayeeConfirmation>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let action = Action::ConfirmPayee(trimmed(&request.payee).to_owned());
    let user_change =
        UserChange::new(&admin, peer, request.author, request.reason, &request.name).await?;
    user_change.propose(action, ChangeKind::PayeeConfirmed).await
}

/// `POST /admin/v1/users/role`
async fn set_role(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<RoleRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let action = Action::SetRole(parse_role(request.role.as_deref())?.into());
    let user_change =
        UserChange::new(&admin, peer, request.author, request.reason, &request.name).await?;
    user_change.propose(action, ChangeKind::RoleSet).await
}

/// `POST /admin/v1/users/suspend`
async fn suspend(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<SuspendRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let (action, change) = match request.is_suspended {
        true => (Action::Suspend(true), ChangeKind::AccountSuspended),
        false => (Action::Activate(true), ChangeKind::AccountActivated),
    };
    let user_change =
        UserChange::new(&admin, peer, request.author, request.reason, &request.name).await?;
    user_change.propose(action, change).await
}

/// Returns a handler for an action whose only argument is the username.
fn action_handler(action: Action, change: ChangeKind) -> MethodRouter<Admin> {
    post(
        move |State(admin): State<Admin>, Extension(peer), body: JsonBody<UserRequest>| async move {
            let request = parse_body(body)?;
            let user_change =
                UserChange::new(&admin, peer, request.author, request.reason, &request.name);
            user_change.await?.propose(action, change).await
        },
    )
}

/// The target, author and reason of a change to a user account.
struct UserChange<'a> {
    admin: &'a Admin,
    author: Author,
    reason: String,
    user: User,
}

impl<'a> UserChange<'a> {
    async fn new(
        admin: &'a Admin,
        peer: Peer,
        author: String,
        reason: String,
        name: &str,
    ) -> AdminResult<Self> {
        let author = Author::new(author, &reason, peer)?;
        admin.catch_up().await?;
        let user = find(admin, name, None).await?.value;
        Ok(Self { admin, author, reason, user })
    }

    async fn propose(self, action: Action, change: ChangeKind) -> AdminResult<Changed> {
        let body = Body::ManageUser(ManageUser {
            user_id: self.user.id,
            reason: self.reason,
            action: Some(action),
        });
        let _turn = self.admin.turn().await?;
        self.admin.propose(&self.author, change, body).await
    }
}

async fn find(admin: &Admin, input: &str, min_index: Option<u64>) -> AdminResult<At<User>> {
    let name = trimmed(input).to_lowercase();
    let unknown = format!("account \"{}\" does not exist", shorten(&name));
    let found = admin.reader.read(min_index, move |view| view.user_by_name(&name));
    found.await?.or_not_found(|| unknown)
}

async fn seal(admin: &Admin, user_id: u64, name: &str, password: &str) -> AdminResult<Vec<u8>> {
    let accounts = super::reseal::sealing_accounts(admin).await?;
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
