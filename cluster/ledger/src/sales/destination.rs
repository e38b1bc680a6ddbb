//! Where an address is paid in fiat. A destination is part of its owner's account, and ends with the
//! ownership or the account. Changing it moves no funds: the leader cancels a sale that was not sent.

use raftpool_proto::ledger::{Pending, User};

use super::settings::is_offered;
use super::{Destination, Sale, known_provider, record_audit};
use crate::check::{check_reason, invalid};
use crate::command::{ConfirmDestination, SaleState, SecurityEvent, SetDestination};
use crate::draft::Draft;
use crate::quota::DAY_MS;
use crate::stop::Stop;
use crate::users::addresses::{check_followed, coin_of, owns};
use crate::users::check::{check_bytes, check_id, require};
use crate::users::policy::{self, Subject};
use crate::users::{pending_until_ms, store};
use crate::version::is_finalized;
use crate::version::known::WALLET_VERSION;
use crate::{Outcome, UserRejection};

const SEALED_BYTES_MAX: usize = 512;
/// A miner could otherwise keep leaving payments unclaimed whenever the price has risen.
const RETURNS_MAX: u32 = 2;
/// The wait after a return.
pub(crate) const RETRY_AFTER_MS: u64 = DAY_MS;

fn slot<'u>(user: &'u mut User, miner: &str) -> Option<&'u mut Option<Destination>> {
    let address = user.addresses.iter_mut().find(|it| it.miner == miner);
    address.map(|it| &mut it.destination)
}

pub(crate) fn set(
    ledger: &mut Draft<'_>,
    user: &mut User,
    command: &SetDestination,
    session_id: u64,
) -> Result<(), Stop> {
    let miner = &command.miner;
    if !owns(user, miner) {
        return Err(UserRejection::NotOwned(miner.clone()).into());
    }
    let provider = known_provider(command.provider)?;
    check_id("destination_id", command.destination_id)?;
    check_bytes("sealed", &command.sealed, SEALED_BYTES_MAX)?;
    let coin = coin_of(ledger, user, miner);
    let terms = ledger.view().in_coin(coin, |it| it.gateway_settings())?;
    require(
        is_offered(&terms, provider),
        "provider",
        "is not offered by this pool",
    )?;
    let effective_at_ms = Subject::Payee.effective_at_ms(ledger, user)?;
    let is_same = |known: &Destination| known.id == command.destination_id;
    let Some(place) = slot(user, miner).filter(|it| !it.as_ref().is_some_and(is_same)) else {
        return Ok(());
    };
    *place = Some(Destination {
        id: command.destination_id,
        provider: command.provider,
        sealed: command.sealed.clone(),
        pending: effective_at_ms.map(|until_ms| Pending {
            until_ms,
            session_id,
        }),
        set_at_ms: ledger.time_ms,
        ..Destination::default()
    });
    report(
        ledger,
        user,
        SecurityEvent::DestinationChanged,
        miner,
        effective_at_ms,
    )
}

/// The caller saves the user.
pub(crate) fn remove(ledger: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    check_followed(user, miner)?;
    match slot(user, miner).and_then(Option::take) {
        Some(_) => report(ledger, user, SecurityEvent::DestinationRemoved, miner, None),
        None => Ok(()),
    }
}

fn report(
    ledger: &mut Draft<'_>,
    user: &User,
    event: SecurityEvent,
    miner: &str,
    effective_at_ms: Option<u64>,
) -> Result<(), Stop> {
    let fact = policy::fact_of(event, coin_of(ledger, user, miner), miner, effective_at_ms);
    policy::report(ledger, user, fact)
}

pub(crate) fn confirm(
    ledger: &mut Draft<'_>,
    command: &ConfirmDestination,
) -> Result<Outcome, Stop> {
    let miner = &command.miner;
    check_reason(&command.reason)?;
    let found = ledger.view().destination(miner)?;
    let Some((user_id, destination)) = found.filter(|it| it.1.id == command.destination_id) else {
        let problem = "is not the address's current destination: check it again";
        return Err(invalid("destination_id", problem).into());
    };
    if pending_until_ms(destination.pending, ledger.time_ms).is_none() {
        return Ok(Outcome::Done);
    }
    let mut user = store::find(ledger, user_id)?;
    if let Some(Some(destination)) = slot(&mut user, miner) {
        destination.pending = None;
    }
    store::save(ledger, &user)?;
    report(
        ledger,
        &user,
        SecurityEvent::DestinationChanged,
        miner,
        None,
    )?;
    let summary = format!("destination of {miner} confirmed");
    record_audit(ledger, "confirm_destination", summary, &command.reason)?;
    Ok(Outcome::Done)
}

/// Updates the destination of a sale that was just closed, if the address still has it.
pub(super) fn note_result(
    ledger: &mut Draft<'_>,
    sale: &Sale,
    is_at_fault: bool,
) -> Result<(), Stop> {
    let Some(mut user) = ledger.view().user(sale.user_id)? else {
        return Ok(());
    };
    let present = slot(&mut user, &sale.miner).and_then(Option::as_mut);
    let Some(destination) = present.filter(|it| it.id == sale.destination_id) else {
        return Ok(());
    };
    if sale.state() == SaleState::Paid {
        (destination.has_been_paid, destination.next_sale_ms) = (true, ledger.time_ms);
    } else {
        destination.next_sale_ms = ledger.time_ms.saturating_add(RETRY_AFTER_MS);
        destination.returns += u32::from(is_at_fault);
    }
    if destination.returns >= RETURNS_MAX {
        remove(ledger, &mut user, &sale.miner)?;
    }
    store::save(ledger, &user)
}

/// Owners may have cancelled or removed their destinations since the backup ended. Those that were
/// pending then are removed, and all others wait again, so that their owners can check them.
pub(super) fn review_restored(ledger: &mut Draft<'_>, kept_until_ms: u64) -> Result<(), Stop> {
    let waits_again = is_finalized(ledger, WALLET_VERSION)?;
    let addresses = ledger.view().addresses_with_destination()?;
    for miner in addresses {
        let Some((user_id, destination)) = ledger.view().destination(&miner)? else {
            continue;
        };
        let mut user = store::find(ledger, user_id)?;
        if pending_until_ms(destination.pending, kept_until_ms).is_some() {
            remove(ledger, &mut user, &miner)?;
        } else if waits_again {
            wait_again(ledger, &mut user, &miner)?;
        } else {
            continue;
        }
        store::save(ledger, &user)?;
    }
    Ok(())
}

/// The wait belongs to no session, so securing the account or changing its password cancels it.
fn wait_again(ledger: &mut Draft<'_>, user: &mut User, miner: &str) -> Result<(), Stop> {
    let until_ms = ledger.time_ms.saturating_add(policy::DELAY_MS);
    if let Some(Some(destination)) = slot(user, miner) {
        destination.pending = Some(Pending {
            until_ms,
            session_id: 0,
        });
    }
    let event = SecurityEvent::DestinationRestored;
    report(ledger, user, event, miner, Some(until_ms))
}
