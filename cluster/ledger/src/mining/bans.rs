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

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{BanWorker, LiftBan};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_names, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::subtract;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::{damaged, keys};

/// Maximum number of concurrent worker bans.
pub const BANS_MAX: u64 = 10_000;
/// Number of slots reserved for workers with accepted work. Names cost nothing, so made-up names
/// must not be able to fill the table and shield established workers from bans.
pub const BANS_RESERVED_FOR_KNOWN_WORKERS: u64 = 1_000;
/// Maximum ban duration: one year.
pub const BAN_MS_MAX: u64 = 366 * DAY_MS;

/// Maximum number of expired bans that one command removes.
const EXPIRED_REMOVED_MAX: usize = 16;

pub(crate) fn ban(draft: &mut Draft<'_>, command: &BanWorker) -> Result<Outcome, CommandError> {
    let BanWorker { miner, worker, reason, until_ms, is_password_name } = command;
    check_names(draft, miner, worker)?;
    let worker = &draft.view().whole_name(miner, worker)?;
    check_reason(reason)?;
    check_expiry(draft, *until_ms)?;
    remove_expired(draft)?;
    let own = key::ban(miner, worker);
    let existing = draft.get(&own)?;
    // An index of numbers would outlive the ban, and names without work cost nothing.
    let name_number = match &existing {
        Some(existing) if existing.name_number > 0 => existing.name_number,
        _ if *is_password_name => draft.entry.index,
        _ => 0,
    };
    match existing {
        Some(existing) if existing.until_ms >= *until_ms => return Ok(Outcome::Done),
        Some(existing) => draft.delete(key::ban_end(existing.until_ms, miner, worker)),
        None => reserve_slot(draft, miner, worker)?,
    }
    let record = row::Ban {
        miner: miner.clone(),
        worker: worker.clone(),
        reason: reason.clone(),
        network: String::new(),
        since_ms: draft.time_ms,
        until_ms: *until_ms,
        author: draft.author.to_owned(),
        name_number,
    };
    draft.put(own, &record);
    draft.put_mark(key::ban_end(*until_ms, miner, worker));
    mark_changed(draft)?;
    Ok(Outcome::Done)
}

pub(crate) fn lift(draft: &mut Draft<'_>, command: &LiftBan) -> Result<Outcome, CommandError> {
    let LiftBan { miner, worker, reason } = command;
    check_names(draft, miner, worker)?;
    check_reason(reason)?;
    let existing = draft.get(&key::ban(miner, &draft.view().whole_name(miner, worker)?))?;
    let Some(existing) = existing.filter(|ban| ban.until_ms > draft.time_ms) else {
        let miner = miner.clone();
        let worker = worker.clone();
        return Err(Rejection::NotBanned { miner, worker }.into());
    };
    remove(draft, &existing)?;
    mark_changed(draft)?;
    audit(draft, reason, row::audit::Change::BanLifted(command.clone()))?;
    Ok(Outcome::Done)
}

fn check_expiry(draft: &Draft<'_>, until_ms: u64) -> Result<(), Rejection> {
    let now_ms = draft.time_ms;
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
fn reserve_slot(draft: &mut Draft<'_>, miner: &str, worker: &str) -> Result<(), CommandError> {
    let is_known = draft.view().worker_row(miner, worker)?.is_some_and(|worker| worker.shares > 0);
    let limit = if is_known { BANS_MAX } else { BANS_MAX - BANS_RESERVED_FOR_KNOWN_WORKERS };
    draft.change(key::bans_head(), |head| {
        if head.count >= limit {
            return Err(Rejection::BansFull { limit }.into());
        }
        head.count += 1;
        Ok(())
    })
}

/// Removes up to [`EXPIRED_REMOVED_MAX`] expired bans.
fn remove_expired(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let expired = key::ban_ends_until(draft.time_ms);
    for end in keys(draft.state(), expired, EXPIRED_REMOVED_MAX)? {
        let ban = draft.get(&key::ban_from_expiry_key(&end))?;
        let ban = ban.ok_or_else(|| damaged("ban expiry"))?;
        remove(draft, &ban)?;
    }
    Ok(())
}

fn remove(draft: &mut Draft<'_>, ban: &row::Ban) -> Result<(), CommandError> {
    draft.delete(key::ban(&ban.miner, &ban.worker));
    draft.delete(key::ban_end(ban.until_ms, &ban.miner, &ban.worker));
    draft.change(key::bans_head(), |head| {
        head.count = subtract(head.count, 1, "number of bans")?;
        Ok(())
    })
}

/// Signals to nodes that they must reload the bans.
fn mark_changed(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let index = draft.entry.index;
    draft.change(key::bans_head(), |head| {
        head.changed_index = index;
        Ok(())
    })
}
