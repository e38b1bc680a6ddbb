//! One round of the matrix: a block is found, the leader crashes while settling or paying it,
//! another fault occurs, a new leader completes the work, and the crashed node rejoins.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use raftpool_tests::cluster::{ClusterPool, Member};
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::wait;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::audit::audit_round;
use super::combination::{Combination, Fault, FaultTiming, LeaderCrash};
use super::fixture::{PayoutFixture, Snapshot, is_done};
use super::injector::FaultInjector;

/// Timeout for a crash point after the last step, which a round may never reach.
const LAST_POINT_DEADLINE: Duration = Duration::from_secs(30);

/// The leader that was killed or frozen.
pub struct Victim {
    member: Arc<Member>,
    /// Whether it was frozen instead of killed.
    is_frozen: bool,
}

/// Runs one combination. Returns whether the leader crashed.
pub async fn run(pool: &ClusterPool, combination: Combination) -> Result<bool> {
    Round::new(pool, combination).await.execute().await
}

/// Returns the members by process ID.
async fn processes(pool: &ClusterPool) -> HashMap<u32, Arc<Member>> {
    let mut processes = HashMap::new();
    for member in pool.members() {
        if let Some(id) = member.process.id().await {
            processes.insert(id, member);
        }
    }
    processes
}

pub struct Round<'a> {
    pub fixture: PayoutFixture<'a>,
    combination: Combination,
    processes: HashMap<u32, Arc<Member>>,
}

impl<'a> Round<'a> {
    pub async fn new(pool: &'a ClusterPool, combination: Combination) -> Self {
        let fixture = PayoutFixture {
            pool,
            injector: Mutex::new(FaultInjector::new(combination.fault)),
            frozen: Mutex::default(),
        };
        Self { fixture, combination, processes: processes(pool).await }
    }

    async fn execute(&self) -> Result<bool> {
        let (fixture, timing) = (&self.fixture, self.combination.timing);
        let before = fixture.pool.network.state().await?;
        let mut blocks = fixture.mine_block().await.context("find a block")?;
        self.arm().await?;
        if timing == FaultTiming::FromStart {
            self.start_fault().await?;
        }
        let victim = self.wait_for_crash(blocks).await.context("until the death")?;
        if timing == FaultTiming::AfterCrash {
            self.start_fault().await?;
        }
        tokio::try_join!(self.recover_victim(victim.as_ref()), async {
            let result = fixture.settle_and_pay(blocks).await;
            result.context("after the death")
        })?;
        if !fixture.injector.lock().await.is_finished() {
            // The fault started too late for the first block, so apply it to a second one.
            blocks = fixture.mine_block().await.context("find a second block")?;
            let result = fixture.settle_and_pay(blocks).await;
            result.context("with a second block")?;
        }
        self.thaw_victim_late(victim.as_ref()).await?;
        audit_round(fixture, blocks, &before).await?;
        Ok(victim.is_some())
    }

    async fn start_fault(&self) -> Result<()> {
        let mut injector = self.fixture.injector.lock().await;
        injector.start(&self.fixture.pool.network).await
    }

    /// Schedules the crash.
    pub async fn arm(&self) -> Result<()> {
        let pool = self.fixture.pool;
        let (endpoint, method) = match self.combination.crash {
            LeaderCrash::At(point) if self.is_frozen() => {
                return pool.request_crash(&format!("pause:{point}"));
            }
            LeaderCrash::At(point) => return pool.request_crash(point.as_str()),
            LeaderCrash::InsideBuild => ("wallet", "build_transaction"),
            LeaderCrash::InsideSend => ("daemon", "submit_transaction"),
        };
        // The index distinguishes this from the round's other fault, which applies to all daemons
        // and wallets.
        let held = json!({"endpoint": endpoint, "method": method, "index": 0,
            "kind": "time_out_after_doing", "count": 1});
        pool.network.control("fault", held).await.map(drop)
    }

    /// Cancels the crash. Returns whether it was still pending.
    async fn disarm(&self) -> Result<bool> {
        let pool = self.fixture.pool;
        if let LeaderCrash::At(_) = self.combination.crash {
            return pool.cancel_crash();
        }
        pool.network.control("clear_faults", json!({})).await?;
        Ok(true)
    }

    fn is_frozen(&self) -> bool {
        self.combination.fault == Fault::TwoLeaders
    }

    /// Advances the chain until the leader crashes. Returns `None` if all work was completed first.
    pub async fn wait_for_crash(&self, blocks: u64) -> Result<Option<Victim>> {
        let outcome = wait::until("the death or the end", DEADLINE, || async {
            if let Some(victim) = self.crashed_node().await? {
                return Ok(Some(Some(victim)));
            }
            let Some(snapshot) = self.fixture.tick().await? else {
                return Ok(None);
            };
            if let Some(victim) = self.held(&snapshot).await? {
                return Ok(Some(Some(victim)));
            }
            if !is_done(&snapshot, blocks) {
                return Ok(None);
            }
            let late = wait::until("the death", LAST_POINT_DEADLINE, || self.crashed_node());
            if let Ok(victim) = late.await {
                return Ok(Some(Some(victim)));
            }
            // If a node has just claimed the scheduled crash, it is about to exit.
            Ok(self.disarm().await?.then_some(None))
        });
        let victim = self.fixture.with_leader_status(outcome.await).await?;
        if let Some(victim) = victim.as_ref().filter(|victim| victim.is_frozen) {
            *self.fixture.frozen.lock().await = Some(victim.member.id);
        }
        Ok(victim)
    }

    /// Returns the node that has claimed the crash scheduled in the crash file, if any.
    async fn crashed_node(&self) -> Result<Option<Victim>> {
        let LeaderCrash::At(_) = self.combination.crash else {
            return Ok(None);
        };
        let Some(id) = self.fixture.pool.crashed_process()? else {
            return Ok(None);
        };
        let member = self.processes.get(&id).context("whose process is it?")?;
        let is_frozen = self.is_frozen();
        if !is_frozen {
            member.process.wait_for_exit().await?;
        }
        Ok(Some(Victim { member: member.clone(), is_frozen }))
    }

    /// Kills or freezes the leader once the wallet or daemon is withholding its response.
    async fn held(&self, snapshot: &Snapshot) -> Result<Option<Victim>> {
        let is_inside = !matches!(self.combination.crash, LeaderCrash::At(_));
        if !is_inside || has_held_call(&snapshot.state) {
            return Ok(None);
        }
        let (member, is_frozen) = (snapshot.leader.clone(), self.is_frozen());
        match is_frozen {
            true => member.process.freeze().await?,
            false => member.process.kill().await,
        }
        Ok(Some(Victim { member, is_frozen }))
    }

    /// Waits for a new leader, then restarts a killed node. A frozen node is thawed now or later,
    /// depending on the timing.
    pub async fn recover_victim(&self, victim: Option<&Victim>) -> Result<()> {
        let Some(Victim { member, is_frozen }) = victim else {
            return Ok(());
        };
        self.fixture.wait_for_successor(member.id).await?;
        match (is_frozen, self.combination.timing) {
            (false, _) => member.process.start(&[]).await.context("restart"),
            (true, FaultTiming::FromStart) => self.thaw(member).await,
            (true, FaultTiming::AfterCrash) => Ok(()),
        }
    }

    /// Thaws a node that stayed frozen until all work was done. It resumes its interrupted step,
    /// and one more block is produced for that step to take effect.
    async fn thaw_victim_late(&self, victim: Option<&Victim>) -> Result<()> {
        let Some(Victim { member, .. }) = victim else {
            return Ok(());
        };
        if self.fixture.frozen.lock().await.is_some() {
            self.thaw(member).await?;
        }
        if !self.is_frozen() {
            return Ok(());
        }
        wait::until("the old leader follows", DEADLINE, || async {
            let summary = member.process.api("/api/v1/pool").await?;
            let leading = self.fixture.current_leader().await?;
            let leader = leading.map(|(leader, _)| json!(leader.id));
            Ok((leader.as_ref() == Some(&summary["node"]["leader_id"])).then_some(()))
        })
        .await?;
        self.fixture.tick().await.map(drop)
    }

    async fn thaw(&self, member: &Member) -> Result<()> {
        member.process.thaw().await?;
        *self.fixture.frozen.lock().await = None;
        Ok(())
    }
}

/// Returns whether the call whose response will be withheld has yet to occur.
fn has_held_call(state: &Value) -> bool {
    let faults = state["faults"].as_array().into_iter().flatten();
    faults.into_iter().any(|fault| fault["index"] == json!(0))
}
