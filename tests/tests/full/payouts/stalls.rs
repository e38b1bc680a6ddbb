//! A stalled payout is reported with its cause.

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{DEADLINE, Pool};
use raftpool_tests::scenario::{
    audit_payouts, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::wait;
use serde_json::json;

/// The most common failure is an external service that misbehaves.
#[tokio::test(flavor = "multi_thread")]
async fn a_payout_that_does_not_move_is_reported_with_its_cause() -> Result<()> {
    let pool = Pool::start(hashing_options()).await?;
    pool.network.produce_blocks(2).await?;
    let fault = json!({"endpoint": "wallet", "method": "get_topoheight", "kind": "refuse",
        "error_kind": "UNSPECIFIED", "error_message": "lost", "count": 1_000_000});
    pool.control("fault", fault).await?;
    find_block(&pool).await?;
    mine_until(&pool, "the block is settled", "/api/v1/pool", |response| {
        (response["totals"]["blocks_maturing"] == json!(0)).then_some(())
    })
    .await?;
    let reason = "standstill: payouts are stalled: wallet request failed (topoheight)";
    // The alarm is raised only after 40 s without progress.
    wait::until("the health listener reports the cause", 2 * DEADLINE, || async {
        ensure_contains(&pool.node.payout_condition().await?, reason).map(Some)
    })
    .await?;
    let public = pool.api("/api/v1/pool").await?["node"]["payout_alarms"].to_string();
    ensure!(public.contains("standstill: ") && !public.contains("request failed"), "{public}");
    let node = &pool.node;
    // The status that nodes exchange can be up to a second old.
    wait::until_true("the status reports the cause", || async {
        let output = node.run_cli(&["payout", "status"], &[])?;
        Ok(output.contains(reason))
    })
    .await?;
    let ready = node.api("/readyz").await?;
    ensure!(ready["ready"] == json!(true), "{ready}");
    let gauge = r#"raftpool_payout_alarm{kind="standstill",reconciler="payouts"}"#;
    ensure!(node.metric(gauge).await? == 1.0);
    let config = pool.config_file();
    let doctor_output = run(&["doctor".as_ref(), config.as_os_str()])?;
    ensure_contains(&String::from_utf8(doctor_output.stdout)?, reason)?;

    pool.control("clear_faults", json!({})).await?;
    mine_until_paid(&pool).await?;
    ensure!(audit_payouts(&pool).await? == 1, "paid once");
    let doctor_output = wait::until("the doctor has no more to say of it", DEADLINE, || async {
        let doctor_output = run(&["doctor".as_ref(), config.as_os_str()])?;
        let doctor_output = String::from_utf8(doctor_output.stdout)?;
        Ok((!doctor_output.contains("standstill")).then_some(doctor_output))
    })
    .await?;
    let balance = doctor_output.lines().find(|line| line.contains(" wallet: "));
    let balance = balance.context("doctor does not report the wallet")?;
    ensure!(!balance.ends_with(" 0.00000000 XEL"), "{balance}");
    Ok(())
}
