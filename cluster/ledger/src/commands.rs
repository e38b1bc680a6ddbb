//! The command table: each command's name, required command version and handler.

use crate::accounts::{funds, opening, pool_fees, reversal};
use crate::coin::CoinId;
use crate::command::Settings;
use crate::command::by_user::Change;
use crate::command::command::Body;
use crate::command::manage_user::Action;
use crate::draft::Draft;
use crate::error::CommandError;
use crate::{
    Outcome, Rejection, Rule, UserRejection, archive, bans, blocks, incentives, key,
    miner_settings, network, notifications, operators, owners, payouts, price, restore, rewind,
    sales, settings, shares, strays, sweep, tokens, users, version,
};

/// Generates the lookup and dispatch functions from the command table.
///
/// A row consists of the command's message, its reason field in parentheses if it has one, its
/// name, its rule and its handler. A row may also require later rules conditionally,
/// because an older release would drop a field that it does not know.
macro_rules! commands {
    (($draft:ident, $settings:ident, $command:ident) $(
        $kind:ident $(($reason:ident))? $name:literal
        $rule:ident $(, $later:ident if $is_set:expr)* => $apply:expr;
    )*) => {
        /// The names of all commands.
        pub const COMMAND_NAMES: &[&str] = &[$($name,)*];

        /// Returns the name of a command for logs and messages.
        pub fn command_name(body: &Body) -> &'static str {
            match body {
                $(Body::$kind(_) => $name,)*
            }
        }

        #[allow(unused_variables)]
        fn own_version(body: &Body) -> u32 {
            match body {
                $(Body::$kind($command) => {
                    Rule::$rule.version()$(.max(if $is_set { Rule::$later.version() } else { 0 }))*
                })*
            }
        }

        /// Returns the command's reason, if it has such a field.
        fn own_reason(body: &Body) -> Option<&String> {
            match body {
                $(Body::$kind(_command) => first!($(&_command.$reason)?),)*
            }
        }

        fn own_reason_mut(body: &mut Body) -> Option<&mut String> {
            match body {
                $(Body::$kind(_command) => first!($(&mut _command.$reason)?),)*
            }
        }

        fn apply(
            $draft: &mut Draft<'_>,
            $settings: &Settings,
            body: &Body,
        ) -> Result<Outcome, CommandError> {
            match body {
                $(Body::$kind($command) => $apply,)*
            }
        }
    };
}

macro_rules! first {
    () => {
        None
    };
    ($reason:expr) => {
        Some($reason)
    };
}

commands! { (draft, settings, command)
    ChangeSettings(reason) "change_settings" Initial,
        Accounts if command.settings.as_ref().is_some_and(settings::uses_accounts),
        Incentives if command.settings.as_ref().is_some_and(|it| it.incentives.is_some()),
        SettingsConflicts if command.replaces.is_some(),
        OperatorSecondFactor if command.settings.as_ref().is_some_and(|it| it.operator_second_factor != 0),
        FeeRecipients if command.settings.as_ref().is_some_and(|it| !it.fee_recipients_bps.is_empty()),
        Archive if command.settings.as_ref().is_some_and(archive::is_configured),
        Sales if command.settings.as_ref().is_some_and(sales::settings::is_configured) =>
        settings::change::apply(draft, command);
    // This command raises the version, so its proposer checks with every member instead.
    FinalizeVersion(reason) "finalize_version" Finalization => version::finalize::apply(draft, command);
    RecordRestore(reason) "begin_anew" RestoreRecord => restore::begin(draft, command);
    RewindTime(reason) "rewind_time" TimeRewind => rewind::rewind(draft, command);
    AddCoin(reason) "add_coin" Coins, Archive if command.settings.as_deref().is_some_and(archive::is_configured),
        Sales if command.settings.as_deref().is_some_and(sales::settings::is_configured),
        DefaultCoin if crate::coin::registry::sets_default(command) =>
        crate::coin::registry::add(draft, command);
    MoveWallet(reason) "move_wallet" WalletMove => crate::wallet_move::apply(draft, settings, command);
    InviteNode(reason) "invite_node" NodeInvitations => crate::node_invitations::invite(draft, command);
    RedeemNodeInvitation "redeem_node_invitation" NodeInvitations =>
        crate::node_invitations::redeem(draft, command);
    CancelNodeInvitation(reason) "cancel_node_invitation" InvitationCancellation =>
        crate::node_invitations::cancel(draft, command);
    SetBranding(reason) "set_branding" Branding, HeadlineCoin if command.headline_coin != 0 =>
        crate::branding::set(draft, command);

    CreditShares "credit_shares" Initial, LoginReferrals if command.shares.iter().any(shares::has_referral_code),
        JobTerms if command.shares.iter().any(|it| it.rates.is_some()) =>
        shares::credit(draft, settings, command);
    RecordBlock "record_block" Initial, LoginReferrals if command.share.iter().any(shares::has_referral_code),
        JobTerms if command.share.iter().any(|it| it.rates.is_some()) =>
        blocks::record(draft, settings, command);
    // An older release would not record who confirmed a block, or why.
    SettleBlock(reason) "settle_block" Initial, BlockConfirmation if !command.reason.is_empty() =>
        blocks::settle(draft, settings, command);
    DistributeBlock "distribute_block" Initial => blocks::distribute(draft, settings, command);
    DistributeBlocks "distribute_blocks" JointDistribution => blocks::distribute_several(draft, settings, command);
    OrphanBlock(reason) "orphan_block" Initial, Corrections if command.is_manual => blocks::orphan(draft, command);
    ReopenBlock(reason) "reopen_block" Initial => blocks::reopen(draft, command);
    ReportBlock "report_block" Initial => strays::report(draft, command);
    AcknowledgeBlock(reason) "acknowledge_block" Initial => strays::acknowledge(draft, command);
    AdoptBlock(reason) "adopt_block" Corrections => strays::adoption::adopt(draft, settings, command);
    PublishNetworkSample "publish_network_sample" Initial => network::publish(draft, command);
    SetPrice(reason) "set_price" Prices => price::set(draft, command);

    ReservePayout "reserve_payout" Initial, OutputPayouts if payouts::inputs::reservation_uses_outputs(command) =>
        payouts::reserve_payout(draft, settings, command);
    ApprovePayout(reason) "approve_payout" Initial => payouts::approve(draft, command);
    RejectPayout(reason) "reject_payout" Initial => payouts::reject(draft, command);
    SignPayout "sign_payout" Initial, OutputPayouts if !command.coin_data.is_empty() => payouts::sign(draft, command);
    ConfirmPayout "confirm_payout" Initial => payouts::confirm(draft, command);
    ReleasePayout(reason) "release_payout" Initial, CompleteAuditLog if command.is_manual =>
        payouts::release(draft, command);
    AbandonPayout(reason) "abandon_payout" Initial => payouts::abandon(draft, command);
    // An older release would let payouts resume without a reconciliation.
    PausePayouts(reason) "pause_payouts" Initial, Reconciliation if command.until_reconciled =>
        payouts::pause(draft, command);
    ReconcilePayouts(reason) "reconcile_payouts" Reconciliation,
        OutputPayouts if command.spend.as_ref().is_some_and(payouts::inputs::spend_uses_outputs),
        Repairs if command.spend.as_ref().is_some_and(|it| it.is_written_off && it.inputs.is_empty()) =>
        payouts::reconcile(draft, settings, command);
    ReportDifferences "report_differences" Repairs => crate::differences::report(draft, command);
    RepairDifference(reason) "repair_difference" Repairs =>
        crate::differences::repair(draft, settings, command);
    RecordWalletHistory "record_wallet_history" WalletHistory, WalletRescan if command.rescanned_topoheight > 0 =>
        payouts::wallet_history::record(draft, settings, command);
    MoveFunds(reason) "move_funds" Initial, Incentives if funds::involves_bonus_pool(command),
        Corrections if funds::is_correction(command), Sales if funds::moves_bought_coins(command) =>
        funds::move_funds(draft, settings, command);
    ReverseMove(reason) "reverse_move" Corrections => reversal::reverse(draft, command);
    PayFeeRecipients "pay_fee_recipients" FeeRecipients => pool_fees::pay_recipients(draft, settings, command);
    WithdrawFees(reason) "withdraw_fees" FeeRecipients => pool_fees::withdraw(draft, settings, command);
    ImportBalances(reason) "import_balances" Imports => opening::import(draft, settings, command);
    CreditMiners "credit_miners" Incentives => incentives::run::step(with_accounts(draft)?, settings, command);
    SignPayee "sign_payee" PayeeSignatures => incentives::consent::sign(draft, command);

    SealSegment "seal_segment" Archive => archive::segments::seal(draft, command);
    StoreSegment "store_segment" Archive => archive::segments::store(draft, command);
    PruneSegment "prune_segment" Archive => archive::prune::step(draft, command);
    DiscardSegment "discard_segment" Archive => archive::segments::discard(draft, command);

    ReserveSale "reserve_sale" Sales => sales::reservation::reserve(draft, settings, command);
    ApproveSale(reason) "approve_sale" Sales => sales::reservation::approve(draft, command);
    AttemptSale "attempt_sale" Sales => sales::progress::attempt(draft, command);
    RecordSaleResult(reason) "note_sale" Sales, Refunds if sales::progress::uses_refunds_or_retries(command) =>
        sales::progress::record_result(draft, command);
    SettleRefund(reason) "settle_refund" Refunds => sales::refund::settle(draft, settings, command);
    ResolveSale(reason) "resolve_sale" Sales => sales::progress::resolve(draft, command);
    RecordSale(reason) "record_sale" Sales => sales::restore::record(draft, command);
    PauseGateway(reason) "pause_gateway" Sales => sales::gateway::pause(draft, command);
    ReconcileGateway "reconcile_gateway" Sales => sales::gateway::reconcile(draft, command);
    WaiveReconciliation(reason) "waive_reconciliation" Sales => sales::gateway::waive(draft, command);
    ConfirmDestination(reason) "confirm_destination" Sales => sales::destination::confirm(draft, command);
    SignDestination "sign_destination" DestinationSignatures => sales::destination::sign(draft, command);

    HoldAddress(reason) "hold_address" Initial => miner_settings::hold(draft, command);
    RequestPayout(reason) "request_payout" PayoutRequests => payouts::request::create(draft, command);
    SetMinerPreferences(reason) "set_miner_preferences" Initial =>
        miner_settings::prefer(draft, settings, command);
    OpenOwnerSession "open_owner_session" Initial => owners::open(draft, command);
    CloseOwnerSession "close_owner_session" Initial => owners::close(draft, command);
    ChangeByOwner "change_by_owner" Initial, Incentives if !command.referral_code.is_empty(),
        SensitiveChanges if command.evicts_account, DestinationSignatures if command.removes_destination,
        RetiredWorkers if command.retired_worker.is_some() =>
        owners::change::apply(draft, settings, command);
    CreateToken(reason) "make_token" Initial => tokens::create(draft, command);
    RevokeToken(reason) "revoke_token" Initial => tokens::revoke(draft, command);
    RequireToken(reason) "require_token" Initial => tokens::require(draft, command);
    BanWorker(reason) "ban_worker" Initial => bans::ban(draft, command);
    LiftBan(reason) "lift_ban" Initial => bans::lift(draft, command);
    ImposeBan(reason) "impose_ban" BroadBans => bans::broad::create(draft, command);
    LiftBroadBan(reason) "lift_broad_ban" BroadBans => bans::broad::lift(draft, command);

    RegisterUser "register_user" Accounts => users::register(with_accounts(draft)?, settings, command);
    LogIn "log_in" Accounts, LoginSources if command.proof.as_ref().is_some_and(|it| it.source.is_some()) =>
        users::log_in(with_accounts(draft)?, command);
    RecordFailedLogin "note_failed_log_in" Accounts, LoginSources if command.source.is_some() =>
        users::record_failure(with_accounts(draft)?, command);
    ResetPassword "reset_password" Accounts => users::reset_password(with_accounts(draft)?, command);
    ByUser "by_user" Accounts,
        SensitiveChanges if matches!(command.change, Some(Change::SecureAccount(_))),
        LoginSources if matches!(&command.change, Some(Change::StepUp(proof)) if proof.source.is_some()),
        Sales if users::concerns_destination(command),
        SecuredAccounts if matches!(command.change, Some(Change::SecureAndRemove(_))) =>
        users::change(with_accounts(draft)?, command);
    CreateUser(reason) "create_user" Accounts => operators::create(with_accounts(draft)?, command);
    ManageUser(reason) "manage_user" Accounts, PayeeSignatures if matches!(command.action, Some(Action::ConfirmPayee(_))) =>
        operators::manage(with_accounts(draft)?, command);
    ChangeInvitation(reason) "change_invitation" OperatorInvitations =>
        operators::invitations::change(with_accounts(draft)?, command);
    AcceptInvitation "accept_invitation" OperatorInvitations =>
        operators::invitations::accept(with_accounts(draft)?, command);
    ByOperator "by_operator" Accounts => operators::run_as_operator(with_accounts(draft)?, settings, command);
    Reseal "reseal" Reencryption => users::reseal::reseal(with_accounts(draft)?, command);
    Sweep "sweep" Accounts => sweep::sweep(with_accounts(draft)?, command);

    ConfirmContact "confirm_contact" Accounts => notifications::contacts::confirm(with_accounts(draft)?, command);
    Unsubscribe "unsubscribe" Accounts => notifications::contacts::unsubscribe(with_accounts(draft)?, command);
    CountMessage "count_message" Accounts => notifications::contacts::count_message(with_accounts(draft)?, command);
    RaiseNotifications "raise_notices" Accounts => notifications::reports::raise(with_accounts(draft)?, command);
    ClaimNotifications "claim_notices" Accounts => notifications::delivery::claim(with_accounts(draft)?, command);
    RecordDeliveries "note_notices" Accounts => notifications::delivery::record_results(with_accounts(draft)?, command);
}

/// Returns the minimum version that the cluster must have finalized before a command may be
/// proposed.
pub fn version_needed(body: &Body) -> u32 {
    own_version(body).max(inner_body(body).map_or(0, own_version))
}

/// Returns the coin under which a command runs. Pool-wide commands always run under the default
/// coin, which holds the pool-wide settings and their audit log.
pub(crate) fn coin_for(body: &Body, requested: CoinId) -> CoinId {
    match body {
        Body::FinalizeVersion(_)
        | Body::RecordRestore(_)
        | Body::RewindTime(_)
        | Body::AddCoin(_)
        | Body::SetBranding(_)
        | Body::InviteNode(_)
        | Body::CancelNodeInvitation(_)
        | Body::RedeemNodeInvitation(_)
        | Body::RegisterUser(_)
        | Body::CreateUser(_)
        | Body::ManageUser(_)
        | Body::ChangeInvitation(_)
        | Body::AcceptInvitation(_) => CoinId::DEFAULT,
        _ => requested,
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
        Body::AddCoin(command) => crate::coin::registry::sets_default(command),
        _ => matches!(body, Body::ChangeSettings(_) | Body::FinalizeVersion(_)),
    };
    let settings = match draft.get(&key::settings())? {
        None if !is_bootstrap => return Err(Rejection::NoSettings.into()),
        settings => settings.unwrap_or_default(),
    };
    payouts::approval::watch(draft, &settings, body)?;
    apply(draft, &settings, body)
}

#[cfg(test)]
mod tests;
