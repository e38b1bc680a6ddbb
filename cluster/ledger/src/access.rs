//! Access table of every path by which value changes owner or leaves the pool (guarantee P13).
//!
//! It lists every command, every nested action, and every field of the settings and of an address
//! owner's change, including those that do not affect funds. The build fails until a new one has a
//! row. The panel's role check reads the table, and `tests/access` compares the rest of it with the
//! ledger's behaviour. A node and its admin socket are fully trusted and may use every path.

use self::Access::*;
use crate::command::Role::{Cashier, Owner, Support};
use crate::command::by_user::Change;
use crate::command::command::Body;
use crate::command::manage_user::Action;
use crate::command::{
    Account, ByUser, ChangeByOwner, GatewaySettings, Incentives, ManageUser, PriceAction, Role,
    SaleState, Settings,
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

/// Defines the access table. A row consists of a variant, an optional case name and condition, the
/// access and the effect. The first matching row applies.
macro_rules! paths {
    (
        commands($it:ident) { $(
            $command:ident $($case:literal if $condition:expr)? => $access:expr, $effect:ident;
        )* }
        user_changes { $($change:ident => $change_access:expr, $change_effect:ident;)* }
        account_actions { $($action:ident => $action_access:expr, $action_effect:ident;)* }
        $(fields_of $message:ident { $($field:ident => $field_access:expr, $field_effect:ident;)* })*
    ) => {
        /// All rows of the access table.
        pub const PATHS: &[Path] = &[
            $(row!($command $(" " $case)?, $access, $effect),)*
            $(row!(ByUser "." stringify!($change), $change_access, $change_effect),)*
            $(row!(ManageUser "." stringify!($action), $action_access, $action_effect),)*
            $($(row!($message "." stringify!($field), $field_access, $field_effect),)*)*
        ];

        /// Returns the row of a command or of its nested action. Returns `None` if the action is
        /// missing, and for `ByOperator`, which only authenticates another command.
        #[allow(unused_variables)]
        pub fn path_of(body: &Body) -> Option<Path> {
            Some(match body {
                $(Body::$command($it) $(if $condition)? => {
                    row!($command $(" " $case)?, $access, $effect)
                })*
                $(Body::ByUser(ByUser { change: Some(Change::$change(_)), .. }) => {
                    row!(ByUser "." stringify!($change), $change_access, $change_effect)
                })*
                $(Body::ManageUser(ManageUser { action: Some(Action::$action(_)), .. }) => {
                    row!(ManageUser "." stringify!($action), $action_access, $action_effect)
                })*
                Body::ByUser(ByUser { change: None, .. })
                | Body::ManageUser(ManageUser { action: None, .. })
                | Body::ByOperator(_) => return None,
            })
        }

        // These patterns fail to compile when a message has a field without a row.
        $(const _: fn(&$message) = |$message { $($field: _,)* }| {};)*
    };
}

macro_rules! row {
    ($name:ident $($separator:literal $suffix:expr)?, $access:expr, $effect:ident) => {
        Path {
            name: concat!(stringify!($name) $(, $separator, $suffix)?),
            access: $access,
            effect: Effect::$effect,
        }
    };
}

paths! {
    commands(it) {
        ChangeSettings => Operator(Owner), Routing;
        FinalizeVersion => Node, Control;
        RecordRestore => Node, Control;
        RewindTime => Node, Terms;
        AddCoin => Node, Routing;
        MoveWallet => Node, Routing;
        InviteNode => Node, Control;
        CancelNodeInvitation => Node, Control;
        RedeemNodeInvitation => Node, Control;
        SetBranding => Operator(Owner), Neutral;

        CreditShares => Node, Transfer;
        RecordBlock => Node, Transfer;
        // The node takes the amount from its daemons.
        SettleBlock "confirm" if !it.reason.is_empty() => Operator(Owner), Transfer;
        SettleBlock => Node, Transfer;
        DistributeBlock => Node, Transfer;
        DistributeBlocks => Node, Transfer;
        OrphanBlock => Node, Transfer;
        ReopenBlock => Node, Transfer;
        ReportBlock => Node, Neutral;
        AcknowledgeBlock => Operator(Cashier), Neutral;
        AdoptBlock => Operator(Owner), Transfer;
        PublishNetworkSample => Node, Terms;
        // Gateways buy balances at this price.
        SetPrice "manual" if !matches!(it.action(), PriceAction::Report | PriceAction::Unspecified)
            => RestrictedOwner, Terms;
        SetPrice => Node, Terms;

        ReservePayout => Node, Transfer;
        ApprovePayout => Operator(Cashier), Approval;
        RejectPayout => Operator(Cashier), Transfer;
        SignPayout => Node, Approval;
        ConfirmPayout => Node, Payment;
        ReleasePayout => Operator(Cashier), Transfer;
        AbandonPayout => Node, Transfer;
        // These report an on-chain event or a restore of the ledger.
        PausePayouts "incident"
            if it.until_reconciled || it.unexplained_nonce > 0 || !it.executed_tx_hash.is_empty()
            => Node, Terms;
        PausePayouts "resume" if !it.paused => Operator(Cashier), Terms;
        PausePayouts => Operator(Support), Terms;
        ReconcilePayouts => Node, Payment;
        ReportDifferences => Node, Terms;
        RepairDifference => Node, Payment;
        RecordWalletHistory => Node, Neutral;
        MoveFunds => Operator(Owner), Transfer;
        ReverseMove => Operator(Owner), Transfer;
        PayFeeRecipients => Node, Transfer;
        WithdrawFees => Operator(Owner), Transfer;
        ImportBalances => Node, Transfer;
        CreditMiners => Node, Transfer;
        SignPayee => Signature, Routing;

        SealSegment => Node, Neutral;
        StoreSegment => Node, Neutral;
        PruneSegment => Node, Neutral;
        DiscardSegment => Node, Neutral;

        ReserveSale => Node, Transfer;
        ApproveSale => Operator(Cashier), Approval;
        AttemptSale => Node, Approval;
        RecordSaleResult => Node, Payment;
        ResolveSale "reject" if it.from() == SaleState::Reserved => Operator(Cashier), Transfer;
        ResolveSale => Operator(Owner), Payment;
        SettleRefund => Node, Transfer;
        RecordSale => Node, Payment;
        PauseGateway "restore" if it.until_reconciled => Node, Terms;
        PauseGateway "resume" if !it.paused => Operator(Cashier), Terms;
        PauseGateway => Operator(Support), Terms;
        ReconcileGateway => Node, Terms;
        WaiveReconciliation => Operator(Owner), Terms;
        SignDestination => Signature, Routing;
        ConfirmDestination => Node, Routing;

        HoldAddress => Operator(Support), Terms;
        RequestPayout => Operator(Cashier), Terms;
        SetMinerPreferences => Operator(Cashier), Terms;
        OpenOwnerSession => Signature, Control;
        CloseOwnerSession => WalletSession, Control;
        ChangeByOwner => OwnerSession, Routing;
        CreateToken => Operator(Cashier), Terms;
        RevokeToken => Operator(Support), Terms;
        RequireToken => Operator(Cashier), Terms;
        BanWorker => Operator(Support), Terms;
        LiftBan => Operator(Support), Terms;
        ImposeBan => Operator(Support), Terms;
        LiftBroadBan => Operator(Support), Terms;

        RegisterUser => Public, Neutral;
        LogIn => Password, Control;
        RecordFailedLogin => Public, Neutral;
        ResetPassword => RecoveryMethod, Control;
        CreateUser => Node, Control;
        ChangeInvitation => Operator(Owner), Control;
        AcceptInvitation => Recipient, Control;
        Reseal => Node, Routing;
        // Deletes idle accounts together with their destinations.
        Sweep => Node, Control;

        ConfirmContact => Recipient, Control;
        Unsubscribe => Recipient, Neutral;
        CountMessage => Public, Neutral;
        RaiseNotifications => Node, Neutral;
        ClaimNotifications => Node, Neutral;
        RecordDeliveries => Node, Neutral;
    }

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
    let mut addresses = match body {
        Body::MoveFunds(command) if command.to() == Account::Mature => vec![&command.miner],
        Body::WithdrawFees(command) => vec![&command.miner],
        Body::AdoptBlock(command) => vec![&command.miner],
        Body::ImportBalances(command) if !command.is_undo => {
            command.balances.iter().map(|it| &it.miner).collect()
        }
        Body::ChangeSettings(command) => {
            let settings = command.settings.iter();
            settings.flat_map(|it| it.fee_recipients_bps.keys()).collect()
        }
        _ => Vec::new(),
    };
    addresses.retain(|address| !address.is_empty());
    addresses
}

/// Returns the minimum role that may issue a command from the panel, or `None` if no role may.
pub fn role_needed(body: &Body) -> Option<Role> {
    match path_of(body)?.access {
        Operator(role) => Some(role),
        RestrictedOwner => Some(Owner),
        _ => None,
    }
}
