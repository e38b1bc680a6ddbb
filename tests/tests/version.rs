//! The commit hash identifies the build wherever the version is reported.

use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::environment;
use raftpool_tests::processes::{Pool, PoolOptions};

#[tokio::test(flavor = "multi_thread")]
async fn the_commit_is_in_the_version_the_status_the_api_and_the_build_metric() -> Result<()> {
    let head = Command::new("git").args(["rev-parse", "HEAD"]).output()?;
    let head = String::from_utf8(head.stdout)?;
    let Some(commit) = head.get(..9) else {
        return environment::skip("these sources are not a git clone");
    };
    let version = env!("CARGO_PKG_VERSION");
    let printed = run_cli(&["--version"])?;
    ensure!(printed == format!("raftpool {version} ({commit})\n"), "{printed}");

    let pool = Pool::start(PoolOptions::default()).await?;
    let status = raftpool_tests::command::run(&[
        "cluster".as_ref(),
        "status".as_ref(),
        pool.config_file().as_os_str(),
    ])?;
    ensure_contains(&String::from_utf8(status.stdout)?, &format!(" {version}+{commit} "))?;
    ensure!(pool.api("/api/v1/pool").await?["node"]["revision"] == commit);
    let metric = format!("raftpool_build_info{{revision=\"{commit}\",version=\"{version}\"}} 1");
    ensure_contains(&pool.node.metrics().await?, &metric)
}
