//! Tests network samples against a reference implementation, and the size limits of the sample and
//! stray block tables.

use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AcknowledgeBlock, PublishNetworkSample, ReportBlock};
use raftpool_ledger::network::{NETWORK_SAMPLES_KEPT, SAMPLE_BLOCKS_MAX};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{apply_entry, change_settings, sample_settings};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, Outcome, Rejection, compose, verify};

struct Ledger {
    state: MemoryState,
    index: u64,
}

impl Ledger {
    fn new() -> Self {
        let mut ledger = Self { state: MemoryState::default(), index: 0 };
        ledger.apply(change_settings(sample_settings()));
        ledger
    }

    fn apply(&mut self, body: Body) -> Outcome {
        self.index += 1;
        let entry = EntryContext { index: self.index, term: 1 };
        apply_entry(&mut self.state, entry, &compose("test", 1_000, body)).unwrap()
    }

    fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }

    fn publish(&mut self, first: u64, blocks: u64, fees: u64) {
        let outcome = self.apply(Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight: first,
            last_topoheight: first + blocks - 1,
            blocks,
            fees_atomic: fees,
            rewards_atomic: blocks,
            fees_max_atomic: fees,
            unreadable_blocks: 0,
        }));
        assert_eq!(outcome, Outcome::Done);
    }

    fn report(&mut self, number: u64) -> Outcome {
        let report = ReportBlock {
            hash: hash(number),
            height: number,
            topoheight: number,
            amount_atomic: 1,
        };
        self.apply(Body::ReportBlock(report))
    }
}

fn hash(number: u64) -> Vec<u8> {
    let mut hash = [0; 32];
    hash[..8].copy_from_slice(&number.to_be_bytes());
    hash.to_vec()
}

/// Naive reference implementation: keeps the newest samples, removes the lowest and highest tenth
/// one by one, and averages the rest.
fn reference_average(published: &[(u64, u64)]) -> (u64, u64) {
    let mut kept: Vec<(u64, u64)> = published.to_vec();
    while kept.iter().map(|(blocks, _)| blocks).sum::<u64>()
        > CoinParams::DEFAULT.network_blocks_kept
        || kept.len() as u64 > NETWORK_SAMPLES_KEPT
    {
        kept.remove(0);
    }
    let samples = kept.len() as u64;
    let less = |one: &(u64, u64), other: &(u64, u64)| {
        u128::from(one.1) * u128::from(other.0) < u128::from(other.1) * u128::from(one.0)
    };
    for _ in 0..samples / 10 {
        let mut lowest = 0;
        for position in 1..kept.len() {
            if less(&kept[position], &kept[lowest]) {
                lowest = position;
            }
        }
        kept.remove(lowest);
        let mut highest = 0;
        for position in 1..kept.len() {
            if !less(&kept[position], &kept[highest]) {
                highest = position;
            }
        }
        kept.remove(highest);
    }
    let fees: u128 = kept.iter().map(|(_, fees)| u128::from(*fees)).sum();
    let blocks: u128 = kept.iter().map(|(blocks, _)| u128::from(*blocks)).sum();
    ((fees / blocks) as u64, samples)
}

#[test]
fn average_fee_matches_reference_after_every_sample() {
    let seed = raftpool_testkit::seed(7);
    let mut random = raftpool_testkit::Random::new(seed);
    let mut ledger = Ledger::new();
    let mut first = 1_000;
    let mut published = Vec::new();
    for _ in 0..400 {
        let blocks = match random.below(4) {
            0 => 1 + random.below(SAMPLE_BLOCKS_MAX),
            _ => 120,
        };
        // Use few distinct means to produce ties, with an occasional outlier.
        let fees = match random.below(20) {
            0 => random.below(1_000_000_000_000_000),
            _ => blocks * random.below(4),
        };
        ledger.publish(first, blocks, fees);
        first += blocks;
        published.push((blocks, fees));
        let fees = ledger.view().network_fees().unwrap().unwrap();
        let (average, samples) = reference_average(&published);
        assert_eq!((fees.average_fees_atomic, fees.samples), (average, samples));
        assert_eq!(fees.last_topoheight + 1, first);
    }
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

#[test]
fn number_of_samples_is_bounded() {
    let mut ledger = Ledger::new();
    for topoheight in 0..NETWORK_SAMPLES_KEPT + 5 {
        ledger.publish(topoheight, 1, topoheight);
    }
    let fees = ledger.view().network_fees().unwrap().unwrap();
    assert_eq!((fees.samples, fees.blocks), (NETWORK_SAMPLES_KEPT, NETWORK_SAMPLES_KEPT));
    assert_eq!(fees.first_topoheight, 5);
    assert_eq!(ledger.view().network_samples().unwrap().len() as u64, NETWORK_SAMPLES_KEPT);
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}

#[test]
fn full_stray_table_evicts_only_acknowledged_blocks() {
    let mut ledger = Ledger::new();
    let capacity = ledger.view().stray_blocks_max().unwrap();
    for number in 1..=capacity {
        assert_eq!(ledger.report(number), Outcome::Done);
    }
    let full = Outcome::Rejected(Rejection::StrayBlocksFull { limit: capacity });
    assert_eq!(ledger.report(0), full);
    assert_eq!(ledger.report(1), Outcome::Done, "it is known");
    for number in [9, 4, 5] {
        let acknowledge = AcknowledgeBlock { hash: hash(number), reason: "seen".into() };
        let outcome = ledger.apply(Body::AcknowledgeBlock(acknowledge));
        assert_eq!(outcome, Outcome::Done);
    }
    for (new, evicted) in [(0, 4), (5_000, 5)] {
        assert_eq!(ledger.report(new), Outcome::Done);
        let strays = ledger.view().stray_blocks().unwrap();
        assert_eq!(strays.len() as u64, capacity);
        assert!(strays.iter().all(|stray| stray.topoheight != evicted), "{evicted}");
    }
    let counts = ledger.view().stray_counts().unwrap();
    assert_eq!((counts.total, counts.unacknowledged), (capacity, capacity - 1));
    assert_eq!(verify(&ledger.state).unwrap(), vec![]);
}
