//! An interrupted membership change can be retried and then completes.

use anyhow::{Result, ensure};
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::proxy::ProxyLink;
use raftpool_tests::wait;

#[tokio::test(flavor = "multi_thread")]
async fn add_sent_to_partitioned_leader_is_completed_by_its_successor() -> Result<()> {
    let options = ClusterOptions {
        // The partitioned leader must still consider itself the leader when the request arrives. It
        // must not treat the change as complete when it has only started it.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    };
    let pool = ClusterPool::start(options).await?;
    let leader = pool.member(pool.leader().await?)?;
    let new_member = pool.start_new_node().await?;
    let (id, address) = (new_member.id.to_string(), new_member.address().to_string());
    let members = pool.members();
    let others = members.iter().map(|member| member.id);
    for other in others.filter(|other| ![leader.id, new_member.id].contains(other)) {
        pool.links.set_both(leader.id, other, ProxyLink::HELD);
    }
    let request = {
        let (pool, leader) = (pool.clone(), leader.clone());
        let arguments = [id.clone(), address.clone()];
        tokio::spawn(async move {
            let [id, address] = arguments;
            pool.run_command_on(&leader, &["add"], &[&id, &address]).await
        })
    };
    wait::until("another one leads", DEADLINE, || async {
        let current_leader = pool.leader_now().await;
        Ok(current_leader.filter(|current_leader| *current_leader != leader.id))
    })
    .await?;
    // The caller never learns the outcome of the first request.
    request.abort();
    pool.links.heal();
    pool.retry_command(&["add"], &[&id, &address]).await?;
    pool.retry_command(&["promote"], &[&id]).await?;
    let health = pool.wait_healthy(HEALING_DEADLINE).await?;
    ensure!(health.voters().len() == 4, "{}", health.status);
    Ok(())
}
