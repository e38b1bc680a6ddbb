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
use raftpool_ledger::operators::role_of_name;
use raftpool_ledger::view::{LedgerView, User};

use super::body::{Answer, Given, of_body};
use super::changes::{Admin, Author, Peer};
use crate::accounts;
use crate::dto::Page;
use crate::dto::admin::Changed;
use crate::dto::incentive::PayeeConfirmation;
use crate::dto::names::ChangeKind;
use crate::dto::panel::{
    CreateUserRequest, PasswordRequest, RoleRequest, SuspendRequest, UserDetail, UserRequest,
    UserRow, Users,
};
use crate::parameters::{Asked, Rows, takes};
use crate::paths;
use crate::problem::{self, Problem};
use crate::reading::At;
use crate::typed::{shorten, trimmed};

pub(super) fn router() -> Router<Admin> {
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
        .route(paths::RESET_FACTORS.path(), doing(Action::RemoveFactors(true), C::FactorsRemoved))
        .route(paths::UNLOCK_USER.path(), doing(Action::Unlock(true), C::AccountUnlocked))
        .route(paths::LOG_OUT_USER.path(), doing(Action::EndCredentials(true), C::AccountLoggedOut))
        .route(paths::DELETE_USER.path(), doing(Action::Delete(true), C::AccountDeleted))
}

takes! {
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
    Named(String),
    Following(String),
    Operators,
    Pending,
}

/// `GET /admin/v1/users?search=&operators=1&pending=1&after=&limit=`
async fn list(State(admin): State<Admin>, asked: Asked<UsersPage>) -> Answer<At<Users>> {
    let UsersPage { search, operators, pending, after, limit } = asked.by;
    let search = trimmed(search.as_deref().unwrap_or_default());
    let selection = match (search, operators > Some(0), pending > Some(0)) {
        ("", true, false) => Selection::Operators,
        ("", false, true) => Selection::Pending,
        (_, false, false) if search.contains(':') => {
            let address = admin.issuer.canonical_address(search);
            Selection::Following(address.map_err(|error| Problem::parameter("search", error))?)
        }
        (_, false, false) => Selection::Named(search.to_lowercase()),
        _ => {
            return Err(Problem::parameter(
                "search",
                "specify only one of search, operators and pending",
            ));
        }
    };
    let source = admin.source().await;
    let read = admin.reader.read(asked.min_index, move |view| {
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
    let mut few = match selection {
        Selection::Named(start) => return view.users(start, after, limit),
        Selection::Pending => return view.pending_users(after, limit),
        Selection::Operators => view.operators()?,
        Selection::Following(address) => {
            let ids = view.followers(address)?.into_iter();
            ids.filter_map(|id| view.user(id).transpose()).collect::<Result<_, _>>()?
        }
    };
    few.retain(|user| Some(user.name.as_str()) > after);
    few.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(few)
}

/// `GET /admin/v1/users/by-name/{name}`
async fn show(
    State(admin): State<Admin>,
    asked: Asked,
    path: Result<Path<String>, PathRejection>,
) -> Answer<At<UserDetail>> {
    let Path(name) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let user = find(&admin, &name, asked.min_index).await?;
    Ok(user.map(|user| UserDetail::new(&user, admin.accounts.as_ref(), admin.now_ms())))
}

/// `POST /admin/v1/users/create`
async fn create(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<CreateUserRequest>,
) -> Answer<Changed> {
    let request = of_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let name = accounts::name_of(&request.name)?;
    let role = role_of(request.role.as_deref())?;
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
    body: Given<PasswordRequest>,
) -> Answer<Changed> {
    let request = of_body(body)?;
    let order = Order::new(&admin, peer, request.author, request.reason, &request.name).await?;
    let sealed = seal(&admin, order.user.id, &order.user.name, &request.password).await?;
    order.give(Action::SetPassword(sealed), ChangeKind::PasswordSet).await
}

/// `POST /admin/v1/users/confirm-payee`
async fn confirm_payee(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<PayeeConfirmation>,
) -> Answer<Changed> {
    let request = of_body(body)?;
    let action = Action::ConfirmPayee(trimmed(&request.payee).to_owned());
    let order = Order::new(&admin, peer, request.author, request.reason, &request.name).await?;
    order.give(action, ChangeKind::PayeeConfirmed).await
}

/// `POST /admin/v1/users/role`
async fn set_role(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<RoleRequest>,
) -> Answer<Changed> {
    let request = of_body(body)?;
    let action = Action::SetRole(role_of(request.role.as_deref())?.into());
    let order = Order::new(&admin, peer, request.author, request.reason, &request.name).await?;
    order.give(action, ChangeKind::RoleSet).await
}

/// `POST /admin/v1/users/suspend`
async fn suspend(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<SuspendRequest>,
) -> Answer<Changed> {
    let request = of_body(body)?;
    let (action, change) = match request.is_suspended {
        true => (Action::Suspend(true), ChangeKind::AccountSuspended),
        false => (Action::Activate(true), ChangeKind::AccountActivated),
    };
    let order = Order::new(&admin, peer, request.author, request.reason, &request.name).await?;
    order.give(action, change).await
}

/// Returns a handler for an action whose only argument is the username.
fn doing(action: Action, change: ChangeKind) -> MethodRouter<Admin> {
    post(move |State(admin): State<Admin>, Extension(peer), body: Given<UserRequest>| async move {
        let request = of_body(body)?;
        let order = Order::new(&admin, peer, request.author, request.reason, &request.name);
        order.await?.give(action, change).await
    })
}

/// The target, author and reason of a change to a user account.
struct Order<'a> {
    admin: &'a Admin,
    author: Author,
    reason: String,
    user: User,
}

impl<'a> Order<'a> {
    async fn new(
        admin: &'a Admin,
        peer: Peer,
        author: String,
        reason: String,
        name: &str,
    ) -> Answer<Self> {
        let author = Author::new(author, &reason, peer)?;
        admin.catch_up().await?;
        let user = find(admin, name, None).await?.value;
        Ok(Self { admin, author, reason, user })
    }

    async fn give(self, action: Action, change: ChangeKind) -> Answer<Changed> {
        let body = Body::ManageUser(ManageUser {
            user_id: self.user.id,
            reason: self.reason,
            action: Some(action),
        });
        let _turn = self.admin.turn().await?;
        self.admin.propose(&self.author, change, body).await
    }
}

async fn find(admin: &Admin, typed: &str, min_index: Option<u64>) -> Answer<At<User>> {
    let name = trimmed(typed).to_lowercase();
    let unknown = format!("account \"{}\" does not exist", shorten(&name));
    let found = admin.reader.read(min_index, move |view| view.user_by_name(&name));
    found.await?.or_not_found(|| unknown)
}

async fn seal(admin: &Admin, user_id: u64, name: &str, password: &str) -> Answer<Vec<u8>> {
    let accounts = super::reseal::sealer(admin).await?;
    accounts.seal_password(&*admin.issuer, user_id, name, password).await
}

pub(super) fn role_of(typed: Option<&str>) -> Answer<Role> {
    let name = trimmed(typed.unwrap_or("none")).to_lowercase();
    role_of_name(&name).ok_or_else(|| {
        let known = "expected viewer, support, cashier, owner or none";
        let detail = format!("role: unknown role \"{}\"; {known}", shorten(&name));
        Problem::new(problem::BAD_BODY, detail)
    })
}
