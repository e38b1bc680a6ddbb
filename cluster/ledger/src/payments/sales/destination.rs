//! Fiat payment destinations of addresses.
//!
//! Sales own the destination, because it decides who is paid and each sale's result changes it.
//! Commands of users and operators call this module. It is stored in the owner's account, and ends
//! with the ownership or the account. Changing it moves no funds: the leader cancels any unsent
//! sale.
//!
//! Guarantee P13: the account can only propose a destination. It takes effect once the address's
//! wallet signs for it, and the signature lapses whenever the account may have been compromised.

use raftpool_base::time::{DAY_MS, WEEK_MS};
use raftpool_proto::command::{
    ConfirmDestination, SaleState, SecurityEvent, SetDestination, SignDestination,
};
use raftpool_proto::ledger::{Consent, Pending, User};

use super::settings::is_offered;
use super::transition::Cause;
use super::{Destination, GatewayEvent, Sale, check_provider, record_audit};
use crate::accounting::check::{check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::policy::{self, Subject, pending_until_ms};
use crate::recipients::quota::{DESTINATION_SIGNATURES, DESTINATIONS};
use crate::recipients::user_records::check::{check_bytes, check_id};
use crate::recipients::user_records::following::{check_followed, coin_of, owns};
use crate::recipients::user_records::store;
use crate::recipients::{outbox, wallet_sessions};
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::outcome::user::UserRejection;
use crate::storage::version::Rule;

const SEALED_BYTES_MAX: usize = 512;
/// Maximum number of returns in a row caused by a destination. Without it, a miner could keep
/// leaving payments unclaimed whenever the price rises.
const RETURNS_MAX: u32 = 2;
/// Time between the sales of an address, because providers charge for each payment.
pub(crate) const SALE_INTERVAL_MS: u64 = DAY_MS;
/// Delay before a balance whose sales were stopped is paid on chain. A miner who is paid in fiat may
/// have lost the wallet, and needs time to contact the operator.
pub(crate) const WALLET_DELAY_MS: u64 = WEEK_MS;

/// Returns whether the destination is inactive until the address's wallet signs for it.
pub fn awaits_signature(destination: &Destination) -> bool {
    matches!(destination.consent(), Consent::Awaited | Consent::Lapsed)
}

pub(super) fn slot<'u>(user: &'u mut User, miner: &str) -> Option<&'u mut Option<Destination>> {
    let address = user.addresses.iter_mut().find(|it| it.miner == miner);
    address.map(|it| &mut it.destination)
}

pub(crate) fn set(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &SetDestination,
    session_id: u64,
) -> Result<(), CommandError> {
    let miner = &command.miner;
    if !owns(user, miner) {
        return Err(UserRejection::NotOwned(miner.clone()).into());
    }
    let provider = check_provider(command.provider)?;
    check_id("destination_id", command.destination_id)?;
    check_bytes("sealed", &command.sealed, SEALED_BYTES_MAX)?;
    let coin = coin_of(draft, user, miner);
    let gateway_settings = draft.view().in_coin(coin, |it| it.gateway_settings())?;
    require(is_offered(&gateway_settings, provider), "provider", "is not offered by this pool")?;
    let effective_at_ms = Subject::Payee.effective_at_ms(draft, user)?;
    let user_id = user.id;
    let needs_signature = draft.has_rule(Rule::DestinationSignatures)?;
    let is_same = |known: &Destination| known.id == command.destination_id;
    let Some(entry) = slot(user, miner).filter(|it| !it.as_ref().is_some_and(is_same)) else {
        return Ok(());
    };
    let wallet_payouts_from_ms = entry.as_ref().map_or(0, |it| it.wallet_payouts_from_ms);
    let destination = entry.insert(Destination {
        id: command.destination_id,
        provider: command.provider,
        sealed: command.sealed.clone(),
        pending: effective_at_ms.map(|until_ms| Pending { until_ms, session_id }),
        set_at_ms: draft.time_ms,
        wallet_payouts_from_ms,
        ..Destination::default()
    });
    if !needs_signature {
        let event = SecurityEvent::DestinationChanged;
        return report(draft, user, event, miner, effective_at_ms);
    }
    destination.set_consent(Consent::Awaited);
    DESTINATIONS.take(draft, &user_id.to_be_bytes())?;
    outbox::check_capacity(draft)?;
    report(draft, user, SecurityEvent::DestinationAwaited, miner, None)
}

pub(crate) fn sign(
    draft: &mut Draft<'_>,
    command: &SignDestination,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    let (mut user, destination) = current(draft, miner, command.destination_id)?;
    store::check_active(&user)?;
    match wallet_sessions::use_challenge(draft, miner, &command.challenge) {
        // Also covers a retry after a lost response.
        Ok(()) | Err(CommandError::Rejected(_)) if destination.consent() == Consent::Signed => {
            return Ok(Outcome::Done);
        }
        used => used?,
    }
    DESTINATION_SIGNATURES.take(draft, &user.id.to_be_bytes())?;
    outbox::check_capacity(draft)?;
    if let Some(Some(stored)) = slot(&mut user, miner) {
        stored.set_consent(Consent::Signed);
        stored.wallet_payouts_from_ms = 0;
    }
    store::save(draft, &user)?;
    let event = SecurityEvent::DestinationSigned;
    let effective_at_ms = pending_until_ms(destination.pending, draft.time_ms);
    report(draft, &user, event, miner, effective_at_ms)?;
    Ok(Outcome::Done)
}

/// Stops an account's sales in every coin until the wallets sign again.
///
/// Destinations that were never signed are removed, so the owner cannot confirm an intruder's by
/// mistake. The caller saves the user.
pub(crate) fn stop_sales(draft: &mut Draft<'_>, user: &mut User) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::DestinationSignatures)? {
        return Ok(());
    }
    for miner in Vec::from_iter(user.addresses.iter().map(|it| it.miner.clone())) {
        let coin = coin_of(draft, user, &miner);
        let Some(Some(destination)) = slot(user, &miner) else {
            continue;
        };
        match destination.consent() {
            Consent::Lapsed => {}
            Consent::Awaited => remove(draft, user, &miner)?,
            Consent::Inherited | Consent::Signed => {
                destination.set_consent(Consent::Lapsed);
                let waits = draft.has_rule(Rule::StoppedSalesWait)?
                    && draft.view().in_coin(coin, |it| it.is_paid_in_fiat(&miner))?;
                let from_ms = waits.then(|| draft.time_ms.saturating_add(WALLET_DELAY_MS));
                destination.wallet_payouts_from_ms = from_ms.unwrap_or(0);
                report(draft, user, SecurityEvent::DestinationStopped, &miner, from_ms)?;
            }
        }
    }
    Ok(())
}

/// Removes the destinations whose waiting period `is_cancelled`, and returns whether there were
/// any. The caller saves the user.
pub(crate) fn cancel_pending(
    user: &mut User,
    is_cancelled: impl Fn(Option<Pending>) -> bool,
) -> bool {
    let mut has_any = false;
    for address in &mut user.addresses {
        has_any |= address.destination.take_if(|it| is_cancelled(it.pending)).is_some();
    }
    has_any
}

/// Removes the destination of an address, whichever account owns it.
pub(crate) fn remove_by_owner(draft: &mut Draft<'_>, miner: &str) -> Result<(), CommandError> {
    let Some(mut user) = draft.view().owning_user(miner)? else {
        return Ok(());
    };
    remove(draft, &mut user, miner)?;
    store::save(draft, &user)
}

/// Removes an address's destination. The caller saves the user.
pub(crate) fn remove(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    check_followed(user, miner)?;
    match slot(user, miner).and_then(Option::take) {
        Some(_) => report(draft, user, SecurityEvent::DestinationRemoved, miner, None),
        None => Ok(()),
    }
}

pub(super) fn report(
    draft: &mut Draft<'_>,
    user: &User,
    event: SecurityEvent,
    miner: &str,
    effective_at_ms: Option<u64>,
) -> Result<(), CommandError> {
    let payload =
        address_security_payload(event, coin_of(draft, user, miner), miner, effective_at_ms);
    policy::report(draft, user, payload)
}

/// Returns an address's destination and its account, if the destination is still the one that the
/// proposer saw.
fn current(draft: &Draft<'_>, miner: &str, id: u64) -> Result<(User, Destination), CommandError> {
    let found = draft.view().destination(miner)?;
    let Some((user_id, destination)) = found.filter(|it| it.1.id == id) else {
        let problem = "is not the address's current destination: check it again";
        return Err(invalid("destination_id", problem).into());
    };
    Ok((store::find(draft, user_id)?, destination))
}

/// Ends the waiting period early. An operator's confirmation does not replace the wallet's
/// signature.
pub(crate) fn confirm(
    draft: &mut Draft<'_>,
    command: &ConfirmDestination,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    check_reason(&command.reason)?;
    let (mut user, destination) = current(draft, miner, command.destination_id)?;
    if pending_until_ms(destination.pending, draft.time_ms).is_none() {
        return Ok(Outcome::Done);
    }
    if let Some(Some(stored)) = slot(&mut user, miner) {
        stored.pending = None;
    }
    store::save(draft, &user)?;
    let event = if awaits_signature(&destination) {
        SecurityEvent::DestinationAwaited
    } else {
        SecurityEvent::DestinationChanged
    };
    report(draft, &user, event, miner, None)?;
    let summary = format!("destination of {miner} confirmed");
    record_audit(
        draft,
        ("confirm_destination", GatewayEvent::DestinationConfirmed),
        None,
        summary,
        &command.reason,
    )?;
    Ok(Outcome::Done)
}

/// Updates the destination of a sale that was just closed, if the address still has it.
pub(super) fn record_sale_result(
    draft: &mut Draft<'_>,
    sale: &Sale,
    cause: Cause,
) -> Result<(), CommandError> {
    let Some(mut user) = draft.view().user(sale.user_id)? else {
        return Ok(());
    };
    let present = slot(&mut user, &sale.miner).and_then(Option::as_mut);
    let Some(destination) = present.filter(|it| it.id == sale.destination_id) else {
        return Ok(());
    };
    let has_causes = draft.has_rule(Rule::SaleCauses)?;
    destination.next_sale_ms = next_sale_ms(draft, sale, cause)?;
    if sale.state() == SaleState::Paid {
        destination.has_been_paid = true;
        if has_causes {
            destination.returns = 0;
        }
    } else {
        destination.returns += u32::from(cause == Cause::Destination);
    }
    if destination.returns >= RETURNS_MAX {
        slot(&mut user, &sale.miner).and_then(Option::take);
        let event = SecurityEvent::DestinationRemoved;
        let coin = coin_of(draft, &user, &sale.miner);
        let mut payload = address_security_payload(event, coin, &sale.miner, None);
        if has_causes {
            payload.provider = sale.provider;
        }
        policy::report(draft, &user, payload)?;
    }
    store::save(draft, &user)
}

/// Returns the earliest time of the sale that follows one that was just closed.
fn next_sale_ms(draft: &Draft<'_>, sale: &Sale, cause: Cause) -> Result<u64, CommandError> {
    let now_ms = draft.time_ms;
    Ok(match sale.state() {
        SaleState::Paid if sale.is_part || !draft.has_rule(Rule::SaleSchedule)? => now_ms,
        SaleState::Paid => sale.first_attempt_ms.saturating_add(SALE_INTERVAL_MS),
        _ if cause == Cause::Temporary => now_ms,
        _ => now_ms.saturating_add(SALE_INTERVAL_MS),
    })
}

/// Reviews destinations after a restore, because owners may have cancelled or removed them since
/// the backup.
///
/// Destinations that were pending at backup time are removed. All others restart their waiting
/// period so that their owners can check them.
pub(super) fn review_restored(
    draft: &mut Draft<'_>,
    kept_until_ms: u64,
) -> Result<(), CommandError> {
    let restarts_wait = draft.has_rule(Rule::RestoredDestinations)?;
    let addresses = draft.view().addresses_with_destination()?;
    for miner in addresses {
        let Some((user_id, destination)) = draft.view().destination(&miner)? else {
            continue;
        };
        let mut user = store::find(draft, user_id)?;
        if draft.view().is_new_destination(&destination, kept_until_ms)? {
            remove(draft, &mut user, &miner)?;
        } else if restarts_wait {
            restart_waiting_period(draft, &mut user, &miner)?;
        } else {
            continue;
        }
        store::save(draft, &user)?;
    }
    Ok(())
}

/// Restarts the waiting period. It is tied to no session, so securing the account or changing its
/// password cancels it.
fn restart_waiting_period(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    let until_ms = draft.time_ms.saturating_add(policy::DELAY_MS);
    if let Some(Some(destination)) = slot(user, miner) {
        destination.pending = Some(Pending { until_ms, session_id: 0 });
    }
    let event = SecurityEvent::DestinationRestored;
    report(draft, user, event, miner, Some(until_ms))
}
