//! Admission control and outcome counters for proposals.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use raftpool_ledger::cluster::{Committed, ProposeError};
use raftpool_ledger::coin::CoinId;

use crate::config::RaftNodeConfig;
use crate::requests::leader::ChangeError;
use crate::status::ProposalCounts;

/// Sizes are rounded up to this unit, which covers the overhead of a small proposal.
const BYTES_UNIT: usize = 1 << 10;

/// Limits the proposals in flight. openraft's own queues are bounded only in messages, not in
/// bytes.
///
/// The limits apply to each [`Source`] separately, so that one's load cannot lock another out.
pub(crate) struct Admission {
    loads: Loads,
    commands_max: usize,
    units_max: usize,
    committed: AtomicU64,
    not_accepted: AtomicU64,
    unknown: AtomicU64,
    stopped: AtomicU64,
}

/// Capacity reserved for one proposal, released on drop.
pub(crate) struct Permit {
    loads: Loads,
    source: Source,
    units: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Coin(CoinId),
    /// Covers all coins, because such a node could invent them.
    MiningNode(u64),
}

impl From<CoinId> for Source {
    fn from(coin: CoinId) -> Self {
        Self::Coin(coin)
    }
}

/// The load of each source that has proposals in flight.
type Loads = Arc<Mutex<BTreeMap<Source, Load>>>;

#[derive(Default)]
struct Load {
    commands: usize,
    units: usize,
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut loads = self.loads.lock();
        if let Some(load) = loads.get_mut(&self.source) {
            load.commands -= 1;
            load.units -= self.units;
        }
        loads.retain(|_, load| load.commands > 0);
    }
}

impl Admission {
    pub(crate) fn new(config: &RaftNodeConfig) -> Self {
        Self {
            loads: Loads::default(),
            commands_max: config.in_flight_max.max(1),
            units_max: units_of(config.in_flight_bytes_max),
            committed: AtomicU64::new(0),
            not_accepted: AtomicU64::new(0),
            unknown: AtomicU64::new(0),
            stopped: AtomicU64::new(0),
        }
    }

    pub(crate) fn admit(
        &self,
        source: impl Into<Source>,
        bytes: usize,
    ) -> Result<Permit, ChangeError> {
        let source = source.into();
        // A command that exceeds the whole limit is admitted if nothing else is in flight.
        let units = units_of(bytes).min(self.units_max);
        let mut loads = self.loads.lock();
        let load = loads.entry(source).or_default();
        if load.commands >= self.commands_max || units > self.units_max - load.units {
            return Err(ChangeError::Rejected(format!(
                "overloaded: {} proposals of about {} KiB are waiting to be committed",
                load.commands,
                (load.units * BYTES_UNIT) >> 10,
            )));
        }
        load.commands += 1;
        load.units += units;
        let loads = self.loads.clone();
        Ok(Permit { loads, source, units })
    }

    pub(crate) fn in_flight(&self) -> u64 {
        let loads = self.loads.lock();
        loads.values().map(|load| load.commands as u64).sum()
    }

    pub(crate) fn in_flight_bytes(&self) -> u64 {
        let loads = self.loads.lock();
        let bytes = loads.values().map(|load| (load.units * BYTES_UNIT) as u64);
        bytes.sum()
    }

    pub(crate) fn counts(&self) -> ProposalCounts {
        ProposalCounts {
            committed: self.committed.load(Ordering::Relaxed),
            not_accepted: self.not_accepted.load(Ordering::Relaxed),
            unknown: self.unknown.load(Ordering::Relaxed),
            stopped: self.stopped.load(Ordering::Relaxed),
        }
    }

    pub(crate) fn count(&self, result: &Result<Committed, ProposeError>) {
        let counter = match result {
            Ok(_) => &self.committed,
            Err(ProposeError::NotAccepted(_)) => &self.not_accepted,
            Err(ProposeError::Unknown(_)) => &self.unknown,
            Err(ProposeError::Stopped(_)) => &self.stopped,
        };
        counter.fetch_add(1, Ordering::Relaxed);
    }
}

fn units_of(bytes: usize) -> usize {
    bytes.div_ceil(BYTES_UNIT).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    const COIN: CoinId = CoinId::DEFAULT;

    fn admission(in_flight_max: usize, in_flight_bytes_max: usize) -> Admission {
        let mut config = testing::config("unused", 1);
        (config.in_flight_max, config.in_flight_bytes_max) = (in_flight_max, in_flight_bytes_max);
        Admission::new(&config)
    }

    #[test]
    fn proposals_are_limited_in_number_and_released_on_drop() {
        let admission = admission(2, 1 << 20);
        let first = admission.admit(COIN, 10).unwrap();
        let _second = admission.admit(COIN, 10).unwrap();
        let error = admission.admit(COIN, 10).err().unwrap();
        assert!(matches!(error, ChangeError::Rejected(reason) if reason.starts_with("overloaded")));
        drop(first);
        admission.admit(COIN, 10).unwrap();
        assert_eq!(admission.in_flight(), 1);
    }

    #[test]
    fn an_overloaded_coin_does_not_lock_another_out() {
        let admission = admission(1, 10 << 10);
        let other = CoinId::new(2);
        let large = admission.admit(other, 1 << 20).unwrap();
        assert!(admission.admit(other, 1).is_err());
        let small = admission.admit(COIN, 1).unwrap();
        assert_eq!(admission.in_flight(), 2);
        drop((large, small));
        assert!(admission.loads.lock().is_empty());
    }

    #[test]
    fn proposals_are_limited_in_bytes_but_a_lone_large_one_is_admitted() {
        let admission = admission(100, 10 << 10);
        let large = admission.admit(COIN, 1 << 20).unwrap();
        assert!(admission.admit(COIN, 1).is_err());
        drop(large);
        let _half = admission.admit(COIN, 5 << 10).unwrap();
        assert!(admission.admit(COIN, 6 << 10).is_err());
        assert_eq!(admission.in_flight_bytes(), 5 << 10);
    }
}
