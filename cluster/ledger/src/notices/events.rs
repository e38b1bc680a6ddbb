//! Address events. A payout or block queues one small record per followed address and is never
//! rejected because of it. Followers are notified later, in steps.

use raftpool_proto::ledger as row;
use row::payout::End;

use super::outbox::{change_totals, tell};
use crate::check::hex;
use crate::coin::CoinId;
use crate::command::{Fact, NoticeKind, Payee};
use crate::draft::Draft;
use crate::key::{self, Key};
use crate::record::keys;
use crate::stop::Stop;
use crate::users::addresses::{follows_in, owns};
use crate::version::has_security;

/// Maximum number of queued events. Further events are dropped.
const EVENTS_MAX: u64 = 100_000;
/// A step ends after the event that brings it to this many users.
const TOLD_PER_STEP: usize = 64;

pub(crate) fn about(kind: NoticeKind, miner: &str, amount_atomic: u64) -> Fact {
    Fact { kind: kind.into(), miner: miner.to_owned(), amount_atomic, ..Fact::default() }
}

pub(crate) fn payout_sent(books: &mut Draft<'_>, payout: &row::Payout) -> Result<(), Stop> {
    announce_payout(books, payout, NoticeKind::PayoutSent, |payee| payee.transfer_atomic)
}

pub(crate) fn payout_failed(books: &mut Draft<'_>, payout: &row::Payout) -> Result<(), Stop> {
    announce_payout(books, payout, NoticeKind::PayoutFailed, |payee| payee.debit_atomic)
}

fn announce_payout(
    books: &mut Draft<'_>,
    payout: &row::Payout,
    kind: NoticeKind,
    amount: fn(&Payee) -> u64,
) -> Result<(), Stop> {
    let transaction = match &payout.end {
        Some(End::Confirmed(confirmed)) if has_security(books)? => hex(&confirmed.tx_hash),
        _ => String::new(),
    };
    for payee in &payout.payees {
        let fact = Fact {
            number: payout.id,
            text: transaction.clone(),
            ..about(kind, &payee.address, amount(payee))
        };
        announce(books, fact)?;
    }
    Ok(())
}

pub(crate) fn block_found(books: &mut Draft<'_>, block: &row::Block) -> Result<(), Stop> {
    let fact = Fact {
        worker: Some(block.worker.clone()),
        number: block.height,
        ..about(NoticeKind::BlockFound, &block.miner, block.expected_atomic)
    };
    announce(books, fact)
}

/// Queues an event. Does nothing for an address without followers, and therefore nothing before
/// version 3.
pub(crate) fn announce(books: &mut Draft<'_>, mut fact: Fact) -> Result<(), Stop> {
    if keys(books.state(), key::followers(&fact.miner), 1)?.is_empty() {
        return Ok(());
    }
    let mut outbox = books.view().outbox()?;
    if outbox.events < EVENTS_MAX {
        outbox.events += 1;
        outbox.last_id = outbox.last_id.saturating_add(1);
        fact.time_ms = books.time_ms;
        fact.coin = books.coin.id.field();
        books.put(key::event(outbox.last_id), &fact);
    } else {
        outbox.dropped = outbox.dropped.saturating_add(1);
    }
    books.put(key::outbox(), &outbox);
    Ok(())
}

/// Turns the oldest events into notifications.
pub(crate) fn tell_followers(books: &mut Draft<'_>) -> Result<(), Stop> {
    let read = |key: &[u8], fact: Fact| Ok((Key::<Fact>::of(key.to_vec()), fact));
    let mut told = 0;
    for (key, fact) in books.view().page(key::events(), TOLD_PER_STEP, read)? {
        books.delete(key);
        change_totals(books, |outbox| outbox.events = outbox.events.saturating_sub(1))?;
        let coin = CoinId::new(fact.coin);
        told += books.in_coin(coin, |draft| tell_of(draft, &fact))?;
        if told >= TOLD_PER_STEP {
            break;
        }
    }
    Ok(())
}

/// Notifies the followers of an address in the draft's coin, and returns their number.
fn tell_of(books: &mut Draft<'_>, fact: &Fact) -> Result<usize, Stop> {
    let (coin, miner) = (books.coin.id, &fact.miner);
    // The blocks found by a hidden address are not public.
    let is_private = fact.kind() == NoticeKind::BlockFound && books.view().is_hidden(miner)?;
    let followers = books.view().users_in(key::followers(miner), usize::MAX)?;
    let may_know =
        |user: &&row::User| follows_in(user, coin, miner) && (!is_private || owns(user, miner));
    for user in followers.iter().filter(may_know) {
        let mut fact = fact.clone();
        if let Some(worker) = &fact.worker {
            let seen = books.view().user_worker(user, miner, worker)?;
            fact.group_id = seen.and_then(|seen| seen.group_id).unwrap_or_default();
        }
        tell(books, user, fact)?;
    }
    Ok(followers.len())
}
