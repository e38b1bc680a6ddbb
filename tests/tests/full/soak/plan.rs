//! The length, the load and the steps of a run, which follow from its seed and the environment.

use std::fmt;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::seed;
use raftpool_tests::environment::number;
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

/// A run of at least this many minutes has time for whole drains and for long faults.
const LONG_RUN_MINUTES: u64 = 15;

const OPERATIONS: [(&str, Operation); 6] = [
    ("fee", Operation::ChangeFee),
    ("reserve", Operation::TopUpReserve),
    ("withdraw", Operation::WithdrawFees),
    ("reconcile", Operation::Reconcile),
    ("drain", Operation::Drain),
    ("rotate", Operation::RotateCa),
];
const FAULTS: [(&str, Fault); 8] = [
    ("kill", Fault::Kill),
    ("pause", Fault::Pause),
    ("partition", Fault::Partition),
    ("firewall", Fault::ClosedPort),
    ("mtu", Fault::LargePackets),
    ("disk", Fault::FullDisk),
    ("damage", Fault::Damage),
    ("wallet", Fault::DeadWallet),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operation {
    ChangeFee,
    TopUpReserve,
    WithdrawFees,
    Reconcile,
    Drain,
    RotateCa,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    Kill,
    Pause,
    Partition,
    /// The leader's peer port drops all packets.
    ClosedPort,
    /// The leader's links drop large packets.
    LargePackets,
    FullDisk,
    Damage,
    DeadWallet,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// The rolling upgrade from the previous release, and its finalization.
    Upgrade,
    /// The mining-only node joins.
    Join,
    Calm(Operation),
    Rough(Fault, Operation),
    /// A node rejects honest work, and knows no cause.
    Loss,
}

pub struct Plan {
    pub seed: u64,
    /// The minimum length of both halves together.
    pub duration: Duration,
    /// The number of XELIS rigs, each of which sends a share every two seconds.
    pub rigs: u64,
    /// The number of open pages on each voter.
    pub pages: usize,
    /// Replaces the default of `cluster.election_timeout_ms`.
    pub election_timeout_ms: Option<u64>,
    pub calm: Vec<Step>,
    pub rough: Vec<Step>,
}

impl Plan {
    pub fn from_environment() -> Result<Self> {
        let (seed, minutes) = (seed(1), number("RAFTPOOL_SOAK_MINUTES", 2)?);
        let steps = match std::env::var("RAFTPOOL_SOAK_STEPS") {
            Ok(names) => names.split(',').map(Step::parse).collect::<Result<_>>()?,
            Err(_) => draw_steps(seed, minutes),
        };
        let names = Vec::from_iter(steps.iter().map(Step::to_string));
        println!("RAFTPOOL_SOAK_STEPS={}", names.join(","));
        let (rough, calm) =
            steps.into_iter().partition(|step| matches!(step, Step::Rough(..) | Step::Loss));
        let rigs = number("RAFTPOOL_SOAK_RIGS", 8)?;
        ensure!((5..=250).contains(&rigs), "invalid RAFTPOOL_SOAK_RIGS: expected 5 to 250");
        let pages = usize::try_from(number("RAFTPOOL_SOAK_PAGES", 2)?)?;
        // Debug binaries that share their cores miss the default timeout, and keep holding elections.
        let timeout_ms = if minutes < LONG_RUN_MINUTES { 1_000 } else { 0 };
        let timeout_ms = number("RAFTPOOL_SOAK_ELECTION_TIMEOUT_MS", timeout_ms)?;
        let election_timeout_ms = (timeout_ms > 0).then_some(timeout_ms);
        let duration = Duration::from_secs(60 * minutes);
        Ok(Self { seed, duration, rigs, pages, election_timeout_ms, calm, rough })
    }

    pub fn is_long(&self) -> bool {
        self.duration.as_secs() >= 60 * LONG_RUN_MINUTES
    }

    /// Returns the generator of one actor, whose choices do not depend on the others' timing.
    pub fn random(&self, actor: &str) -> StdRng {
        let mix = |state: u64, byte| state.wrapping_mul(257).wrapping_add(u64::from(byte));
        StdRng::seed_from_u64(actor.bytes().fold(self.seed, mix))
    }
}

/// Every run has each operation in both halves, and each fault. A longer one repeats them in other
/// combinations.
fn draw_steps(seed: u64, minutes: u64) -> Vec<Step> {
    let mut random = StdRng::seed_from_u64(seed);
    let mut operations = OPERATIONS.map(|(_, operation)| operation);
    let mut faults = FAULTS.map(|(_, fault)| fault);
    // The other steps may need the command version that the upgrade finalizes.
    let mut steps = vec![Step::Upgrade, Step::Join];
    for _ in 0..(minutes / 20).max(1) {
        operations.shuffle(&mut random);
        steps.extend(operations.map(Step::Calm));
    }
    for _ in 0..(minutes / 30).max(1) {
        operations.shuffle(&mut random);
        faults.shuffle(&mut random);
        let pairs = faults.into_iter().zip(operations.into_iter().cycle());
        steps.extend(pairs.map(|(fault, operation)| Step::Rough(fault, operation)));
    }
    // Its alert can outlast it by minutes, and would pass for that of a later fault.
    steps.push(Step::Loss);
    steps
}

impl Step {
    fn parse(name: &str) -> Result<Self> {
        Ok(match (name, name.split_once('+')) {
            ("upgrade", _) => Self::Upgrade,
            ("join", _) => Self::Join,
            ("loss", _) => Self::Loss,
            (_, None) => Self::Calm(named(&OPERATIONS, name)?),
            (_, Some((fault, operation))) => {
                Self::Rough(named(&FAULTS, fault)?, named(&OPERATIONS, operation)?)
            }
        })
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Upgrade => f.write_str("upgrade"),
            Self::Join => f.write_str("join"),
            Self::Loss => f.write_str("loss"),
            Self::Calm(operation) => f.write_str(name_of(&OPERATIONS, operation)),
            Self::Rough(fault, operation) => {
                write!(f, "{}+{}", name_of(&FAULTS, fault), name_of(&OPERATIONS, operation))
            }
        }
    }
}

fn named<T: Copy>(table: &[(&str, T)], name: &str) -> Result<T> {
    let row = table.iter().find(|(known, _)| *known == name);
    row.map(|(_, value)| *value).with_context(|| format!("invalid step: `{name}` is unknown"))
}

fn name_of<T: PartialEq + Copy>(table: &[(&'static str, T)], value: T) -> &'static str {
    table.iter().find(|(_, known)| *known == value).expect("the table has every variant").0
}
