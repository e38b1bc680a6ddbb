//! `raftpool support-dump` works for running and stopped nodes, and includes no credentials or
//! addresses.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use flate2::read::GzDecoder;
use raftpool_testkit::free_address;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{MINERS, Pool, executable};
use raftpool_tests::scenario::{find_block, hashing_options};
use serde_json::Value;

/// Returns the files in an archive, by name.
fn read(archive: &Path) -> Result<BTreeMap<String, String>> {
    let file = std::fs::File::open(archive)?;
    let mut files = BTreeMap::new();
    for entry in tar::Archive::new(GzDecoder::new(file)).entries()? {
        let mut entry = entry?;
        let name = entry.path()?.strip_prefix("raftpool-support")?.display().to_string();
        let mut text = String::new();
        entry.read_to_string(&mut text).with_context(|| name.clone())?;
        files.insert(name, text);
    }
    Ok(files)
}

fn dump(pool: &Pool, name: &str) -> Result<BTreeMap<String, String>> {
    let archive = pool.directory().join(name);
    let output = std::process::Command::new(executable()?)
        .arg("support-dump")
        .arg(pool.config_file())
        .arg("--output")
        .arg(&archive)
        .arg("--log")
        .arg(pool.directory().join("node.log"))
        // Requests to the node must bypass any proxy. This one refuses all connections.
        .env("http_proxy", format!("http://{}", free_address()))
        .env_remove("no_proxy")
        .env_remove("NO_PROXY")
        .env("RAFTPOOL__LOG__FILTER", "\"info\"")
        .env("RAFTPOOL__BACKUP__COPY_COMMAND", r#"["false", "hunter3", "{path}"]"#)
        .output()?;
    ensure!(output.status.success(), "{output:?}");
    read(&archive)
}

/// Checks that no file identifies the held miner, and returns the pseudonym that it has in both the
/// change history and the log.
fn check_pseudonyms(files: &BTreeMap<String, String>) -> Result<String> {
    for (name, text) in files {
        for private in [&MINERS[0][4..20], "carol@", "203.0.113.7", "2001:db8"] {
            ensure!(!text.contains(private), "{private} is in {name}");
        }
    }
    let changes: Value = serde_json::from_str(&files["changes.json"])?;
    let pseudonym = changes["items"][0]["address"].as_str().context("no hold")?;
    ensure_contains(&files["log.txt"], pseudonym)?;
    Ok(pseudonym.to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn support_dump_is_complete_and_contains_no_secrets() -> Result<()> {
    let mut pool = Pool::start(hashing_options()).await?;
    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    let health = free_address();
    let text = std::fs::read_to_string(pool.config_file())?;
    let changed = text.replace(
        "[health]\nlisten = \"127.0.0.1:0\"",
        &format!("# the password is hunter1\n[health]\nlisten = \"{health}\""),
    );
    ensure!(changed.contains(&health.to_string()));
    let backup = r#"[backup]
directory = "backups"
copy_command = ["false", "--user", "backup:hunter2", "{path}"]
"#;
    std::fs::write(pool.config_file(), changed + backup)?;
    pool.start_node(&[]).await?;
    pool.network.produce_blocks(2).await?;
    pool.node.wait_for_probe("/readyz", 200).await?;
    find_block(&pool).await?;
    let created = pool.node.run_cli(&["token", "create"], &[MINERS[0], "--label", "garage"])?;
    let token = created.split_whitespace().find(|word| word.starts_with("rpt_"));
    let token = token.context("no token was printed")?;
    let reason = "reported by carol@mail.example from 203.0.113.7 and 2001:db8::7";
    pool.node.run_cli(&["payout", "hold"], &[MINERS[0], "--reason", reason])?;

    let files = dump(&pool, "running.tar.gz")?;
    ensure!(!files.contains_key("missing.txt"), "{}", files["missing.txt"]);
    for (name, text) in &files {
        ensure!(!text.contains("hunter"), "a password is in {name}: {text}");
        ensure!(!text.contains(token), "a token is in {name}");
    }
    let pseudonym = check_pseudonyms(&files)?;
    ensure_contains(&files["configuration.toml"], "minimum_difficulty")?;
    ensure_contains(&files["configuration.toml"], "copy_command = [\"false\"")?;
    ensure_contains(&files["environment.txt"], "RAFTPOOL__LOG__FILTER=info")?;
    ensure_contains(&files["metrics.txt"], "raftpool_build_info")?;
    ensure_contains(&files["log.txt"], "serving the admin socket")?;
    ensure_contains(&files["data-directory.txt"], "raft/")?;
    let cluster: Value = serde_json::from_str(&files["cluster.json"])?;
    ensure!(cluster["is_member"] == true, "{cluster}");
    let findings: Value = serde_json::from_str(&files["findings.json"])?;
    ensure!(findings.as_array().is_some_and(|found| found.len() > 3), "{findings}");

    let overwrite = run(&[
        "support-dump".as_ref(),
        pool.config_file().as_os_str(),
        "--without-log".as_ref(),
        "--output".as_ref(),
        pool.directory().join("running.tar.gz").as_os_str(),
    ])?;
    ensure!(overwrite.status.code() == Some(1), "{overwrite:?}");
    ensure_contains(&String::from_utf8(overwrite.stderr)?, "the file must not exist")?;

    ensure!(pool.stop_node().await, "the node did not stop cleanly");
    let config = pool.config_file().display().to_string();
    let piped = run(&["support-dump", &config, "--without-log", "--output", "-"])?;
    ensure!(piped.status.success() && piped.stdout.starts_with(b"\x1f\x8b"), "{piped:?}");
    let files = dump(&pool, "stopped.tar.gz")?;
    ensure!(!files["log.txt"].contains(&pseudonym), "two archives share a pseudonym");
    for file in ["cluster.json", "metrics.txt"] {
        ensure!(!files.contains_key(file), "{file} of a stopped node");
        ensure_contains(&files["missing.txt"], file)?;
    }
    ensure_contains(&files["missing.txt"], "the node is not running")?;
    ensure_contains(&files["findings.json"], "not running; checking the host")
}
