//! Honest miners beside senders of invalid shares and silent logins. The node checks every hash, so
//! the honest miners use difficulty 1.

use std::time::Duration;

use anyhow::Result;
use raftpool_tests::loadgen::Loadgen;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use tokio::time::sleep;

const SPAN: Duration = Duration::from_secs(30);

pub async fn run() -> Result<()> {
    for addresses in [0, 3, 200] {
        measure(addresses).await?;
    }
    Ok(())
}

async fn measure(addresses: usize) -> Result<()> {
    let pool = Pool::start(PoolOptions {
        // Senders that change their names are never banned.
        sections: "[stratum.bans]\ninvalid_percent = 0\n".into(),
        ..super::options(4_000, 0)
    })
    .await?;
    let start = |address, arguments: &str| {
        let arguments = format!("{arguments} --duration=3600 --seed=1");
        Loadgen::start(&[pool.stratum()], address, &Vec::from_iter(arguments.split_whitespace()))
    };
    let mut attacks = Vec::new();
    if addresses > 0 {
        let invalid = format!(
            "--connections=200 --source-addresses={addresses} --low-percent=100 \
             --shares-per-second=1500 --in-flight=45"
        );
        attacks.push(start(MINERS[1], &invalid)?);
        attacks.push(start(MINERS[1], "--connections=900 --difficulty=0")?);
    }
    let honest = start(MINERS[0], "--connections=500 --shares-per-second=100")?;
    sleep(SPAN).await;
    let metric = async |name: &str| pool.node.metric(&format!("raftpool_stratum_{name}")).await;
    let invalid = metric("shares_total{result=\"low_difficulty\"}").await?;
    let hashes_max = metric("verification_capacity").await? * SPAN.as_secs_f64();
    let interval_s = metric("share_interval_seconds").await?;
    let report = honest.stop().await?;
    println!(
        "| honest miners beside invalid shares from {addresses} addresses | {:.3} % lost, {} failed \
         logins, responses p50 {:.0} ms and p99 {:.0} ms, interval {interval_s:.0} s; invalid shares \
         get {:.1} % of the verifier |",
        super::lost(&report, 0, SPAN.as_secs() as usize)?,
        report.connect_failures.values().sum::<u64>(),
        report.latency.p50_ms,
        report.latency.p99_ms,
        100.0 * invalid / hashes_max,
    );
    Ok(())
}
