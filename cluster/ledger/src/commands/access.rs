//! Access table of every path by which value changes owner or leaves the pool (guarantee P13).
//!
//! It has the access column of the command table, and lists every nested action, and every field of
//! the settings and of an address owner's change, including those that do not affect funds. The
//! build fails until a new one has a row. The panel's role checks read the table, and `tests/access`
//! compares the rest of it with the ledger's behaviour. A node and its admin socket are fully
//! trusted and may use every path.

use raftpool_proto::command::Role::{self, Owner, Support};
use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::manage_user::Action;
use raftpool_proto::command::{
    ByUser, ChangeByOwner, GatewaySettings, Incentives, ManageUser, Settings,
};

use self::Access::*;
use crate::commands::dispatch::{self, COMMAND_PATHS};

pub use crate::commands::dispatch::path_of;

/// All rows of the access table.
pub const PATHS: &[Path] = &{
    let mut paths = [COMMAND_PATHS[0]; COMMAND_PATHS.len() + NESTED_PATHS.len()];
    let (of_commands, nested) = paths.split_at_mut(COMMAND_PATHS.len());
    of_commands.copy_from_slice(COMMAND_PATHS);
    nested.copy_from_slice(NESTED_PATHS);
    paths
};

/// A row of the access table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Path {
    /// `Command`, `Command case`, `Command.Action` or `Message.field`.
    pub name: &'static str,
    /// Minimum access required.
    pub access: Access,
    /// Strongest effect on funds.
    pub effect: Effect,
}

/// The authorization required to use a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Only a node, acting by itself or for its admin socket.
    Node,
    /// An operator with at least this role, in the panel.
    Operator(Role),
    /// An owner in the panel. While two approvals are required, some or all values need the admin socket.
    RestrictedOwner,
    Public,
    /// The recipient of a verification code, an unsubscribe link or an invitation.
    Recipient,
    /// An account's password and second factor, or a passkey.
    Password,
    /// An account's wallet or email address, with its second factor.
    RecoveryMethod,
    /// Any credential of an account, including a read-only link.
    ReadOnly,
    /// An account's API token or session.
    ApiToken,
    /// An account's session.
    Session,
    /// An account's session that authenticated within the last five minutes.
    FreshSession,
    /// A wallet session, or a session of the account that owns the address.
    OwnerSession,
    /// A wallet session, or a fresh session of the account that owns the address.
    FreshOwnerSession,
    WalletSession,
    /// A signature of the address's wallet for this purpose, which the proposing node has verified.
    Signature,
}

/// The effect of a path on funds, from weakest to strongest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// No effect.
    Neutral,
    /// Changes who can use other paths.
    Control,
    /// Changes who may mine, how much work earns, or when it is paid.
    Terms,
    /// Chooses who receives later credits or payments.
    Routing,
    /// Lets a reserved payment proceed.
    Approval,
    /// Moves funds between accounts of the ledger.
    Transfer,
    /// Records or corrects a payment out of the pool, on chain or in fiat.
    Payment,
}

/// Defines the rows of nested actions and fields. A row has the name, the access and the effect.
macro_rules! paths {
    (
        user_changes { $($change:ident => $change_access:expr, $change_effect:ident;)* }
        account_actions { $($action:ident => $action_access:expr, $action_effect:ident;)* }
        $(fields_of $message:ident { $($field:ident => $field_access:expr, $field_effect:ident;)* })*
    ) => {
        const NESTED_PATHS: &[Path] = &[
            $(path_row!(ByUser "." stringify!($change), $change_access, $change_effect),)*
            $(path_row!(ManageUser "." stringify!($action), $action_access, $action_effect),)*
            $($(path_row!($message "." stringify!($field), $field_access, $field_effect),)*)*
        ];

        pub(crate) fn path_of_user_change(command: &ByUser) -> Option<Path> {
            Some(match command.change.as_ref()? {
                $(Change::$change(_) => {
                    path_row!(ByUser "." stringify!($change), $change_access, $change_effect)
                })*
            })
        }

        pub(crate) fn path_of_account_action(command: &ManageUser) -> Option<Path> {
            Some(match command.action.as_ref()? {
                $(Action::$action(_) => {
                    path_row!(ManageUser "." stringify!($action), $action_access, $action_effect)
                })*
            })
        }

        // These patterns fail to compile when a message has a field without a row.
        $(const _: fn(&$message) = |$message { $($field: _,)* }| {};)*
    };
}

macro_rules! path_row {
    ($name:ident $($separator:literal $suffix:expr)?, $access:expr, $effect:ident) => {
        Path {
            name: concat!(stringify!($name) $(, $separator, $suffix)?),
            access: $access,
            effect: Effect::$effect,
        }
    };
}
pub(crate) use path_row;

paths! {
    user_changes {
        Touch => ReadOnly, Neutral;
        SetTimeZone => ApiToken, Neutral;
        FollowAddress => ApiToken, Neutral;
        // Requires a fresh session if the address is owned or receives the commissions.
        UnfollowAddress => ApiToken, Routing;
        CreateGroup => ApiToken, Neutral;
        ChangeGroup => ApiToken, Neutral;
        DeleteGroup => ApiToken, Neutral;
        ChangeWorkers => ApiToken, Neutral;
        ClearWorkers => ApiToken, Neutral;
        SetNotificationRules => ApiToken, Neutral;
        SetQuietHours => ApiToken, Neutral;

        StepUp => Session, Control;
        EndCredential => Session, Control;
        EndOtherSessions => Session, Control;
        ChangeContact => Session, Neutral;
        RemoveDestination => Session, Routing;

        SetPassword => FreshSession, Control;
        SetTotp => FreshSession, Control;
        RemoveTotp => FreshSession, Control;
        SetRecoveryCodes => FreshSession, Control;
        AddPasskey => FreshSession, Control;
        RemovePasskey => FreshSession, Control;
        CreateCredential => FreshSession, Control;
        // Also requires a signature from the address's wallet.
        OwnAddress => FreshSession, Control;
        AddContact => FreshSession, Control;
        RemoveContact => FreshSession, Control;
        DeleteUser => FreshSession, Control;
        SecureAccount => FreshSession, Control;
        SecureAndRemove => FreshSession, Control;
        // Also requires one of the former second factors.
        EndFormerFactors => FreshSession, Control;
        // Replaces a payee only with `SignPayee` or `ConfirmPayee`.
        SetReferrer => FreshSession, Routing;
        // Takes effect only with `SignDestination`.
        SetDestination => FreshSession, Routing;
    }

    // Only an owner may manage another operator. No operator may manage their own account.
    account_actions {
        Activate => Operator(Support), Control;
        Suspend => Operator(Support), Control;
        Unlock => Operator(Support), Control;
        RemoveFactors => Operator(Support), Control;
        EndCredentials => Operator(Support), Control;
        SetRole => Operator(Owner), Control;
        Delete => Operator(Owner), Control;
        // An operator who could set a password could impersonate another user.
        SetPassword => Node, Control;
        ConfirmPayee => Node, Routing;
    }

    fields_of ChangeByOwner {
        miner => OwnerSession, Neutral;
        session_hash => OwnerSession, Neutral;
        is_hidden => OwnerSession, Neutral;
        label => OwnerSession, Neutral;
        retired_worker => OwnerSession, Neutral;
        removes_destination => OwnerSession, Routing;
        payout_threshold_atomic => FreshOwnerSession, Terms;
        scheme => FreshOwnerSession, Terms;
        is_token_required => FreshOwnerSession, Terms;
        token => FreshOwnerSession, Terms;
        revoked_token_id => FreshOwnerSession, Terms;
        requests_payout => FreshOwnerSession, Terms;
        referral_code => FreshOwnerSession, Routing;
        evicts_account => WalletSession, Control;
    }

    fields_of Settings {
        network => Node, Routing;
        pool_address => Node, Routing;
        pplns_fee_bps => RestrictedOwner, Terms;
        solo_fee_bps => RestrictedOwner, Terms;
        pps_fee_bps => RestrictedOwner, Terms;
        fpps_fee_bps => RestrictedOwner, Terms;
        donation_bps => RestrictedOwner, Terms;
        pplns_window_milli => RestrictedOwner, Terms;
        pplns_offered => RestrictedOwner, Terms;
        solo_offered => RestrictedOwner, Terms;
        pps_offered => RestrictedOwner, Terms;
        fpps_offered => RestrictedOwner, Terms;
        default_scheme => RestrictedOwner, Terms;
        reserve_ruin_per_million => Operator(Owner), Neutral;
        reserve_floor_atomic => RestrictedOwner, Terms;
        payout_threshold_atomic => Operator(Owner), Terms;
        payout_interval_ms => Operator(Owner), Terms;
        payout_payees_max => Operator(Owner), Terms;
        network_fee_payer => Operator(Owner), Terms;
        payout_daily_limit_atomic => RestrictedOwner, Terms;
        payout_approval_above_atomic => RestrictedOwner, Control;
        payout_two_approvals => RestrictedOwner, Control;
        operator_second_factor => RestrictedOwner, Control;
        registration => Operator(Owner), Neutral;
        fee_recipients_bps => RestrictedOwner, Routing;
        incentives => RestrictedOwner, Routing;
        gateway => RestrictedOwner, Terms;
        history_days => Operator(Owner), Neutral;
        history_forever => Operator(Owner), Neutral;
        mining_only_hashrate_max => RestrictedOwner, Terms;
        miners_hidden => Operator(Owner), Neutral;
    }

    fields_of Incentives {
        tiers => RestrictedOwner, Terms;
        address_rebates_bps => RestrictedOwner, Terms;
        referral_bps => RestrictedOwner, Routing;
        bonus => RestrictedOwner, Routing;
    }

    fields_of GatewaySettings {
        providers => Operator(Owner), Terms;
        currency => RestrictedOwner, Terms;
        spread_bps => RestrictedOwner, Terms;
        fee_bps => RestrictedOwner, Terms;
        fee_minor => RestrictedOwner, Terms;
        min_minor => RestrictedOwner, Terms;
        max_minor => RestrictedOwner, Terms;
        first_max_minor => RestrictedOwner, Terms;
        daily_limit_minor => RestrictedOwner, Terms;
        approval_above_minor => RestrictedOwner, Control;
    }
}

/// Returns the addresses that an operator's command credits. The ledger cannot parse addresses, so
/// the proposing node must check that the pool can pay them.
pub fn credited_addresses(body: &Body) -> Vec<&String> {
    let mut addresses = dispatch::credits(body);
    addresses.retain(|address| !address.is_empty());
    addresses
}

/// Returns the minimum role that may issue a command from the panel, or `None` if no role may.
pub fn role_needed(body: &Body) -> Option<Role> {
    path_of(body)?.access.role()
}

/// Returns the minimum role that may use all the paths with these [names](Path::name) in the panel,
/// or `None` if no role may.
///
/// # Panics
///
/// Panics if a name is not in the table, which in a constant fails the build.
pub const fn role_for_paths(names: &[&str]) -> Option<Role> {
    let [name, others @ ..] = names else {
        return None;
    };
    let mut index = 0;
    // Unlike `==`, this comparison is available in constants.
    while !PATHS[index].name.eq_ignore_ascii_case(name) {
        index += 1;
        assert!(index < PATHS.len(), "the access table has no path with this name");
    }
    match (PATHS[index].access.role(), role_for_paths(others)) {
        (role, _) if others.is_empty() => role,
        (Some(role), Some(other)) => Some(if role as i32 >= other as i32 { role } else { other }),
        _ => None,
    }
}

impl Access {
    const fn role(self) -> Option<Role> {
        match self {
            Operator(role) => Some(role),
            RestrictedOwner => Some(Owner),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_paths_need_the_role_of_the_strictest() {
        assert_eq!(role_for_paths(&["PausePayouts"]), Some(Support));
        assert_eq!(role_for_paths(&["PausePayouts", "MoveFunds", "LiftBan"]), Some(Owner));
        assert_eq!(role_for_paths(&["MoveFunds", "PausePayouts incident"]), None);
    }
}
