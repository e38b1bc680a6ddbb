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

use super::combination::{Combination, Death, Trouble, When};
use super::judge::judge;
use super::scene::{Look, Scene, is_done};
use super::trouble::Struck;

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
    Round::new(pool, combination).await.carry_out().await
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
    pub scene: Scene<'a>,
    combination: Combination,
    processes: HashMap<u32, Arc<Member>>,
}

impl<'a> Round<'a> {
    pub async fn new(pool: &'a ClusterPool, combination: Combination) -> Self {
        let scene = Scene {
            pool,
            struck: Mutex::new(Struck::new(combination.trouble)),
            frozen: Mutex::default(),
        };
        Self { scene, combination, processes: processes(pool).await }
    }

    async fn carry_out(&self) -> Result<bool> {
        let (scene, when) = (&self.scene, self.combination.when);
        let before = scene.pool.network.state().await?;
        let mut blocks = scene.find().await.context("find a block")?;
        self.arm().await?;
        if when == When::FromTheBeginning {
            self.begin().await?;
        }
        let victim = self.death(blocks).await.context("until the death")?;
        if when == When::AfterTheDeath {
            self.begin().await?;
        }
        tokio::try_join!(self.come_back(victim.as_ref()), async {
            let driven = scene.settle_and_pay(blocks).await;
            driven.context("after the death")
        })?;
        if !scene.struck.lock().await.is_over() {
            // The fault started too late for the first block, so apply it to a second one.
            blocks = scene.find().await.context("find a second block")?;
            let driven = scene.settle_and_pay(blocks).await;
            driven.context("with a second block")?;
        }
        self.come_back_late(victim.as_ref()).await?;
        judge(scene, blocks, &before).await?;
        Ok(victim.is_some())
    }

    async fn begin(&self) -> Result<()> {
        let mut struck = self.scene.struck.lock().await;
        struck.begin(&self.scene.pool.network).await
    }

    /// Schedules the crash.
    pub async fn arm(&self) -> Result<()> {
        let pool = self.scene.pool;
        let (endpoint, method) = match self.combination.death {
            Death::At(point) if self.is_frozen() => {
                return pool.order_crash(&format!("pause:{point}"));
            }
            Death::At(point) => return pool.order_crash(point.as_str()),
            Death::InsideBuild => ("wallet", "build_transaction"),
            Death::InsideSend => ("daemon", "submit_transaction"),
        };
        // The index distinguishes this from the round's other fault, which applies to all daemons
        // and wallets.
        let held = json!({"endpoint": endpoint, "method": method, "index": 0,
            "kind": "time_out_after_doing", "count": 1});
        pool.network.control("fault", held).await.map(drop)
    }

    /// Cancels the crash. Returns whether it was still pending.
    async fn disarm(&self) -> Result<bool> {
        let pool = self.scene.pool;
        if let Death::At(_) = self.combination.death {
            return pool.withdraw_crash();
        }
        pool.network.control("clear_faults", json!({})).await?;
        Ok(true)
    }

    fn is_frozen(&self) -> bool {
        self.combination.trouble == Trouble::TwoLeaders
    }

    /// Advances the chain until the leader crashes. Returns `None` if all work was completed first.
    pub async fn death(&self, blocks: u64) -> Result<Option<Victim>> {
        let met = wait::until("the death or the end", DEADLINE, || async {
            if let Some(victim) = self.taken().await? {
                return Ok(Some(Some(victim)));
            }
            let Some(look) = self.scene.turn().await? else {
                return Ok(None);
            };
            if let Some(victim) = self.held(&look).await? {
                return Ok(Some(Some(victim)));
            }
            if !is_done(&look, blocks) {
                return Ok(None);
            }
            let late = wait::until("the death", LAST_POINT_DEADLINE, || self.taken());
            if let Ok(victim) = late.await {
                return Ok(Some(Some(victim)));
            }
            // If a node has just claimed the scheduled crash, it is about to exit.
            Ok(self.disarm().await?.then_some(None))
        });
        let victim = self.scene.explained(met.await).await?;
        if let Some(victim) = victim.as_ref().filter(|victim| victim.is_frozen) {
            *self.scene.frozen.lock().await = Some(victim.member.id);
        }
        Ok(victim)
    }

    /// Returns the node that has claimed the crash scheduled in the crash file, if any.
    async fn taken(&self) -> Result<Option<Victim>> {
        let Death::At(_) = self.combination.death else {
            return Ok(None);
        };
        let Some(id) = self.scene.pool.crash_taken_by()? else {
            return Ok(None);
        };
        let member = self.processes.get(&id).context("whose process is it?")?;
        let is_frozen = self.is_frozen();
        if !is_frozen {
            member.process.ends().await?;
        }
        Ok(Some(Victim { member: member.clone(), is_frozen }))
    }

    /// Kills or freezes the leader once the wallet or daemon is withholding its response.
    async fn held(&self, look: &Look) -> Result<Option<Victim>> {
        let is_inside = !matches!(self.combination.death, Death::At(_));
        if !is_inside || has_held_call(&look.state) {
            return Ok(None);
        }
        let (member, is_frozen) = (look.leader.clone(), self.is_frozen());
        match is_frozen {
            true => member.process.freeze().await?,
            false => member.process.kill().await,
        }
        Ok(Some(Victim { member, is_frozen }))
    }

    /// Waits for a new leader, then restarts a killed node. A frozen node is thawed now or later,
    /// depending on the timing.
    pub async fn come_back(&self, victim: Option<&Victim>) -> Result<()> {
        let Some(Victim { member, is_frozen }) = victim else {
            return Ok(());
        };
        self.scene.successor(member.id).await?;
        match (is_frozen, self.combination.when) {
            (false, _) => member.process.start(&[]).await.context("restart"),
            (true, When::FromTheBeginning) => self.thaw(member).await,
            (true, When::AfterTheDeath) => Ok(()),
        }
    }

    /// Thaws a node that stayed frozen until all work was done. It resumes its interrupted step,
    /// and one more block is produced for that step to take effect.
    async fn come_back_late(&self, victim: Option<&Victim>) -> Result<()> {
        let Some(Victim { member, .. }) = victim else {
            return Ok(());
        };
        if self.scene.frozen.lock().await.is_some() {
            self.thaw(member).await?;
        }
        if !self.is_frozen() {
            return Ok(());
        }
        wait::until("the old leader follows", DEADLINE, || async {
            let answer = member.process.api("/api/v1/pool").await?;
            let leading = self.scene.leading().await?;
            let leader = leading.map(|(leader, _)| json!(leader.id));
            Ok((leader.as_ref() == Some(&answer["node"]["leader_id"])).then_some(()))
        })
        .await?;
        self.scene.turn().await.map(drop)
    }

    async fn thaw(&self, member: &Member) -> Result<()> {
        member.process.thaw().await?;
        *self.scene.frozen.lock().await = None;
        Ok(())
    }
}

/// Returns whether the call whose response will be withheld has yet to occur.
fn has_held_call(state: &Value) -> bool {
    let faults = state["faults"].as_array().into_iter().flatten();
    faults.into_iter().any(|fault| fault["index"] == json!(0))
}
