//! Broad bans, which cover every worker of an address or every miner in an IP network.
//!
//! Only operators create them. They have a separate limit, so that automatic worker bans cannot
//! crowd them out. There are few of them, so expired ones are found without an index.

use std::fmt;

use raftpool_proto::command::{BanWorker, ImposeBan, LiftBroadBan};
use raftpool_proto::ledger as row;
use row::audit::Change;

use super::{IpNetwork, check_expiry, mark_changed};
use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::subtract;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::damaged;
use crate::storage::state::StateError;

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
    pub fn read(miner: &str, network: &str) -> Result<Self, StateError> {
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

pub(crate) fn create(draft: &mut Draft<'_>, command: &ImposeBan) -> Result<Outcome, CommandError> {
    let target = check_target(draft, &command.miner, &command.network)?;
    check_reason(&command.reason)?;
    check_expiry(draft, command.until_ms)?;
    if !command.worker.is_empty() {
        return ban_worker(draft, command);
    }
    remove_expired(draft)?;
    match draft.get(&target.key())? {
        Some(existing) if existing.until_ms >= command.until_ms => return Ok(Outcome::Done),
        Some(_) => {}
        None => reserve_slot(draft)?,
    }
    let (miner, network) = target.fields();
    let record = row::Ban {
        miner,
        network,
        worker: String::new(),
        reason: command.reason.clone(),
        since_ms: draft.time_ms,
        until_ms: command.until_ms,
        author: draft.author.to_owned(),
        name_number: 0,
    };
    draft.put(target.key(), &record);
    mark_changed(draft)?;
    let change = Change::BroadBanImposed(command.clone());
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

pub(crate) fn lift(draft: &mut Draft<'_>, command: &LiftBroadBan) -> Result<Outcome, CommandError> {
    let target = check_target(draft, &command.miner, &command.network)?;
    check_reason(&command.reason)?;
    let existing = draft.get(&target.key())?;
    if existing.is_none_or(|ban| ban.until_ms <= draft.time_ms) {
        return Err(Rejection::NoBroadBan(target.to_string()).into());
    }
    remove(draft, &target)?;
    mark_changed(draft)?;
    let change = Change::BroadBanLifted(command.clone());
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Bans a worker as a node would, but also writes an audit entry.
fn ban_worker(draft: &mut Draft<'_>, command: &ImposeBan) -> Result<Outcome, CommandError> {
    let ban = BanWorker {
        miner: command.miner.clone(),
        worker: command.worker.clone(),
        reason: command.reason.clone(),
        until_ms: command.until_ms,
        is_password_name: false,
    };
    let whole_name = draft.view().whole_name(&ban.miner, &ban.worker)?;
    let existing = draft.get(&key::ban(&ban.miner, &whole_name))?;
    if existing.is_none_or(|existing| existing.until_ms < ban.until_ms) {
        super::ban(draft, &ban)?;
        audit(draft, &command.reason, Change::WorkerBanned(ban))?;
    }
    Ok(Outcome::Done)
}

fn check_target(draft: &Draft<'_>, miner: &str, network: &str) -> Result<BanTarget, CommandError> {
    if network.is_empty() {
        check_address(draft, "miner", miner)?;
        return Ok(BanTarget::Address(miner.to_owned()));
    }
    if !miner.is_empty() {
        return Err(invalid("network", "must not be combined with a miner").into());
    }
    let network = network.parse::<IpNetwork>();
    let network = network.map_err(|problem| invalid("network", problem))?;
    Ok(BanTarget::Network(network))
}

fn reserve_slot(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    draft.change(key::bans_head(), |head| {
        if head.broad_count >= BROAD_BANS_MAX {
            let limit = BROAD_BANS_MAX;
            return Err(Rejection::BansFull { limit }.into());
        }
        head.broad_count += 1;
        Ok(())
    })
}

fn remove_expired(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let stored = draft.view().stored_broad_bans()?;
    for ban in stored {
        if ban.until_ms <= draft.time_ms {
            remove(draft, &ban.target)?;
        }
    }
    Ok(())
}

fn remove(draft: &mut Draft<'_>, target: &BanTarget) -> Result<(), CommandError> {
    draft.delete(target.key());
    draft.change(key::bans_head(), |head| {
        head.broad_count = subtract(head.broad_count, 1, "number of broad bans")?;
        Ok(())
    })
}
