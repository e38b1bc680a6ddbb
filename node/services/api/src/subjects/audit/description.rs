//! The one description of each audited change, with its old and new values where the ledger has
//! them. The admin panel, its search, its export and the command line all show these words.

use raftpool_base::time::MINUTE_MS;
use raftpool_ledger::StateError;
use raftpool_ledger::bans::BanTarget;
use raftpool_ledger::coin::{CoinParams, Currency};
use raftpool_ledger::command::{
    MoveFunds, PriceAction, RecordTrustChange, Scheme, SetPrice, Settings,
};
use raftpool_ledger::operators::role_name;
use raftpool_ledger::price::{format_nano, format_price};
use raftpool_ledger::text::{duration, pluralize};
use raftpool_ledger::view::{self, Audit, Change, LedgerView, UserAction};

use crate::branding;
use crate::foundation::admin::account_title;
use crate::foundation::dto::enums::ChangeKind;
use crate::settings::types::labelled_values;

/// Maximum number of audit entries that are read to find the settings before a change.
const EARLIER_ENTRIES_MAX: usize = 5_000;
const POOL_DEFAULT: &str = "pool default";
const UNSET: &str = "not set";

/// What a change did.
pub(super) struct Description {
    pub(super) kind: ChangeKind,
    /// The miner whom it concerns.
    pub(super) address: Option<String>,
    /// One fact per line.
    pub(super) details: Vec<String>,
    pub(super) amount_atomic: Option<u64>,
}

/// Describes one of the changes of an audit entry, and what the entry meant for payments.
pub(super) fn describe(
    view: &LedgerView<'_>,
    audit: &Audit,
    change: &Change,
) -> Result<Description, StateError> {
    let mut description = describe_values(view, audit, change)?;
    let undone = audit.undone.unwrap_or_default();
    if undone.stopped_atomic > 0 {
        let stopped = view.currency()?.amount(undone.stopped_atomic);
        description = description.detail(format!("stopped {stopped} that was waiting to be paid"));
    }
    if undone.too_late_atomic > 0 {
        let late = view.currency()?.amount(undone.too_late_atomic);
        description =
            description.detail(format!("too late for {late}, which was already signed or sent"));
    }
    Ok(description)
}

/// Describes the entry at `index` for the node's log, if it concerns funds or who is paid. Other
/// entries can name users and workers, which the log must not.
pub(crate) fn describe_funds(
    view: &LedgerView<'_>,
    index: u64,
) -> Result<Option<String>, StateError> {
    let audits = view.audits(Some(index.saturating_add(1)), 1)?;
    let mut facts = Vec::new();
    for audit in audits.iter().filter(|audit| audit.index == index) {
        for change in std::iter::once(&audit.change).chain(&audit.more) {
            let Description { address, details, amount_atomic, .. } =
                describe(view, audit, change)?;
            let decides_payments = matches!(
                change,
                Change::Settings(_)
                    | Change::PriceSet(_)
                    | Change::AddressHeld(_)
                    | Change::PayoutRequested(_)
                    | Change::MoveConfirmed(_)
            );
            if amount_atomic.is_some() || decides_payments {
                facts.extend(details.into_iter().chain(address.map(|it| format!("miner {it}"))));
            }
        }
    }
    Ok((!facts.is_empty()).then(|| facts.join("; ")))
}

#[allow(clippy::too_many_lines, reason = "a table with one entry per change")]
fn describe_values(
    view: &LedgerView<'_>,
    audit: &Audit,
    change: &Change,
) -> Result<Description, StateError> {
    use ChangeKind as Kind;
    let params = view.coin_params()?.unwrap_or(CoinParams::DEFAULT);
    let currency = params.currency;
    let bare = Description::new;
    let subject = |kind, subject: &str| bare(kind).detail(subject);
    let of_miner = |kind, miner: &str| bare(kind).address(miner);
    let block = |kind, hash: &[u8], atomic| subject(kind, &hex::encode(hash)).sum(currency, atomic);
    let length = |until_ms| format!("for {}", rounded_duration(audit.time_ms, until_ms));
    Ok(match change {
        Change::Settings(after) => {
            let before = view.settings_before(audit.index, EARLIER_ENTRIES_MAX)?;
            bare(Kind::SettingsChanged).details(setting_changes(&params, before.as_ref(), after))
        }
        Change::BrandingChanged(it) => {
            let [before, after] = branding::types::labelled_values(it);
            let lines = differences(&before, &after);
            bare(Kind::BrandingChanged).details(lines)
        }
        Change::NodeInvitation(it) if it.is_cancelled => {
            subject(Kind::InvitationRevoked, &format!("invitation {} for a node", it.id))
        }
        Change::NodeInvitation(it) => {
            let kind = if it.node_id == 0 { Kind::NodeInvited } else { Kind::NodeJoined };
            subject(kind, &invitation_summary(it))
        }
        Change::TrustChanged(it) => subject(Kind::TrustChanged, &trust_summary(it)),
        Change::TimeRewound(by_ms) => {
            bare(Kind::TimeRewound).detail(format!("by {}", duration(*by_ms)))
        }
        Change::UserManaged(it) => {
            // The account's current name, for as long as it exists.
            let name = view.user(it.user_id)?.map_or_else(|| it.name.clone(), |user| user.name);
            let managed = view::UserManaged { name, ..it.clone() };
            subject(user_change_kind(it.action()), &user_summary(&managed, audit))
        }

        Change::CoinClosed(true) => bare(Kind::CoinClosed),
        Change::CoinClosed(false) => bare(Kind::CoinReopened),
        Change::Paused(true) => bare(Kind::PayoutsPaused),
        Change::Paused(false) => bare(Kind::PayoutsResumed),
        Change::PauseEnded(id) => bare(Kind::PauseEnded).detail(format!("pause {id}")),
        Change::PayoutsReconciled(true) => bare(Kind::PayoutsReconciled),
        Change::PayoutsReconciled(false) => bare(Kind::PayoutsReconciled).detail("in part"),
        Change::DifferenceRepaired(it) => {
            let kind = it.kind().as_str_name().to_lowercase().replace('_', " ");
            let text = format!("{kind} {}", hex::encode(&it.hash));
            subject(Kind::PayoutsReconciled, text.trim_end()).sum(currency, it.amount_atomic)
        }
        Change::PayoutApproved(id) => payout(view, Kind::PayoutApproved, *id)?,
        Change::PayoutRejected(id) => payout(view, Kind::PayoutRejected, *id)?,
        Change::PayoutReleased(id) => payout(view, Kind::PayoutReleased, *id)?,
        Change::PayoutAbandoned(id) => payout(view, Kind::PayoutAbandoned, *id)?,
        Change::Gateway(it) if it.miner.is_empty() => subject(it.event().into(), &it.summary),
        Change::Gateway(it) => subject(it.event().into(), &it.summary)
            .address(&it.miner)
            .sum(currency, it.amount_atomic),
        Change::PriceSet(it) => price(it, audit),

        Change::FundsMoved(it) if view.is_fee_withdrawal(audit.index)? => {
            moved(bare(Kind::FeesWithdrawn), currency, it)
        }
        Change::FundsMoved(it) => moved(bare(Kind::FundsMoved), currency, it),
        Change::MoveReversed(it) => {
            let original = it.original.clone().unwrap_or_default();
            let opposite = MoveFunds { from: original.to, to: original.from, ..original };
            moved(
                bare(ChangeKind::of_reversal(view.reversal_action(it.index)?)),
                currency,
                &opposite,
            )
            .detail(format!("reverses log index {}", it.index))
        }
        Change::MoveConfirmed(index) => {
            bare(Kind::MoveConfirmed).detail(format!("ends the wait of log index {index}"))
        }
        Change::BalancesImported(it) => {
            let kind = if it.is_undone { Kind::ImportUndone } else { Kind::BalancesImported };
            bare(kind).detail(pluralize(it.miners, "miner")).sum(currency, it.amount_atomic)
        }

        Change::StrayAcknowledged(it) => block(Kind::BlockAcknowledged, &it.hash, it.amount_atomic),
        Change::BlockConfirmed(it) => block(Kind::BlockConfirmed, &it.hash, it.amount_atomic),
        Change::BlockAdopted(it) => block(Kind::BlockDistributed, &it.hash, it.amount_atomic),
        Change::BlockDiscarded(hash) => subject(Kind::BlockDiscarded, &hex::encode(hash)),

        Change::AddressHeld(it) if it.is_held => of_miner(Kind::AddressHeld, &it.miner),
        Change::AddressHeld(it) if it.hold_id > 0 => {
            of_miner(Kind::AddressNotHeld, &it.miner).detail(format!("hold {}", it.hold_id))
        }
        Change::AddressHeld(it) => of_miner(Kind::AddressNotHeld, &it.miner),
        Change::PayoutRequested(miner) => of_miner(Kind::PayoutRequested, miner),
        Change::PreferencesSet(it) => {
            let values = preferences(currency, it.payout_threshold_atomic, it.scheme());
            of_miner(Kind::PreferencesSet, &it.miner)
                .details(listing(&values))
                .amount(it.payout_threshold_atomic)
        }
        Change::PreferencesChanged(it) => {
            let before = preferences(currency, it.threshold_before_atomic, it.scheme_before());
            let after = preferences(currency, it.threshold_after_atomic, it.scheme_after());
            of_miner(Kind::PreferencesSet, &it.miner)
                .details(differences(&before, &after))
                .amount(it.threshold_after_atomic)
        }
        Change::TokenCreated(it) => {
            of_miner(Kind::TokenCreated, &it.miner).detail(token(&it.token_id, &it.label))
        }
        Change::TokenRevoked(it) => {
            of_miner(Kind::TokenRevoked, &it.miner).detail(token(&it.token_id, &it.label))
        }
        Change::TokenRequired(it) if it.is_required => of_miner(Kind::TokenRequired, &it.miner),
        Change::TokenRequired(it) => of_miner(Kind::TokenNotRequired, &it.miner),

        Change::WorkerBanned(it) => of_miner(Kind::WorkerBanned, &it.miner)
            .detail(format!("worker {}", it.worker))
            .detail(length(it.until_ms)),
        Change::BanLifted(it) => {
            of_miner(Kind::BanLifted, &it.miner).detail(format!("worker {}", it.worker))
        }
        Change::BroadBanImposed(it) => match BanTarget::read(&it.miner, &it.network)? {
            BanTarget::Address(address) => of_miner(Kind::AddressBanned, &address),
            BanTarget::Network(network) => subject(Kind::NetworkBanned, &network.to_string()),
        }
        .detail(length(it.until_ms)),
        Change::BroadBanLifted(it) => match BanTarget::read(&it.miner, &it.network)? {
            BanTarget::Address(address) => {
                of_miner(Kind::BanLifted, &address).detail("all workers")
            }
            BanTarget::Network(network) => subject(Kind::BanLifted, &network.to_string()),
        },
    })
}

impl Description {
    fn new(kind: ChangeKind) -> Self {
        Self { kind, address: None, details: Vec::new(), amount_atomic: None }
    }

    fn address(self, address: &str) -> Self {
        Self { address: (!address.is_empty()).then(|| address.to_owned()), ..self }
    }

    fn amount(self, amount_atomic: u64) -> Self {
        Self { amount_atomic: Some(amount_atomic), ..self }
    }

    /// Sets the amount, and adds it as a line.
    fn sum(self, currency: Currency, amount_atomic: u64) -> Self {
        self.amount(amount_atomic).detail(currency.amount(amount_atomic).to_string())
    }

    fn detail(self, line: impl Into<String>) -> Self {
        self.details(vec![line.into()])
    }

    fn details(mut self, lines: Vec<String>) -> Self {
        self.details.extend(lines);
        self
    }
}

fn payout(view: &LedgerView<'_>, kind: ChangeKind, id: u64) -> Result<Description, StateError> {
    let description = Description::new(kind).detail(format!("payout {id}"));
    let Some(payout) = view.payout(id)? else {
        return Ok(description);
    };
    let debit_atomic: u64 = payout.payees.iter().map(|payee| payee.debit_atomic).sum();
    let debit = view.currency()?.amount(debit_atomic);
    Ok(description.amount(debit_atomic).detail(match kind {
        // An approval moves nothing, and the payout may still be rejected.
        ChangeKind::PayoutApproved => format!("for {debit}"),
        _ => format!("{debit} returned to balances"),
    }))
}

fn price(change: &SetPrice, audit: &Audit) -> Description {
    let description = Description::new(change.action().into());
    let Some(price) = &change.price else {
        return description;
    };
    let replaced = audit.replaced_price.as_ref().filter(|_| change.action() != PriceAction::Clear);
    let description = description.detail(match replaced {
        Some(old) => {
            let (from, to) = (format_nano(old.price_nano), format_price(price));
            format!("from {from} {} to {to}", old.currency)
        }
        None => format_price(price),
    });
    if price.expires_at_ms <= price.set_at_ms {
        return description;
    }
    description.detail(format!("for {}", rounded_duration(price.set_at_ms, price.expires_at_ms)))
}

fn moved(description: Description, currency: Currency, funds: &MoveFunds) -> Description {
    let (from, to) = (account_title(funds.from()), account_title(funds.to()));
    description
        .address(&funds.miner)
        .amount(funds.amount_atomic)
        .detail(format!("{} from {from} to {to}", currency.amount(funds.amount_atomic)))
}

fn token(id: &[u8], label: &str) -> String {
    match label {
        "" => format!("token {}", hex::encode(id)),
        label => format!("token {} ({label})", hex::encode(id)),
    }
}

/// A ban's end is computed a moment before the ledger records it, so this rounds to minutes.
fn rounded_duration(from_ms: u64, until_ms: u64) -> String {
    match until_ms.saturating_sub(from_ms) {
        short_ms @ ..MINUTE_MS => duration(short_ms),
        long_ms => duration(long_ms.saturating_add(MINUTE_MS / 2) / MINUTE_MS * MINUTE_MS),
    }
}

fn preferences(currency: Currency, threshold_atomic: u64, scheme: Scheme) -> Vec<(String, String)> {
    let threshold = match threshold_atomic {
        0 => POOL_DEFAULT.to_owned(),
        atomic => currency.amount(atomic).to_string(),
    };
    let scheme = match scheme {
        Scheme::Unspecified => POOL_DEFAULT.to_owned(),
        Scheme::Solo => "Solo".to_owned(),
        other => view::scheme_name(other).to_uppercase(),
    };
    vec![("Minimum payout".to_owned(), threshold), ("Scheme".to_owned(), scheme)]
}

/// Lists all values if the earlier settings are unknown, as they are for the first.
fn setting_changes(
    params: &CoinParams,
    before: Option<&Settings>,
    after: &Settings,
) -> Vec<String> {
    let after = labelled_values(params, after);
    match before {
        Some(before) => differences(&labelled_values(params, before), &after),
        None => listing(&after),
    }
}

fn listing(values: &[(String, String)]) -> Vec<String> {
    values.iter().map(|(label, value)| format!("{label}: {value}")).collect()
}

/// Returns a line for each label whose value differs. A label that is missing is not set.
fn differences(before: &[(String, String)], after: &[(String, String)]) -> Vec<String> {
    fn value<'a>(values: &'a [(String, String)], label: &str) -> Option<&'a str> {
        values.iter().find(|(known, _)| known == label).map(|(_, value)| value.as_str())
    }
    let removed = before.iter().filter(|(label, _)| value(after, label).is_none());
    let lines: Vec<String> = after
        .iter()
        .chain(removed)
        .map(|(label, _)| (label, value(before, label), value(after, label)))
        .filter(|(_, old, new)| old != new)
        .map(|(label, old, new)| {
            format!("{label}: from {} to {}", old.unwrap_or(UNSET), new.unwrap_or(UNSET))
        })
        .collect();
    if lines.is_empty() { vec!["no value changed".to_owned()] } else { lines }
}

fn user_change_kind(action: UserAction) -> ChangeKind {
    match action {
        UserAction::Created => ChangeKind::AccountCreated,
        UserAction::RoleSet => ChangeKind::RoleSet,
        UserAction::Activated => ChangeKind::AccountActivated,
        UserAction::Suspended => ChangeKind::AccountSuspended,
        UserAction::Unlocked => ChangeKind::AccountUnlocked,
        UserAction::FactorsRemoved => ChangeKind::FactorsRemoved,
        UserAction::CredentialsEnded => ChangeKind::AccountLoggedOut,
        UserAction::Deleted => ChangeKind::AccountDeleted,
        UserAction::PasswordSet => ChangeKind::PasswordSet,
        UserAction::PayeeConfirmed => ChangeKind::PayeeConfirmed,
        UserAction::FactorsChanged => ChangeKind::FactorsChanged,
        UserAction::Invited => ChangeKind::OperatorInvited,
        UserAction::InvitationRevoked => ChangeKind::InvitationRevoked,
    }
}

fn user_summary(managed: &view::UserManaged, audit: &Audit) -> String {
    let name = match managed.name.as_str() {
        "" => format!("account {:016x}", managed.user_id),
        name => name.to_owned(),
    };
    match managed.action() {
        UserAction::RoleSet if managed.role_before == Some(managed.role) => {
            // Only the command line ends a new operator's waiting periods.
            let effect = if audit.author_id.is_none() { "confirmed" } else { "unchanged" };
            format!("{name}, role {} {effect}", role_name(managed.role()))
        }
        UserAction::RoleSet if managed.role_before.is_some() => {
            let [from, to] = [managed.role_before(), managed.role()].map(role_name);
            format!("{name}, role from {from} to {to}")
        }
        UserAction::Created | UserAction::RoleSet | UserAction::Invited => {
            format!("{name}, role {}", role_name(managed.role()))
        }
        _ => name,
    }
}

fn invitation_summary(invitation: &view::NodeInvitationAudit) -> String {
    let view::NodeInvitationAudit { id, replaces_node_id, node_id, address, .. } = invitation;
    let joined = (*node_id != 0).then(|| format!(", node {node_id} at {address}"));
    let replaces = (*replaces_node_id != 0).then(|| format!(", replaces node {replaces_node_id}"));
    let role = if invitation.is_mining_only { ", mining only" } else { "" };
    format!("invitation {id}{}{}{role}", joined.unwrap_or_default(), replaces.unwrap_or_default())
}

fn trust_summary(change: &RecordTrustChange) -> String {
    use raftpool_ledger::command::record_trust_change::Kind;
    let node = format!("node {}", change.node_id);
    let authority = hex::encode(&change.authority_fingerprint);
    match change.kind() {
        Kind::RotationAllowed => format!("{node} allows a rotation without the CA key"),
        Kind::RotationStarted => format!("{node} began to rotate to CA {authority}"),
        Kind::RotationFinished => format!("{node} rotated to CA {authority}"),
        Kind::CertificatesRevoked => format!("earlier certificates of {node} were revoked"),
        Kind::NodeRestricted => format!("{node} was restricted to mining"),
        Kind::Unspecified => node,
    }
}
