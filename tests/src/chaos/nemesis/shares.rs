//! Faults that are staged around one share.

use anyhow::Result;

use super::Nemesis;
use crate::chaos::fault::{NodeRole, ShareFault};
use crate::chaos::tally::{Tallies, Tally};
use crate::cluster::{HEALING_DEADLINE, Member};
use crate::miner::ScriptedMiner;
use crate::processes::{DEADLINE, MINERS};
use crate::proxy::ProxyLink;
use crate::switches::LOST_RESPONSE_VARIABLE;
use crate::wait;

impl Nemesis {
    /// Submits one share under a fault, adds its response to `tallies`, and undoes the fault. Fails
    /// if the share gets no response or the cluster does not recover.
    pub async fn inject_share_fault(&self, fault: ShareFault, tallies: &Tallies) -> Result<()> {
        self.timeline.note(format_args!("{fault:?}"));
        let member = self.resolve(NodeRole::Follower(0)).await?;
        let tally = match fault {
            ShareFault::Isolation => self.submit_in_isolation(&member).await?,
            ShareFault::LostResponse => self.submit_with_lost_response(&member).await?,
        };
        tallies.add(MINERS[0], fault.worker(), tally);
        self.pool.wait_healthy(HEALING_DEADLINE).await.map(drop)
    }

    async fn submit_in_isolation(&self, member: &Member) -> Result<Tally> {
        let miner = connect(member, ShareFault::Isolation).await?;
        for other in self.pool.members() {
            self.pool.links.set_both(member.id, other.id, ProxyLink::BROKEN);
        }
        let tally = submit(miner).await?;
        member.process.kill().await;
        // If the node was elected meanwhile, its log has the share, which a new leader overwrites.
        wait::until("another node leads", DEADLINE, || async {
            let leader = self.pool.leader_now().await;
            Ok(leader.filter(|leader| *leader != member.id))
        })
        .await?;
        self.pool.links.heal();
        self.start_if_ended(member).await?;
        Ok(tally)
    }

    async fn submit_with_lost_response(&self, member: &Member) -> Result<Tally> {
        member.process.kill().await;
        member.process.start(&[(LOST_RESPONSE_VARIABLE, "1")]).await?;
        self.pool.wait_healthy(HEALING_DEADLINE).await?;
        submit(connect(member, ShareFault::LostResponse).await?).await
    }
}

async fn connect(member: &Member, fault: ShareFault) -> Result<ScriptedMiner> {
    let stratum =
        wait::until("the node serves miners", DEADLINE, || async { Ok(member.process.stratum()) });
    ScriptedMiner::connect(stratum.await?, MINERS[0], fault.worker(), "x").await
}

async fn submit(mut miner: ScriptedMiner) -> Result<Tally> {
    miner.submit_fresh(1).await?;
    miner.read_responses().await?;
    let mut tally = Tally { accepted: miner.accepted, ..Tally::default() };
    for message in &miner.rejected {
        tally.count_error(message);
    }
    Ok(tally)
}
