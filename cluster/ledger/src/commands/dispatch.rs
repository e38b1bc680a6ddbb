//! Dispatches commands, and looks up their properties in the [`table`].

mod basis;
mod panel;

use raftpool_proto::command::Settings;
use raftpool_proto::command::command::Body;

use crate::accounting::draft::Draft;
use crate::commands::add_coin;
use crate::payments::payouts;
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::outcome::user::UserRejection;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;
use table::{apply, own_reason, own_reason_mut, own_version};

pub use table::{COMMAND_NAMES, command_name, path_of};
pub(crate) use table::{COMMAND_PATHS, approvals, credits};

/// The coin under which a command runs.
enum Scope {
    /// The coin that the command names.
    Coin,
    /// The default coin, which holds the pool-wide settings and their audit log.
    Pool,
}

/// How the safeguards against a single operator treat a command (guarantee P13).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Approvals {
    /// In the panel, it needs a recent login, and funds that it credits count as moved and wait.
    Usual,
    /// It also changes who is paid, so payouts may then count cumulatively towards the approval limit.
    SelectsPayees,
    /// It reverses the move at this log index, and so selects payees if it changes a balance.
    Reversal(u64),
    /// It only refunds a payment that cannot have been sent, so the funds do not count as moved.
    Cancellation,
    /// It pauses payments, which is harmless and may be urgent. From this rule on, it needs neither
    /// a recent login nor a second factor.
    Pause(Rule),
}

impl Approvals {
    fn only_if(self, condition: bool) -> Self {
        if condition { self } else { Self::Usual }
    }
}

/// Generates one exhaustive `match` for each column of the table.
macro_rules! commands {
    (($draft:ident, $settings:ident, $it:ident) $(
        $kind:ident $(($reason:ident))? $name:literal => $apply:expr;
            rule: $rule:ident $(, $later:ident if $is_set:expr)*;
            scope: $scope:ident;
            $(case $case:literal if $is_case:expr => $case_access:expr, $case_effect:ident;)*
            $(access: $access:expr, $effect:ident;)?
            $(access_of: $nested:expr;)?
            $(mining_node: $mining_node:expr;)?
            approvals: $approvals:expr;
            credits: $credits:expr;
    )*) => {
        /// The names of all commands.
        pub const COMMAND_NAMES: &[&str] = &[$($name,)*];

        pub(crate) const COMMAND_PATHS: &[Path] = &[$(
            $(path_row!($kind " " $case, $case_access, $case_effect),)*
            $(path_row!($kind, $access, $effect),)?
        )*];

        /// Returns the name of a command for logs and messages.
        pub fn command_name(body: &Body) -> &'static str {
            match body {
                $(Body::$kind(_) => $name,)*
            }
        }

        /// Returns the path of a command or of its nested action. Returns `None` if the action is
        /// missing, and for `ByOperator`.
        #[allow(unused_variables)]
        pub fn path_of(body: &Body) -> Option<Path> {
            match body {$(
                $(Body::$kind($it) if $is_case => {
                    Some(path_row!($kind " " $case, $case_access, $case_effect))
                })*
                $(Body::$kind(_) => Some(path_row!($kind, $access, $effect)),)?
                $(Body::$kind($it) => $nested,)?
            )*}
        }

        #[allow(unused_variables)]
        pub(super) fn own_version(body: &Body) -> u32 {
            match body {
                $(Body::$kind($it) => {
                    Rule::$rule.version()$(.max(if $is_set { Rule::$later.version() } else { 0 }))*
                })*
            }
        }

        pub(super) fn scope(body: &Body) -> Scope {
            match body {
                $(Body::$kind(_) => Scope::$scope,)*
            }
        }

        #[allow(unused_variables)]
        pub(crate) fn approvals($settings: &Settings, body: &Body) -> Approvals {
            match body {
                $(Body::$kind($it) => $approvals,)*
            }
        }

        #[allow(unused_variables)]
        pub(crate) fn credits(body: &Body) -> Vec<&String> {
            match body {
                $(Body::$kind($it) => Vec::from_iter($credits),)*
            }
        }

        #[allow(unused_variables)]
        pub(super) fn mining_node(body: &Body) -> Option<u64> {
            match body {
                $(Body::$kind($it) => first!($($mining_node)?),)*
            }
        }

        pub(super) fn own_reason(body: &Body) -> Option<&String> {
            match body {
                $(Body::$kind(_command) => first!($(&_command.$reason)?),)*
            }
        }

        pub(super) fn own_reason_mut(body: &mut Body) -> Option<&mut String> {
            match body {
                $(Body::$kind(_command) => first!($(&mut _command.$reason)?),)*
            }
        }

        pub(super) fn apply(
            $draft: &mut Draft<'_>,
            $settings: &Settings,
            body: &Body,
        ) -> Result<Outcome, CommandError> {
            match body {
                $(Body::$kind($it) => $apply,)*
            }
        }
    };
}

macro_rules! first {
    () => {
        None
    };
    ($value:expr) => {
        Some($value)
    };
}

// Declared after the macros that it uses.
mod table;

/// Returns the minimum version that the cluster must have finalized before a command may be
/// proposed.
pub fn version_needed(body: &Body) -> u32 {
    own_version(body).max(inner_body(body).map_or(0, own_version))
}

/// Returns whether the mining-only node `node_id` may propose a command (guarantee P16).
pub fn is_allowed_from_mining_node(body: &Body, node_id: u64) -> bool {
    table::mining_node(body) == Some(node_id)
}

/// Returns the coin under which a command runs.
pub(crate) fn coin_for(body: &Body, requested: CoinId) -> CoinId {
    match table::scope(body) {
        Scope::Coin => requested,
        Scope::Pool => CoinId::DEFAULT,
    }
}

/// Returns the command wrapped in a `ByOperator`.
fn inner_body(body: &Body) -> Option<&Body> {
    match body {
        Body::ByOperator(outer) => outer.command.as_ref()?.body.as_ref(),
        _ => None,
    }
}

/// Rejects the command unless accounts are finalized. Older commands have
/// extra effects when users exist, so there must be none while an older release can be a member.
fn with_accounts<'b, 'a>(draft: &'b mut Draft<'a>) -> Result<&'b mut Draft<'a>, CommandError> {
    if draft.has_rule(Rule::Accounts)? {
        Ok(draft)
    } else {
        Err(UserRejection::NotFinalized.into())
    }
}

/// Returns the reason of a command, or of the command wrapped in a `ByOperator`.
pub(crate) fn reason(body: &Body) -> Option<&String> {
    own_reason(inner_body(body).unwrap_or(body))
}

pub(crate) fn reason_mut(body: &mut Body) -> Option<&mut String> {
    match body {
        Body::ByOperator(outer) => own_reason_mut(outer.command.as_mut()?.body.as_mut()?),
        body => own_reason_mut(body),
    }
}

/// Dispatches a command to its handler. Until the pool has settings, only the bootstrap commands,
/// which set the version, the default coin and the settings, are accepted.
pub(crate) fn run(draft: &mut Draft<'_>, body: &Body) -> Result<Outcome, CommandError> {
    let is_bootstrap = match body {
        Body::AddCoin(command) => add_coin::sets_default(command),
        _ => matches!(body, Body::ChangeSettings(_) | Body::FinalizeVersion(_)),
    };
    let settings = match draft.view().settings()? {
        None if !is_bootstrap => return Err(Rejection::NoSettings.into()),
        settings => settings.unwrap_or_default(),
    };
    if draft.view().selects_payees(&settings, body)? {
        payouts::approval::watch(draft, &settings)?;
    }
    apply(draft, &settings, body)
}

impl LedgerView<'_> {
    /// Returns whether a command from the panel starts or extends the cumulative approval period.
    pub fn starts_cumulative_period(&self, body: &Body) -> ViewResult<bool> {
        let settings = self.settings()?.unwrap_or_default();
        Ok(self.selects_payees(&settings, body)? && self.is_watched(&settings, true)?)
    }

    fn selects_payees(&self, settings: &Settings, body: &Body) -> ViewResult<bool> {
        // New settings are compared with the stored ones, which a closure leaves alone.
        let stored = match body {
            Body::ChangeSettings(_) => self.stored_settings()?,
            _ => None,
        };
        Ok(match approvals(stored.as_ref().unwrap_or(settings), body) {
            Approvals::SelectsPayees => true,
            Approvals::Reversal(index) => {
                self.has_rule(Rule::UndonePayments)? && self.is_move_of_balances(index)?
            }
            Approvals::Usual | Approvals::Cancellation | Approvals::Pause(_) => false,
        })
    }
}

#[cfg(test)]
mod tests;
