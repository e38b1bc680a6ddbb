//! The names of changes and ledger accounts, as operators read them.

use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::Account;
use raftpool_ledger::view::WaitingMove;

use crate::foundation::dto::enums::ChangeKind as Kind;

/// Returns the name of a kind of change in the admin panel, its exports and the command line.
pub(crate) fn title(kind: Kind) -> &'static str {
    match kind {
        Kind::SettingsChanged => "Settings changed",
        Kind::BrandingChanged => "Branding changed",
        Kind::CoinClosed => "Coin closed",
        Kind::CoinReopened => "Coin reopened",
        Kind::PauseEnded => "One of several pauses ended",
        Kind::PayoutsPaused => "Payouts paused",
        Kind::PayoutsResumed => "Payouts resumed",
        Kind::PayoutsReconciled => "Payouts reconciled",
        Kind::PayoutApproved => "Payout approved",
        Kind::PayoutRejected => "Payout rejected",
        Kind::PayoutAbandoned => "Payout abandoned",
        Kind::PayoutReleased => "Payout cancelled",
        Kind::AddressHeld => "Hold placed",
        Kind::AddressNotHeld => "Hold removed",
        Kind::PayoutRequested => "Payout requested",
        Kind::PreferencesSet => "Payout settings changed",
        Kind::TokenCreated => "Token created",
        Kind::TokenRevoked => "Token revoked",
        Kind::TokenRequired => "Token required",
        Kind::TokenNotRequired => "Token made optional",
        Kind::BanLifted => "Ban lifted",
        Kind::BlockAcknowledged => "Block acknowledged",
        Kind::BlockConfirmed => "Block confirmed",
        Kind::BlockDistributed => "Block distributed",
        Kind::BlockDiscarded => "Block discarded",
        Kind::FundsMoved => "Funds moved",
        Kind::MoveReversed => "Move reversed",
        Kind::MoveConfirmed => "Move confirmed",
        Kind::FeesWithdrawn => "Fees withdrawn",
        Kind::CreditReversed => "Credit reversed",
        Kind::WithdrawalReversed => "Withdrawal reversed",
        Kind::BalancesImported => "Balances imported",
        Kind::ImportUndone => "Import undone",
        Kind::TimeRewound => "Ledger time rewound",
        Kind::NodeInvited => "Node invited",
        Kind::NodeJoined => "Node joined",
        Kind::TrustChanged => "Trust between nodes changed",
        Kind::GatewayChanged => "Gateway or payment changed",
        Kind::GatewayPaused => "Gateway paused",
        Kind::GatewayResumed => "Gateway resumed",
        Kind::GatewayReconciled => "Gateway reconciled",
        Kind::ReconciliationWaived => "Reconciliation waived",
        Kind::DestinationConfirmed => "Destination confirmed",
        Kind::SaleApproved => "Gateway payment approved",
        Kind::SaleRejected => "Gateway payment rejected",
        Kind::SaleResolved => "Gateway payment resolved",
        Kind::SaleRecorded => "Gateway payment recorded",
        Kind::RefundSettled => "Refund settled",
        Kind::PriceSet => "Manual price set",
        Kind::PriceAccepted => "Held price accepted",
        Kind::PriceCleared => "Manual price cleared",
        Kind::WorkerBanned => "Worker banned",
        Kind::AddressBanned => "Address banned",
        Kind::NetworkBanned => "IP address banned",
        Kind::AccountCreated => "Account created",
        Kind::OperatorInvited => "Operator invited",
        Kind::InvitationRevoked => "Invitation revoked",
        Kind::AccountActivated => "Account activated",
        Kind::AccountSuspended => "Account suspended",
        Kind::AccountUnlocked => "Account unlocked",
        Kind::AccountLoggedOut => "Account logged out",
        Kind::AccountDeleted => "Account deleted",
        Kind::RoleSet => "Role changed",
        Kind::FactorsRemoved => "2FA reset",
        Kind::PasswordSet => "Password set",
        Kind::PayeeConfirmed => "Commission address confirmed",
        Kind::FactorsChanged => "2FA methods changed",
    }
}

pub(crate) fn account_title(account: Account) -> &'static str {
    match account {
        Account::Unspecified => "Unknown account",
        Account::Income => "Settled blocks",
        Account::Expected => "Expected block rewards",
        Account::Deposits => "Deposits",
        Account::Reconciled => "Reconciled",
        Account::Debt => "Miner debt",
        Account::Mature => "Miner balances",
        Account::InFlight => "Sending",
        Account::Paid => "Paid",
        Account::NetworkFees => "Network fees paid",
        Account::Immature => "Confirming blocks",
        Account::Undistributed => "Awaiting distribution",
        Account::FeesPplns => "PPLNS fee balance",
        Account::FeesSolo => "Solo fee balance",
        Account::FeesPps => "PPS fee balance",
        Account::FeesFpps => "FPPS fee balance",
        Account::Reserve => "Reserve",
        Account::Rounding => "Rounding",
        Account::Donations => "Donations",
        Account::FeeBudget => "Set aside for network fees",
        Account::NetworkFeesPool => "Network fees paid by the pool",
        Account::Incentives => "Set aside for incentives",
        Account::Bonus => "Bonus pool",
        Account::Selling => "In open gateway payments",
        Account::Sold => "Sold to the pool",
        Account::Exchanged => "Paid for in fiat",
        Account::Bought => "Bought from miners",
        Account::Losses => "Losses",
    }
}

/// Lists what waits because one operator has made a change in the panel.
pub(crate) fn what_waits(moved: &WaitingMove, currency: Currency) -> String {
    let miner = &moved.miner;
    let funds = |amount_atomic: u64, place: &str| {
        (amount_atomic > 0).then(|| format!("{} in {place}", currency.amount(amount_atomic)))
    };
    let parts = [
        funds(moved.balance_atomic, &format!("the balance of {miner}")),
        funds(moved.fees_atomic, "the fee accounts"),
        funds(moved.bonus_atomic, "the bonus pool"),
        (moved.block_number > 0).then(|| format!("the block reward of {miner}")),
        moved.changes_fee_recipients.then(|| "the daily credit to the fee recipients".to_owned()),
        moved.changes_bonus.then(|| "the next bonus".to_owned()),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(" and ")
}
