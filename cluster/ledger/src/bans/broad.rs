//! Broad bans, which cover every worker of an address or every miner in an IP network.
//!
//! Only operators create them. They have a separate limit, so that automatic worker bans cannot
//! crowd them out. There are few of them, so expired ones are found without an index.

use std::fmt;

use raftpool_proto::ledger as row;
use row::audit::Change;

use super::{IpNetwork, check_expiry, note_change};
use crate::arithmetic::take;
use crate::audits::audit;
use crate::check::{check_address, check_reason, invalid};
use crate::command::{BanWorker, ImposeBan, LiftBroadBan};
use crate::draft::Draft;
use crate::key::Key;
use crate::record::damaged;
use crate::stop::Stop;
use crate::{Outcome, Rejection, StateError, key};

pub const BROAD_BANS_MAX: u64 = 1_000;

/// The target of a broad ban.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum BanTarget {
    /// Every worker of a miner's address.
    Address(String),
    /// Every miner that connects from a network.
    Network(IpNetwork),
}

impl BanTarget {
    /// Returns the `miner` and `network` fields of commands and records, one of which is empty.
    pub fn fields(&self) -> (String, String) {
        match self {
            Self::Address(address) => (address.clone(), String::new()),
            Self::Network(network) => (String::new(), network.to_string()),
        }
    }

    /// Parses the target of a stored record.
    pub(crate) fn read(miner: &str, network: &str) -> Result<Self, StateError> {
        if network.is_empty() {
            return Ok(Self::Address(miner.to_owned()));
        }
        let network = network.parse().map_err(|_| damaged("banned network"))?;
        Ok(Self::Network(network))
    }

    pub(super) fn key(&self) -> Key<row::Ban> {
        let (miner, network) = self.fields();
        key::broad_ban(&network, &miner)
    }
}

impl fmt::Display for BanTarget {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Address(address) => formatter.write_str(address),
            Self::Network(network) => write!(formatter, "{network}"),
        }
    }
}

pub(crate) fn impose(books: &mut Draft<'_>, command: &ImposeBan) -> Result<Outcome, Stop> {
    let target = check_target(books, &command.miner, &command.network)?;
    check_reason(&command.reason)?;
    check_expiry(books, command.until_ms)?;
    if !command.worker.is_empty() {
        return impose_on_worker(books, command);
    }
    remove_expired(books)?;
    match books.get(&target.key())? {
        Some(present) if present.until_ms >= command.until_ms => return Ok(Outcome::Done),
        Some(_) => {}
        None => count_one_more(books)?,
    }
    let (miner, network) = target.fields();
    let record = row::Ban {
        miner,
        network,
        worker: String::new(),
        reason: command.reason.clone(),
        since_ms: books.time_ms,
        until_ms: command.until_ms,
        author: books.author.to_owned(),
    };
    books.put(target.key(), &record);
    note_change(books)?;
    let change = Change::BroadBanImposed(command.clone());
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}

pub(crate) fn lift(books: &mut Draft<'_>, command: &LiftBroadBan) -> Result<Outcome, Stop> {
    let target = check_target(books, &command.miner, &command.network)?;
    check_reason(&command.reason)?;
    let present = books.get(&target.key())?;
    if present.is_none_or(|ban| ban.until_ms <= books.time_ms) {
        return Err(Rejection::NoBroadBan(target.to_string()).into());
    }
    remove(books, &target)?;
    note_change(books)?;
    let change = Change::BroadBanLifted(command.clone());
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Bans a worker as a node would, but also writes an audit entry.
fn impose_on_worker(books: &mut Draft<'_>, command: &ImposeBan) -> Result<Outcome, Stop> {
    let ban = BanWorker {
        miner: command.miner.clone(),
        worker: command.worker.clone(),
        reason: command.reason.clone(),
        until_ms: command.until_ms,
    };
    let present = books.get(&key::ban(&ban.miner, &ban.worker))?;
    if present.is_none_or(|present| present.until_ms < ban.until_ms) {
        super::ban(books, &ban)?;
        audit(books, &command.reason, Change::WorkerBanned(ban))?;
    }
    Ok(Outcome::Done)
}

fn check_target(books: &Draft<'_>, miner: &str, network: &str) -> Result<BanTarget, Stop> {
    if network.is_empty() {
        check_address(books, "miner", miner)?;
        return Ok(BanTarget::Address(miner.to_owned()));
    }
    if !miner.is_empty() {
        return Err(invalid("network", "must not be combined with a miner").into());
    }
    let network = network.parse::<IpNetwork>();
    let network = network.map_err(|problem| invalid("network", problem))?;
    Ok(BanTarget::Network(network))
}

fn count_one_more(books: &mut Draft<'_>) -> Result<(), Stop> {
    books.change(key::bans_head(), |head| {
        if head.broad_count >= BROAD_BANS_MAX {
            let places = BROAD_BANS_MAX;
            return Err(Rejection::BansFull { places }.into());
        }
        head.broad_count += 1;
        Ok(())
    })
}

fn remove_expired(books: &mut Draft<'_>) -> Result<(), Stop> {
    let stored = books.view().stored_broad_bans()?;
    for ban in stored {
        if ban.until_ms <= books.time_ms {
            remove(books, &ban.target)?;
        }
    }
    Ok(())
}

fn remove(books: &mut Draft<'_>, target: &BanTarget) -> Result<(), Stop> {
    books.delete(target.key());
    books.change(key::bans_head(), |head| {
        head.broad_count = take(head.broad_count, 1, "number of broad bans")?;
        Ok(())
    })
}
