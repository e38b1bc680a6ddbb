//! The miners, whose rigs submit each hour's work as a few large shares.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_testkit::Random;
use raftpool_tests::cluster::ClusterPool;
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::wait;
use raftpool_xelis_chain::{Address, Hash, Network};
use raftpool_xelis_devnet::wallet_key;
use serde_json::json;

use super::commerce::{Destination, REFERRED};
use super::verdict::earnings::Work;
use super::{Month, NETWORK_DIFFICULTY, Profile};

/// This many of the largest miners have an account with alerts.
pub const WITH_ALERTS: usize = 3;
/// Enough shares an hour that bad luck cannot explain an hour without any.
const WATCHED_SHARES: u64 = 32;
const OTHER_SHARES: u64 = 3;
const ORPHANS_PER_MILLE: u64 = 5;
/// A job can be stale, and a connection may have been closed.
const ATTEMPTS_MAX: u32 = 5;

pub struct Miner {
    pub address: String,
    /// The first hour in which its rigs may be on.
    pub mines_from: u64,
    pub destination: Option<Destination>,
    rigs: Vec<Rig>,
}

#[derive(Debug, Clone, Copy)]
enum Habit {
    Steady,
    SleepsAtNight,
    Flaky,
    ComesAndGoes,
}

struct Rig {
    miner: usize,
    address: String,
    habit: Habit,
    node_id: u64,
    scheme: &'static str,
    referral_code: Option<String>,
    difficulty: u64,
    shares_per_hour: u64,
    is_on: bool,
    connection: Option<ScriptedMiner>,
}

struct Job {
    work: String,
    timestamp_ms: u64,
}

impl Job {
    fn of(connection: &ScriptedMiner) -> Result<Self> {
        let [_, timestamp, work, _] = connection.job.as_ref().context("no job")?;
        Ok(Self { work: work.clone(), timestamp_ms: u64::from_str_radix(timestamp, 16)? })
    }
}

pub fn create(profile: &Profile) -> Result<Vec<Miner>> {
    let hourly_work = NETWORK_DIFFICULTY * profile.blocks_per_day / 24;
    let total: u64 = profile.weights.iter().sum();
    let mut miners = Vec::new();
    for (index, weight) in profile.weights.iter().enumerate() {
        let address = if profile.is_busy && index % 3 == 2 {
            let account = json!(format!("customer {index}"));
            address_of("exchange").with_json(&account, Network::Devnet).context("no address")?
        } else {
            address_of(&wallet_seed(index))
        };
        let habits: &[Habit] = match (index, index % 3) {
            (1, _) => &[Habit::Steady, Habit::SleepsAtNight],
            (2, _) => &[Habit::Steady, Habit::Flaky],
            (_, 0) => &[Habit::Steady],
            (_, 1) => &[Habit::SleepsAtNight],
            _ => &[Habit::ComesAndGoes],
        };
        let shares_per_hour = if index < WITH_ALERTS { WATCHED_SHARES } else { OTHER_SHARES };
        let rig = |habit: &Habit| Rig {
            miner: index,
            address: address.to_string(),
            habit: *habit,
            node_id: (index + index / 3) as u64 % 3 + 1,
            scheme: if profile.is_busy && index % 2 == 1 { "pps" } else { "pplns" },
            referral_code: None,
            difficulty: hourly_work * weight / total / habits.len() as u64 / shares_per_hour,
            shares_per_hour,
            is_on: false,
            connection: None,
        };
        let rigs = habits.iter().map(rig).collect();
        // A referral code counts only with an address's first share.
        let mines_from = u64::from(!profile.is_busy && REFERRED.contains(&index));
        miners.push(Miner { address: address.to_string(), mines_from, destination: None, rigs });
    }
    Ok(miners)
}

pub fn wallet_seed(miner: usize) -> String {
    format!("miner {miner}")
}

pub fn account_name(miner: usize) -> String {
    format!("miner{miner}")
}

/// Returns the address to which the operator withdraws fees.
pub fn operator() -> String {
    address_of("operator").to_string()
}

/// Returns the address of the large withdrawal.
pub fn treasury() -> String {
    address_of("treasury").to_string()
}

/// Returns the address that the operator credits by mistake.
pub fn stranger() -> String {
    address_of("stranger").to_string()
}

fn address_of(seed: &str) -> Address {
    Address::from_key(wallet_key(seed), Network::Devnet).expect("a wallet's key is valid")
}

impl Miner {
    pub fn use_referral_code(&mut self, code: &str) {
        for rig in &mut self.rigs {
            rig.referral_code = Some(code.to_owned());
        }
    }
}

impl Month {
    /// Submits the work of the hour that has just passed.
    pub async fn mine(&mut self, hour: u64) -> Result<()> {
        let pool = &*self.stage.pool;
        let mut working = Vec::new();
        for miner in &mut self.miners {
            for rig in &mut miner.rigs {
                // Drawn for every rig, so that a postponed task changes nobody else's luck.
                let blocks = rig.draw_hour(hour, &mut self.random);
                if rig.is_on && hour >= miner.mines_from {
                    working.push((rig, blocks));
                } else {
                    rig.connection = None;
                }
            }
        }
        let shares = working.iter_mut().map(|(rig, blocks)| rig.submit_shares(pool, *blocks));
        let work = try_join_all(shares).await?;
        self.verdict.earnings.record(pool.now_ms()?, work, None);
        let mut solved = Vec::new();
        let mut newest = None;
        for (rig, blocks) in working {
            for _ in 0..blocks {
                newest = Some(rig.find_block(pool, &mut solved).await?);
                let work = vec![rig.work(1)];
                self.verdict.earnings.record(pool.now_ms()?, work, newest);
            }
        }
        // Orphaning an earlier block would take the later ones with it.
        if self.profile.is_busy && self.random.chance(ORPHANS_PER_MILLE * solved.len() as u64) {
            println!("hour {hour}: a block is orphaned");
            pool.network.control("orphan", json!({"hash": newest})).await?;
        }
        Ok(())
    }

    /// Gives the rigs jobs with the current fee. A job keeps its fee (guarantee P14), and here the
    /// next hour can begin before a node has replaced it.
    pub async fn reconnect_rigs(&mut self) -> Result<()> {
        let rigs = self.miners.iter_mut().flat_map(|miner| &mut miner.rigs);
        for rig in rigs.filter(|rig| rig.connection.is_some()) {
            rig.connection = Some(rig.connect(&self.stage.pool).await?);
        }
        Ok(())
    }
}

impl Rig {
    /// Turns the rig on or off, and returns how many of its shares would be blocks.
    fn draw_hour(&mut self, hour: u64, random: &mut Random) -> u64 {
        self.is_on = match self.habit {
            Habit::Steady => true,
            Habit::SleepsAtNight => hour % 24 >= 7,
            Habit::Flaky => random.chance(750),
            Habit::ComesAndGoes => self.is_on != random.chance(15),
        };
        (0..self.shares_per_hour)
            .map(|_| u64::from(random.below(NETWORK_DIFFICULTY) < self.difficulty))
            .sum()
    }

    fn work(&self, shares: u64) -> Work {
        Work { miner: self.miner, shares, difficulty: self.difficulty }
    }

    async fn submit_shares(&mut self, pool: &ClusterPool, blocks: u64) -> Result<Work> {
        let shares = self.shares_per_hour - blocks;
        let mut remaining = shares;
        let mut result = Ok(());
        for _ in 0..ATTEMPTS_MAX {
            result = self.submit_once(pool, &mut remaining).await;
            if result.is_ok() {
                break;
            }
        }
        result.map(|()| self.work(shares))
    }

    /// Closes the connection if it fails.
    async fn submit_once(&mut self, pool: &ClusterPool, remaining: &mut u64) -> Result<()> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.connect(pool).await?,
        };
        while connection.read_within(Duration::ZERO).await?.is_some() {}
        ensure!(connection.difficulty == self.difficulty, "difficulty {}", connection.difficulty);
        let accepted = connection.accepted;
        for _ in 0..*remaining {
            connection.submit_mock(false).await?;
        }
        let responses = connection.read_responses().await;
        *remaining -= connection.accepted - accepted;
        responses?;
        ensure!(connection.rejected.is_empty(), "rejected: {:?}", connection.rejected);
        self.connection = Some(connection);
        Ok(())
    }

    async fn connect(&self, pool: &ClusterPool) -> Result<ScriptedMiner> {
        let member = pool.member(self.node_id)?;
        let name = format!("{:?}", self.habit).to_lowercase();
        let referral =
            self.referral_code.as_ref().map_or_else(String::new, |it| format!(",ref={it}"));
        let password = format!("d={},scheme={}{referral}", self.difficulty, self.scheme);
        let connect = || member.process.connect_miner(&self.address, &name, &password);
        wait::until_ok("the rig connects", connect).await
    }

    /// Solves a job that can follow the `solved` ones, and adds it to them.
    ///
    /// These blocks are milliseconds apart. A busy node can then send a job that is older than its
    /// parent, and replaces it once its daemon has responded.
    async fn find_block(&mut self, pool: &ClusterPool, solved: &mut Vec<Job>) -> Result<Hash> {
        let connection = self.connection.as_mut().context("the rig is off")?;
        loop {
            let job = Job::of(connection)?;
            if solved.iter().all(|it| it.work != job.work && it.timestamp_ms <= job.timestamp_ms) {
                solved.push(job);
                break;
            }
            connection.read_one(DEADLINE).await?;
        }
        let hash = connection.submit_mock(true).await?;
        connection.read_responses().await?;
        let text = hash.to_string();
        wait::until_true("the chain has the block", || pool.network.has_block(&text)).await?;
        Ok(hash)
    }
}
