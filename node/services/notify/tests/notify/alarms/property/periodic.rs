//! Draws a fault that comes and goes, and judges the inbox by the drawn downtime (guarantee P17).

use std::collections::{BTreeMap, VecDeque};

use raftpool_testkit::{Random, cases, seed};

use super::nodes::{Disk, Faults, Message, Nodes};

const HOUR_S: u64 = 3_600;
/// 5 % of an hour.
const UNREPORTED_S_MAX: usize = 180;
const MESSAGES_MAX: usize = 6;
/// A voter that is cut off cannot know whether anyone else still writes, so it reports the first loss
/// and its return by itself.
const MESSAGES_PER_CUT_OFF_VOTER_MAX: usize = 2;
/// How much later than its quiet hour an alarm may be resolved.
const RESOLUTION_S: u64 = 900;
/// The first seeds of every run, with the period and the downtime in seconds: outages that are too
/// short for an alarm, longer ones, and lost links that outlast every delay.
const KNOWN_RHYTHMS: [(Victim, u64, u64); 4] = [
    (Victim::Daemons, 120, 55),
    (Victim::Daemons, 600, 240),
    (Victim::Links, 1_200, 750),
    (Victim::Link, 1_000, 650),
];
/// A period is drawn between two neighbours, so that short ones are as likely as long ones.
const PERIODS_S: [u64; 7] = [10, 30, 90, 240, 600, 1_800, HOUR_S];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Victim {
    Daemons,
    /// All links between three nodes.
    Links,
    /// The links of one of three nodes.
    Link,
    Wallets,
    Disk,
}

#[derive(Debug, Clone, Copy)]
struct Rhythm {
    victim: Victim,
    node_count: u64,
    period_s: u64,
    down_s: u64,
    cycles: u64,
}

/// What the operator has read, and what the drawn fault has cost.
#[derive(Default)]
struct Inbox {
    newest: Message,
    /// The seconds and the subjects.
    log: Vec<(u64, String)>,
    /// The seconds of the last hour in which the fault was present.
    down_s: VecDeque<u64>,
    /// The last second in which the newest message listed the fault.
    listed_s: Option<u64>,
    /// Since when the last hour's loss has been too large, and unreported.
    overdue_s: Option<u64>,
}

#[tokio::test]
async fn periodic_fault_is_reported_with_few_messages() {
    let first = seed(0);
    let mut violations = BTreeMap::new();
    for seed in first..first + cases(24).max(KNOWN_RHYTHMS.len() as u64) {
        let mut random = Random::new(seed);
        let (rhythm, mut inbox) = (Rhythm::draw(seed, &mut random), Inbox::default());
        let result = run(rhythm, &mut random, &mut inbox).await;
        println!("seed {seed}: {rhythm:?}: {result:?}\n{:?}\n", inbox.log);
        if let Err(rule) = result {
            violations.entry(rule).or_insert(format!("seed {seed}: {rhythm:?}"));
        }
    }
    assert!(violations.is_empty(), "{violations:#?}");
}

async fn run(rhythm: Rhythm, random: &mut Random, inbox: &mut Inbox) -> Result<(), &'static str> {
    let mut nodes = Nodes::start(rhythm.node_count).await;
    // Nobody can observe an earlier release's node while the links are down.
    let may_mix = rhythm.node_count > 1 && rhythm.victim != Victim::Links;
    nodes.earlier_release_id = (may_mix && random.chance(500)).then_some(2);
    // The nodes have been running for a while.
    nodes.advance(600_000).await;
    let (end_s, mut poll_s) = (rhythm.cycles * rhythm.period_s, 0);
    let restart_s = end_s / 2 + random.below(end_s / 2);
    for second in 0..end_s + HOUR_S + RESOLUTION_S {
        let is_down = second < end_s && second % rhythm.period_s < rhythm.down_s;
        rhythm.victim.set(&mut nodes.faults, is_down);
        if second == restart_s {
            // In a cluster, this also changes the leader.
            nodes.stop(1, 20_000);
        }
        inbox.down_s.extend(is_down.then_some(second));
        inbox.down_s.pop_front_if(|first_s| *first_s + HOUR_S <= second);
        if second < poll_s {
            nodes.pass(1_000);
            continue;
        }
        // Real polls drift against the fault. Fewer suffice once it has ended.
        poll_s = second + if second < end_s + 600 { 8 + random.below(5) } else { 60 };
        for message in nodes.advance(1_000).await {
            inbox.receive(message, rhythm.victim, second)?;
        }
        inbox.check(rhythm.victim, second)?;
    }
    forbid(inbox.listed_s.is_some() && inbox.lists(rhythm.victim), "an alarm is never resolved")
}

impl Rhythm {
    fn draw(seed: u64, random: &mut Random) -> Self {
        let range = random.below(PERIODS_S.len() as u64 - 1) as usize;
        let period_s = PERIODS_S[range] + random.below(PERIODS_S[range + 1] - PERIODS_S[range] + 1);
        let down_s = 1 + random.below(period_s - 1);
        let victim = random.pick(&[
            Victim::Daemons,
            Victim::Daemons,
            Victim::Links,
            Victim::Link,
            Victim::Wallets,
            Victim::Disk,
        ]);
        let (victim, period_s, down_s) =
            KNOWN_RHYTHMS.get(seed as usize).copied().unwrap_or((victim, period_s, down_s));
        let cycles = (HOUR_S + 600).div_ceil(period_s).max(5);
        let node_count = if victim.cut_off_voters() > 0 { 3 } else { random.pick(&[1, 1, 3]) };
        Self { victim, node_count, period_s, down_s, cycles }
    }
}

impl Victim {
    fn set(self, faults: &mut Faults, is_down: bool) {
        match self {
            Self::Daemons => faults.are_daemons_down = is_down,
            Self::Links => faults.are_links_down = is_down,
            Self::Link => faults.isolated_id = is_down.then_some(3),
            Self::Wallets => faults.are_wallets_down = is_down,
            Self::Disk => faults.disk = if is_down { Disk::Full } else { Disk::Enough },
        }
    }

    fn cut_off_voters(self) -> usize {
        match self {
            Self::Links => 3,
            Self::Link => 1,
            Self::Daemons | Self::Wallets | Self::Disk => 0,
        }
    }

    /// Returns the words for a fault that lasts, that recurs, and that has ended.
    fn titles(self) -> [&'static str; 3] {
        match self {
            Self::Daemons | Self::Links => {
                ["Miners cannot mine", "Mining keeps stopping", "Miners can mine"]
            }
            Self::Link => ["A node is unreachable", "Recurring: A node", "A node is unreachable"],
            Self::Wallets => {
                ["Payouts have stopped", "Payouts keep stopping", "Payouts are running"]
            }
            Self::Disk => ["A disk is almost full", "Recurring: A disk", "A disk is almost full"],
        }
    }
}

impl Inbox {
    fn receive(
        &mut self,
        message: Message,
        victim: Victim,
        second: u64,
    ) -> Result<(), &'static str> {
        let [_, recurs, ended] = victim.titles();
        self.log.push((second, message.subject.clone()));
        // A poll can miss the last short episodes of anything but mining.
        let is_recent = match victim {
            Victim::Daemons | Victim::Links => {
                self.down_s.back().is_some_and(|it| it + HOUR_S > second + 30)
            }
            _ => self.down_s.len() > UNREPORTED_S_MAX,
        };
        let is_early = self.newest.lists(recurs) && message.resolves(ended) && is_recent;
        self.newest = message;
        forbid(is_early, "a recurring fault is resolved before its quiet hour")?;
        let is_direct = |it: &str| it.starts_with("CRITICAL") && it.ends_with("quorum");
        let direct = self.log.iter().filter(|(_, subject)| is_direct(subject)).count();
        let direct_max = victim.cut_off_voters() * MESSAGES_PER_CUT_OFF_VOTER_MAX;
        forbid(direct > direct_max, "the voters send too many messages by themselves")?;
        forbid(self.log.len() - direct > MESSAGES_MAX, "there are too many messages")
    }

    fn check(&mut self, victim: Victim, second: u64) -> Result<(), &'static str> {
        if self.lists(victim) {
            self.listed_s = Some(second);
        }
        let is_reported = self.listed_s.is_some_and(|it| it + HOUR_S > second);
        let (unreported_s_max, delay_s) = match victim {
            Victim::Daemons => (UNREPORTED_S_MAX, 0),
            // A loss of quorum that is too short for a voter's message is reported when it ends.
            Victim::Links => (UNREPORTED_S_MAX, 120),
            // These cost no mining time, wait for their delay, and are only as precise as the polls.
            Victim::Link | Victim::Wallets | Victim::Disk => (3 * UNREPORTED_S_MAX, 0),
        };
        let is_lost = self.down_s.len() > unreported_s_max;
        self.overdue_s = self.overdue_s.or(is_lost.then_some(second)).filter(|_| !is_reported);
        let is_late = self.overdue_s.is_some_and(|it| it + delay_s <= second);
        forbid(is_late, "an hour loses too much time unreported")?;
        let [lasts, recurs, _] = victim.titles();
        let is_absent = self.down_s.back().is_none_or(|it| it + 480 < second);
        let is_stale = is_absent && self.newest.lists(lasts) && !self.newest.lists(recurs);
        forbid(is_stale, "the newest message says that a fault lasts, between its episodes")
    }

    fn lists(&self, victim: Victim) -> bool {
        let is_interrupted =
            victim == Victim::Link && self.newest.lists("keeps crashing or losing");
        is_interrupted
            || victim.titles()[..2].iter().chain(&["quorum"]).any(|title| self.newest.lists(title))
    }
}

fn forbid(is_violated: bool, rule: &'static str) -> Result<(), &'static str> {
    if is_violated { Err(rule) } else { Ok(()) }
}
