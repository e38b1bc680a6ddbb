//! The two things that the operator does once: the upgrade, and adding the mining-only node.

use anyhow::{Context, Result, ensure};
use raftpool_tests::cluster::{HEALING_DEADLINE, Member};
use raftpool_tests::remote::PASSPHRASE_FILE;
use raftpool_tests::upgrade::{run_script_restarting, script, write_launcher, write_program};
use raftpool_tests::wait;

use super::alerts::{Cause, await_recovery};
use super::configuration;
use super::stage::{SURVIVOR, Stage, VOTERS};

/// Follows `docs/operations/upgrading.md`, with the script.
pub async fn upgrade(stage: &Stage) -> Result<()> {
    let (pool, first) = (&stage.pool, stage.pool.member(SURVIVOR)?);
    stage.run(&first, "backup create", "").await?;
    let launcher = pool.root().join("new-release");
    // The previous release rejects this key, so only the new one may see it.
    let passphrase = pool.root().join(PASSPHRASE_FILE);
    let variable = format!("RAFTPOOL__BACKUP__REMOTE__PASSPHRASE_FILE='{}'", passphrase.display());
    let program = stage.program.display();
    write_program(&launcher, &format!("#!/bin/sh\nexport {variable}\nexec '{program}' \"$@\"\n"))?;
    let mut command = script(pool, &launcher)?;
    // The script decides which node is next.
    let mut causes = Vec::from(VOTERS.map(|id| stage.alerts.begin(Cause::drain(id))));
    causes.push(stage.alerts.begin(Cause::upgrade()));
    if !stage.plan.is_long() {
        // A node still drains when it is stopped, in seconds instead of minutes.
        command.arg("--no-drain");
    }
    stage.alerts.depose_leader();
    let restart = async |member: &Member| restart(stage, member).await;
    let output = run_script_restarting(pool, command, restart, async |_| Ok(())).await?;
    ensure!(output.status.success(), "the script failed: {output:?}");
    stage.run(&first, "cluster finalize", "").await?;
    for cause in causes {
        await_recovery(stage, cause).await?;
    }
    Ok(())
}

/// Restarts a node as systemd does.
async fn restart(stage: &Stage, member: &Member) -> Result<()> {
    stage.journal.note(format!("node {} restarts", member.id));
    let cause = stage.alerts.begin(Cause::absence("restart", member.id));
    member.process.terminate().await?;
    let code = member.process.exit_code().await?;
    ensure!(code == Some(0), "node {} exited with {code:?}", member.id);
    member.process.start(&[]).await?;
    await_recovery(stage, cause).await
}

/// Follows `docs/setup/second-region.md`.
pub async fn join_mining_only_node(stage: &Stage) -> Result<()> {
    let (pool, inviting) = (&stage.pool, stage.pool.member(SURVIVOR)?);
    let host = pool.prepare_host().await?;
    write_launcher(&stage.program, &host.program())?;
    configuration::write_for_new_host(&host)?;
    let invited = stage.run(&inviting, "cluster invite", "--mining-only").await?;
    let invitation = invited.lines().next().context("no invitation")?;
    let (daemon, _) = pool.network.addresses.urls_for_node(host.id);
    let options = format!("{invitation} --address {} --daemon {daemon} --no-start", host.address());
    let cause = stage.alerts.begin(Cause::absence("first start", host.id));
    stage.run(&host, "cluster join", &options).await?;
    configuration::adapt_to_new_host(stage, &host)?;
    host.process.start(&[]).await?;
    pool.admit(host.clone());
    wait::until("the new node serves miners", HEALING_DEADLINE, || async {
        super::stage::ensure_serving(&host).await.map(Some)
    })
    .await?;
    await_recovery(stage, cause).await
}
