//! Measures a cluster between regions beside one on loopback, and prints one table.
//!
//! Three real nodes talk through proxies that delay each direction by half of the round trip.
//! `RAFTPOOL_BENCH_BINARY` names the node's binary, such as a release build. Arguments select rows:
//! `reply`, `kill`, `hang`, `catch-up`, `transfer`, `far`.
//!
//! The proxies do not delay TCP's own handshake. A killed leader's proxy refuses connections only
//! from the moment at which a real refusal could first arrive.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use raftpool_raft::Timing;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE, Member};
use raftpool_tests::miner::ScriptedMiner;
use raftpool_tests::processes::{DEADLINE, MINERS, PoolOptions};
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::wait;
use tokio::time::{Instant, sleep};

const FAILOVERS: usize = 3;
/// Transfers at each of the two distances.
const TRANSFERS: usize = 12;
const BACKLOG_ENTRIES: u64 = 100_000;
const APPLIED: &str = "raftpool_raft_applied_index";

/// The rows' arguments and titles.
const ROWS: [(&str, &str); 6] = [
    ("reply", "Reply to a share at a follower, median"),
    ("kill", "Next accepted share after the leader is killed, median"),
    ("hang", "Next accepted share after the leader hangs, median"),
    ("catch-up", "Catch-up, in entries a second"),
    ("transfer", "Failed leadership transfers to a restarted node"),
    ("far", "Reply at a distant follower after its restart, median"),
];

#[tokio::main]
async fn main() -> Result<()> {
    let chosen: Vec<_> = std::env::args().skip(1).filter(|it| !it.starts_with('-')).collect();
    let wants = |name: &str| chosen.is_empty() || chosen.iter().any(|it| it == name);
    let plan: [(u64, &[&str]); 4] = [
        (0, &["reply", "kill", "hang", "catch-up", "transfer"]),
        (100, &["reply", "kill", "hang", "transfer"]),
        (150, &["catch-up", "transfer"]),
        (500, &["far", "kill", "hang"]),
    ];
    let mut cells = BTreeMap::new();
    for (round_trip_ms, rows) in plan {
        if !rows.iter().any(|row| wants(row)) {
            continue;
        }
        let regions = Regions::start(round_trip_ms).await?;
        for row in rows.iter().filter(|row| wants(row)) {
            let result = regions.measure(row).await.inspect_err(|_| regions.pool.keep_files())?;
            eprintln!("{row} at {round_trip_ms} ms: {result}");
            cells.insert((*row, round_trip_ms), result);
        }
    }
    println!("| Measurement | Loopback | 100 ms | 150 ms | 500 ms |\n|---|---|---|---|---|");
    for (row, title) in ROWS.into_iter().filter(|(row, _)| wants(row)) {
        let cells = plan.map(|(ms, _)| cells.get(&(row, ms)).map_or("", String::as_str));
        println!("| {title} | {} |", cells.join(" | "));
    }
    Ok(())
}

/// Three nodes at the same distance from each other.
struct Regions {
    pool: Arc<ClusterPool>,
    round_trip: Duration,
}

impl Regions {
    /// Starts the nodes with the default timing.
    async fn start(round_trip_ms: u64) -> Result<Self> {
        let (timing, round_trip) = (Timing::default(), Duration::from_millis(round_trip_ms));
        let pool = ClusterPool::start(ClusterOptions {
            pool: PoolOptions { share_difficulty: 1_000_000, ..PoolOptions::default() },
            heartbeat_ms: timing.heartbeat_ms,
            election_timeout_ms: timing.election_timeout_ms,
            // The backlog must come from the log.
            snapshot_entries: 2 * BACKLOG_ENTRIES,
            log_entries_kept: BACKLOG_ENTRIES,
            ..ClusterOptions::default()
        });
        let regions = Self { pool: pool.await?, round_trip };
        regions.delay(round_trip);
        Ok(regions)
    }

    fn delay(&self, round_trip: Duration) {
        let link =
            ProxyLink { delay_ms: round_trip.as_millis() as u64 / 2, ..ProxyLink::default() };
        for (one, other) in [(1, 2), (1, 3), (2, 3)] {
            self.pool.links.set_both(one, other, link);
        }
    }

    async fn measure(&self, row: &str) -> Result<String> {
        match row {
            "reply" => self.reply(60).await,
            "kill" => self.failover(true).await,
            "hang" => self.failover(false).await,
            "catch-up" => self.catch_up().await,
            "transfer" => self.transfers().await,
            _ => {
                // A restart makes the node open every connection at this distance.
                let follower = self.roles().await?.1.remove(0);
                follower.process.kill().await;
                follower.process.start(&[]).await?;
                self.pool.wait_healthy(HEALING_DEADLINE).await?;
                self.reply(20).await
            }
        }
    }

    /// Returns the leader and the followers.
    async fn roles(&self) -> Result<(Arc<Member>, Vec<Arc<Member>>)> {
        let leader = self.pool.member(self.pool.leader().await?)?;
        let followers = self.pool.members().into_iter().filter(|it| it.id != leader.id).collect();
        Ok((leader, followers))
    }

    /// Submits shares at both followers from several miners, so that commits overlap.
    async fn reply(&self, shares: u32) -> Result<String> {
        let followers = self.roles().await?.1;
        let miners = followers.iter().cycle().zip(0..4_u32).map(|(member, number)| async move {
            let (mut miner, mut times) = (connect(member).await?, Vec::new());
            for _ in 0..shares / 4 {
                sleep(Duration::from_millis(23) * (number + 1)).await;
                let started = Instant::now();
                share_accepted(&mut miner).await?;
                times.push(started.elapsed());
            }
            anyhow::Ok(times)
        });
        let time = median(try_join_all(miners).await?.concat());
        Ok(if self.round_trip.is_zero() {
            format!("{} ms", time.as_millis())
        } else {
            let round_trips = time.div_duration_f64(self.round_trip);
            format!("{} ms, {round_trips:.1} round trips", time.as_millis())
        })
    }

    /// Measures the time from the fault until both other nodes have accepted a share.
    async fn failover(&self, is_killed: bool) -> Result<String> {
        let mut pauses = Vec::new();
        for _ in 0..FAILOVERS {
            let (leader, followers) = self.roles().await?;
            let proxy = leader.proxy.as_ref().context("a proxy")?;
            let mut miners = try_join_all(followers.iter().map(|it| connect(it))).await?;
            let started = Instant::now();
            if is_killed {
                leader.process.kill().await
            } else {
                leader.process.freeze().await?
            }
            let refuse = async {
                // The end of the connections travels one way, and then the probe both ways.
                tokio::time::sleep_until(started + self.round_trip * 3 / 2).await;
                proxy.set_listening(!is_killed);
            };
            tokio::join!(try_join_all(miners.iter_mut().map(share_accepted)), refuse).0?;
            pauses.push(started.elapsed());
            proxy.set_listening(true);
            if is_killed {
                leader.process.start(&[]).await?
            } else {
                leader.process.thaw().await?
            }
            connect(&leader).await?;
            // The others reconnect to it within a second.
            sleep(Duration::from_secs(1) + 3 * self.round_trip).await;
        }
        Ok(format!("{} ms", median(pauses).as_millis()))
    }

    /// Measures from the first entry that a returning follower applies to its last.
    async fn catch_up(&self) -> Result<String> {
        let (leader, followers) = self.roles().await?;
        let returning = &followers[0].process;
        self.delay(Duration::ZERO);
        returning.kill().await;
        let first = leader.process.metric(APPLIED).await?;
        let running = [&leader, &followers[1]].into_iter().cycle().take(16);
        let mut miners = try_join_all(running.map(|member| connect(member))).await?;
        while leader.process.metric(APPLIED).await? < first + BACKLOG_ENTRIES as f64 {
            try_join_all(miners.iter_mut().map(|miner| async move {
                for _ in 0..100 {
                    share_accepted(miner).await?;
                }
                anyhow::Ok(())
            }))
            .await?;
        }
        let last = leader.process.metric(APPLIED).await?;

        // Hold the entries back until the node can report its progress.
        self.pool.links.set(leader.id, followers[0].id, ProxyLink::HELD);
        returning.start(&[]).await?;
        self.delay(self.round_trip);
        let (deadline, mut idle_at) = (Instant::now() + DEADLINE, Instant::now());
        loop {
            match returning.metric(APPLIED).await? {
                applied if applied <= first => idle_at = Instant::now(),
                applied if applied >= last => break,
                _ => {}
            }
            ensure!(Instant::now() < deadline, "the follower does not catch up");
            sleep(Duration::from_millis(20)).await;
        }
        Ok(format!("{:.0}", (last - first) / idle_at.elapsed().as_secs_f64()))
    }

    /// Restarts a follower and makes it the leader, as an upgrade does.
    async fn transfers(&self) -> Result<String> {
        let count = if self.round_trip.is_zero() { TRANSFERS / 3 } else { TRANSFERS };
        let mut failed = 0;
        for round in 0..count {
            let (leader, followers) = self.roles().await?;
            let target = &followers[round % 2];
            target.process.kill().await;
            target.process.start(&[]).await?;
            connect(target).await?;
            let id = target.id.to_string();
            let output = self.pool.run_command_on(&leader, &["transfer"], &[&id]).await?;
            if !output.status.success() {
                eprintln!("{}", String::from_utf8_lossy(&output.stderr));
                failed += 1;
            }
        }
        Ok(format!("{failed} of {count}"))
    }
}

/// Connects a miner as soon as the node accepts its shares.
async fn connect(member: &Member) -> Result<ScriptedMiner> {
    wait::until("the node accepts a share", DEADLINE, || async {
        let address = member.process.stratum().context("no mining port")?;
        let mut miner = ScriptedMiner::connect(address, MINERS[1], "rig", "x").await?;
        share_accepted(&mut miner).await?;
        Ok(Some(miner))
    })
    .await
}

async fn share_accepted(miner: &mut ScriptedMiner) -> Result<()> {
    let accepted = miner.accepted;
    miner.submit_fresh(1).await?;
    miner.read_responses().await?;
    ensure!(miner.accepted > accepted, "a share was rejected: {:?}", miner.rejected.last());
    Ok(())
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort_unstable();
    times[times.len() / 2]
}
