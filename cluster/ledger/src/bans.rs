//! Temporary worker bans. No node accepts shares from a banned worker.
//!
//! Each node detects misbehaviour independently, but bans are stored in the ledger so that they
//! apply on every node (guarantee P7: a worker's status is the same wherever it connects). A ban
//! does not affect work that was already credited.
//!
//! Bans expire by ledger time. Each later ban command removes a few expired records, which keeps
//! the table within its limit.
//!
//! Bans of whole addresses and of networks are in `broad`.

pub(crate) mod broad;
mod ip_network;
pub(crate) mod verify;
pub(crate) mod view;

pub use broad::{BROAD_BANS_MAX, BanTarget};
pub use ip_network::{IpNetwork, parse_ip};

use raftpool_proto::ledger as row;

use crate::arithmetic::take;
use crate::audits::audit;
use crate::check::{check_names, check_reason, invalid};
use crate::command::{BanWorker, LiftBan};
use crate::draft::Draft;
use crate::record::{damaged, keys};
use crate::stop::Stop;
use crate::{Outcome, Rejection, key};

/// Maximum number of concurrent worker bans.
pub const BANS_MAX: u64 = 10_000;
/// Number of slots reserved for workers with accepted work. Names cost nothing, so made-up names
/// must not be able to fill the table and shield established workers from bans.
pub const BANS_OF_KNOWN_WORKERS: u64 = 1_000;
/// Maximum ban duration: one year.
pub const BAN_MS_MAX: u64 = 366 * 86_400_000;

/// Maximum number of expired bans that one command removes.
const CLEANED_MAX: usize = 16;

pub(crate) fn ban(books: &mut Draft<'_>, command: &BanWorker) -> Result<Outcome, Stop> {
    let BanWorker { miner, worker, reason, until_ms } = command;
    check_names(books, miner, worker)?;
    check_reason(reason)?;
    check_expiry(books, *until_ms)?;
    clean(books)?;
    let own = key::ban(miner, worker);
    match books.get(&own)? {
        Some(present) if present.until_ms >= *until_ms => return Ok(Outcome::Done),
        Some(present) => books.delete(key::ban_end(present.until_ms, miner, worker)),
        None => take_place(books, miner, worker)?,
    }
    let record = row::Ban {
        miner: miner.clone(),
        worker: worker.clone(),
        reason: reason.clone(),
        network: String::new(),
        since_ms: books.time_ms,
        until_ms: *until_ms,
        author: books.author.to_owned(),
    };
    books.put(own, &record);
    books.put_mark(key::ban_end(*until_ms, miner, worker));
    note_change(books)?;
    Ok(Outcome::Done)
}

pub(crate) fn lift(books: &mut Draft<'_>, command: &LiftBan) -> Result<Outcome, Stop> {
    let LiftBan { miner, worker, reason } = command;
    check_names(books, miner, worker)?;
    check_reason(reason)?;
    let present = books.get(&key::ban(miner, worker))?;
    let Some(present) = present.filter(|ban| ban.until_ms > books.time_ms) else {
        let (miner, worker) = (miner.clone(), worker.clone());
        return Err(Rejection::NotBanned { miner, worker }.into());
    };
    remove(books, &present)?;
    note_change(books)?;
    audit(books, reason, row::audit::Change::BanLifted(command.clone()))?;
    Ok(Outcome::Done)
}

fn check_expiry(books: &Draft<'_>, until_ms: u64) -> Result<(), Rejection> {
    let now_ms = books.time_ms;
    if until_ms <= now_ms {
        let problem = format!("must be later than the current ledger time ({now_ms})");
        return Err(invalid("until_ms", problem));
    }
    if until_ms - now_ms > BAN_MS_MAX {
        return Err(invalid("until_ms", "must be at most a year from now"));
    }
    Ok(())
}

/// Increments the ban count, or rejects the ban if no slot is free.
fn take_place(books: &mut Draft<'_>, miner: &str, worker: &str) -> Result<(), Stop> {
    let is_known = books.get(&key::worker(miner, worker))?.is_some_and(|worker| worker.shares > 0);
    let places = match is_known {
        true => BANS_MAX,
        false => BANS_MAX - BANS_OF_KNOWN_WORKERS,
    };
    books.change(key::bans_head(), |head| {
        if head.count >= places {
            return Err(Rejection::BansFull { places }.into());
        }
        head.count += 1;
        Ok(())
    })
}

/// Removes up to [`EXPIRED_REMOVED_MAX`] expired bans.
fn clean(books: &mut Draft<'_>) -> Result<(), Stop> {
    let over = key::ban_ends_until(books.time_ms);
    for end in keys(books.state(), over, CLEANED_MAX)? {
        let ban = books.get(&key::ban_of_end(&end))?;
        let ban = ban.ok_or_else(|| damaged("ban expiry"))?;
        remove(books, &ban)?;
    }
    Ok(())
}

fn remove(books: &mut Draft<'_>, ban: &row::Ban) -> Result<(), Stop> {
    books.delete(key::ban(&ban.miner, &ban.worker));
    books.delete(key::ban_end(ban.until_ms, &ban.miner, &ban.worker));
    books.change(key::bans_head(), |head| {
        head.count = take(head.count, 1, "number of bans")?;
        Ok(())
    })
}

/// Signals to nodes that they must reload the bans.
fn note_change(books: &mut Draft<'_>) -> Result<(), Stop> {
    let index = books.entry.index;
    books.change(key::bans_head(), |head| {
        head.changed_index = index;
        Ok(())
    })
}
