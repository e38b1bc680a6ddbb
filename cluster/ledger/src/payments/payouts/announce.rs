//! Records an event for each payee of a payout that has ended.

use raftpool_proto::command::{NotificationEvent, NotificationKind, Payee};
use raftpool_proto::ledger as row;

use super::end::confirmation;
use crate::accounting::draft::Draft;
use crate::recipients::events::{address_event, announce};
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

pub(crate) fn payout_sent(draft: &mut Draft<'_>, payout: &row::Payout) -> Result<(), CommandError> {
    // Nothing is signed until the recovery, so the lost period may have announced this payout.
    if draft.has_rule(Rule::RestoredAnnouncements)? && draft.view().awaits_recovery()? {
        return Ok(());
    }
    announce_payout(draft, payout, NotificationKind::PayoutSent, |payee| payee.transfer_atomic)
}

pub(crate) fn payout_failed(
    draft: &mut Draft<'_>,
    payout: &row::Payout,
) -> Result<(), CommandError> {
    announce_payout(draft, payout, NotificationKind::PayoutFailed, |payee| payee.debit_atomic)
}

fn announce_payout(
    draft: &mut Draft<'_>,
    payout: &row::Payout,
    kind: NotificationKind,
    amount: fn(&Payee) -> u64,
) -> Result<(), CommandError> {
    let transaction = match confirmation(payout) {
        Some(confirmed) if draft.has_rule(Rule::PayoutHashNotifications)? => {
            hex::encode(&confirmed.tx_hash)
        }
        _ => String::new(),
    };
    for payee in &payout.payees {
        let event = NotificationEvent {
            number: payout.id,
            text: transaction.clone(),
            ..address_event(kind, &payee.address, amount(payee))
        };
        announce(draft, event)?;
    }
    Ok(())
}
