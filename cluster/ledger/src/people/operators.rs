//! Operators, which are users with a role. The command table defines which role may issue which
//! command.
//!
//! A bare command comes from a node or its admin socket and is unrestricted. A command from the
//! panel is wrapped with its session, so that it is denied if the session or role ends before it is
//! applied.

mod credits;
pub(crate) mod invitations;
mod limits;
mod manage;
pub(crate) mod moves;
pub(crate) mod revocation;

pub use crate::storage::names::role_name;
pub use credits::ManualCredit;
pub use invitations::{INVITATION_TIME_MS, INVITATIONS_MAX};
pub use manage::OPERATORS_MAX;
pub(crate) use manage::{create, manage};
pub use moves::WAITING_MOVES_MAX;

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{ByOperator, Command, Role, SecondFactorRule, Settings};

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// All roles, least privileged first.
pub const ROLES: [Role; 5] = [Role::None, Role::Viewer, Role::Support, Role::Cashier, Role::Owner];

/// Parses a role name, ignoring case.
pub fn role_by_name(name: &str) -> Option<Role> {
    ROLES.into_iter().find(|role| role_name(*role).eq_ignore_ascii_case(name.trim()))
}

/// Wraps a command from the panel. Its author must be the name of the session's user.
pub fn by_operator(session_hash: &[u8], body: Body) -> Body {
    wrap(session_hash, Vec::new(), body)
}

/// Like [`by_operator`], but the command is rejected unless its [basis](LedgerView::basis_of) is
/// still the given one.
pub fn by_operator_on_basis(session_hash: &[u8], basis: [u8; 32], body: Body) -> Body {
    wrap(session_hash, basis.to_vec(), body)
}

fn wrap(session_hash: &[u8], basis: Vec<u8>, body: Body) -> Body {
    let command = Command { body: Some(body), ..Command::default() };
    Body::ByOperator(Box::new(ByOperator {
        session_hash: session_hash.to_vec(),
        command: Some(Box::new(command)),
        seen_settings: None,
        basis,
    }))
}

impl LedgerView<'_> {
    /// Returns whether operators need two-factor authentication for changes in the panel.
    /// `settings` are those of this view's coin, but only the default coin's settings hold the
    /// rule.
    pub fn operators_need_second_factor(&self, settings: &Settings) -> ViewResult<bool> {
        let rule = if self.coin_id().is_default() {
            settings.operator_second_factor()
        } else {
            self.pool_settings()?.operator_second_factor()
        };
        Ok(match rule {
            SecondFactorRule::Auto => {
                self.has_rule(Rule::SecondFactorByDefault)?
                    || self.load(key::created_with())?.is_some()
            }
            rule => rule == SecondFactorRule::Required,
        })
    }
}
