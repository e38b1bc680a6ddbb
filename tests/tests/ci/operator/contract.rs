//! Checks the rules of `docs/reference/scripting.md` on every command, against a running pool.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use raftpool_tests::files::read;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions, executable};
use serde_json::Value;

const CASES: &str = "tests/testdata/commands.txt";
const UNREACHABLE: i32 = 3;
const UNKNOWN_OUTCOME: i32 = 4;
const USAGE: i32 = 64;

/// A line of [`CASES`], which explains the kinds.
struct Case {
    kind: String,
    needs_node: bool,
    command: String,
    arguments: Vec<String>,
    /// The forms of the command's options, such as `--since TIME`.
    options: BTreeSet<String>,
}

struct Response {
    code: i32,
    json: Value,
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_keeps_the_contract() -> Result<()> {
    let pool = Pool::start(PoolOptions { has_accounts: true, ..PoolOptions::default() }).await?;
    pool.node.wait_for_stratum().await?;
    pool.node.connect_miner(MINERS[0], "rig", "x").await?.submit_and_wait(1).await?;
    pool.network.fund_wallet(10_000_000_000).await?;
    pool.network.produce_blocks(30).await?;
    let deposit = ["--from=deposits", "--to=reserve", "--amount=50 XEL", "--reason=test"];
    pool.node.retry_cli(&["pool", "move"], &deposit).await?;
    let directory = pool.directory();
    write_files(directory, &std::fs::read_to_string(pool.config_file())?)?;
    lose_responses(directory)?;

    let mut failures = Vec::new();
    for case in cases(&pool)? {
        if let Err(error) = case.check(directory) {
            failures.push(format!("{} {}: {error:#}", case.command, case.arguments.join(" ")));
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    pool.verify_ledger()
}

/// Writes the files that the cases name, and a configuration for each condition of the node.
fn write_files(directory: &Path, config: &str) -> Result<()> {
    for (name, text) in [
        ("running.toml", config.to_owned()),
        ("typo.toml", config.replace("[stratum]", "[stratum]\nconection_max = 5")),
        ("stopped.toml", config.replace("\"data\"", "\"stopped\"")),
        ("lossy.toml", config.replace("\"data\"", "\"lossy\"")),
        ("password", "correct horse battery staple".to_owned()),
        ("balances.csv", format!("address,amount\n{},0.5\n", MINERS[1])),
    ] {
        std::fs::write(directory.join(name), text)?;
    }
    Ok(())
}

/// Returns the cases, after checking that they cover the commands that clap knows.
fn cases(pool: &Pool) -> Result<Vec<Case>> {
    let commands = commands(&read("docs/reference/commands.md")?);
    let mut cases = Vec::new();
    for line in read(CASES)?.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let line = line.replace("$MINER", MINERS[0]).replace("$HASH", &"a".repeat(64));
        let line = line.replace("$STRATUM", &pool.stratum().to_string());
        let [kind, command, arguments] = Vec::from_iter(line.split('|').map(str::trim))[..] else {
            bail!("{CASES}: expected three columns in `{line}`");
        };
        cases.push(Case {
            kind: kind.trim_start_matches("local ").to_owned(),
            needs_node: !kind.starts_with("local "),
            command: command.to_owned(),
            arguments: shlex::split(arguments).context(line.clone())?,
            options: commands.get(command).with_context(|| format!("no `{command}`"))?.clone(),
        });
    }
    let is_group = |name: &str| commands.keys().any(|it| it.starts_with(&format!("{name} ")));
    let has_case = |name: &str| cases.iter().any(|case| case.command == name);
    let missing = Vec::from_iter(commands.keys().filter(|it| !is_group(it) && !has_case(it)));
    ensure!(missing.is_empty(), "{CASES} lacks {missing:?}");
    Ok(cases)
}

/// Returns the arguments of each command in the reference, which is generated from clap's list.
fn commands(page: &str) -> BTreeMap<String, BTreeSet<String>> {
    let sections = page.split("# `raftpool ").skip(1).filter_map(|it| it.split_once('`'));
    let options = |text: &str| {
        let rows = text.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
        let common = text.lines().filter_map(|line| line.strip_prefix("Common arguments: "));
        let common = common.flat_map(|list| list.split(", ")).map(|it| it.trim_matches('`'));
        rows.chain(common).map(str::to_owned).collect()
    };
    sections.map(|(name, text)| (name.to_owned(), options(text))).collect()
}

impl Case {
    fn check(&self, directory: &Path) -> Result<()> {
        ensure!(self.options.contains("--json") == (self.kind != "none"), "--json");
        if self.kind == "none" {
            return Ok(());
        }
        self.check_usage(directory)?;
        // A command that needs only the node must not notice a typo in the file.
        let config = if self.needs_node { "typo.toml" } else { "running.toml" };
        let run = |extra: &[&str]| self.run(directory, config, extra);
        if self.needs_node {
            let stopped = self.run(directory, "stopped.toml", &[])?;
            ensure!(stopped.code == UNREACHABLE, "stopped node: {}", stopped.json);
        }
        match self.kind.as_str() {
            "query" => run(&[])?.expect_result(0..=0),
            "check" => run(&[])?.expect_result(0..=2),
            "rejected" => run(&[])?.expect_error(1),
            "invalid" => run(&[])?.expect_error(USAGE),
            "action" => run(&[])?.expect_change(true),
            "settled" => run(&[])?.expect_change(false),
            "change" => {
                run(&[])?.expect_change(true)?;
                run(&[])?.expect_change(false).context("second run")
            }
            "funds" => {
                let id = format!("--id={}", self.command);
                run(&[&id])?.expect_change(true)?;
                run(&[&id])?.expect_change(false).context("second run")?;
                self.check_retry(directory)
            }
            kind => bail!("unknown kind `{kind}`"),
        }?;
        self.check_private_file(directory)
    }

    fn check_usage(&self, directory: &Path) -> Result<()> {
        let mut mistakes = vec![vec!["--no-such-option"]];
        if self.options.contains("--since TIME") {
            mistakes.push(vec!["--since=1799020800"]);
            mistakes.push(vec!["--since=2027-02", "--until=2027-01"]);
        }
        for mistake in mistakes {
            let response = self.run(directory, "running.toml", &mistake)?;
            response.expect_error(USAGE).with_context(|| mistake.join(" "))?;
        }
        for (position, argument) in self.arguments.iter().enumerate() {
            let replacement = match argument.as_str() {
                // A change that is already in effect has nothing to confirm.
                "--yes" if self.kind == "change" || self.kind == "action" => None,
                _ if argument.starts_with("--output=") => Some("--output=csv"),
                _ => match argument.strip_suffix(" XEL") {
                    Some(number) => Some(number),
                    None => continue,
                },
            };
            let mut arguments = self.arguments.clone();
            arguments.splice(position..=position, replacement.map(str::to_owned));
            let line = self.line(&arguments, &[]);
            run(directory, "running.toml", &line)?.expect_error(USAGE).context(line.join(" "))?;
        }
        Ok(())
    }

    /// The node applies the change, but its response is lost.
    fn check_retry(&self, directory: &Path) -> Result<()> {
        let lost = self.run(directory, "lossy.toml", &[])?;
        lost.expect_error(UNKNOWN_OUTCOME).context("lost response")?;
        let retry = lost.json["error"]["retry"].as_str().and_then(shlex::split);
        let retry = retry.with_context(|| format!("no retry in {}", lost.json))?;
        run(directory, "running.toml", &retry[1..])?.expect_change(false).context("retry")
    }

    fn check_private_file(&self, directory: &Path) -> Result<()> {
        let file = self.arguments.iter().find_map(|argument| argument.strip_prefix("--output="));
        ensure!(file.is_some() == self.options.contains("--output FILE"), "name its file");
        if let Some(file) = file {
            let mode = std::fs::metadata(directory.join(file))?.permissions().mode();
            ensure!(mode & 0o007 == 0, "other users can read {file}: {mode:o}");
        }
        Ok(())
    }

    fn run(&self, directory: &Path, config: &str, extra: &[&str]) -> Result<Response> {
        run(directory, config, &self.line(&self.arguments, extra))
    }

    fn line(&self, arguments: &[String], extra: &[&str]) -> Vec<String> {
        let format =
            if self.options.contains("--output FILE") { "--json" } else { "--output=json" };
        self.command
            .split(' ')
            .chain(arguments.iter().map(String::as_str))
            .chain(extra.iter().copied())
            .chain([format])
            .map(str::to_owned)
            .collect()
    }
}

/// Runs a command without a terminal. Fails unless it prints exactly one JSON value.
fn run(directory: &Path, config: &str, line: &[String]) -> Result<Response> {
    let output = Command::new(executable()?)
        .args(line)
        .current_dir(directory)
        .env("RAFTPOOL_CONFIG", directory.join(config))
        .stdin(Stdio::null())
        .output()?;
    let json = serde_json::from_slice(&output.stdout);
    let json = json.with_context(|| format!("{line:?} prints no single JSON value: {output:?}"))?;
    Ok(Response { code: output.status.code().context("it was killed")?, json })
}

impl Response {
    fn expect_result(&self, codes: std::ops::RangeInclusive<i32>) -> Result<()> {
        let Self { code, json } = self;
        ensure!(codes.contains(code) && json["error"].is_null(), "exit code {code}: {json}");
        Ok(())
    }

    fn expect_change(&self, is_changed: bool) -> Result<()> {
        self.expect_result(0..=0)?;
        ensure!(self.json["changed"] == is_changed, "`changed` is not {is_changed}: {}", self.json);
        Ok(())
    }

    fn expect_error(&self, expected: i32) -> Result<()> {
        let Self { code, json } = self;
        let is_described =
            json["error"]["kind"].is_string() && json["error"]["message"].is_string();
        ensure!(*code == expected && is_described, "exit code {code}, not {expected}: {json}");
        Ok(())
    }
}

/// Serves the admin socket of `lossy.toml`, which closes instead of responding to a change.
fn lose_responses(directory: &Path) -> Result<()> {
    std::fs::create_dir(directory.join("lossy"))?;
    let listener = UnixListener::bind(directory.join("lossy/admin.sock"))?;
    let node = directory.join("data/admin.sock");
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let node = node.clone();
            std::thread::spawn(move || relay(client, &node));
        }
    });
    Ok(())
}

fn relay(mut client: UnixStream, node: &Path) -> std::io::Result<()> {
    let mut node = UnixStream::connect(node)?;
    let (mut requests, mut to_node) = (client.try_clone()?, node.try_clone()?);
    let (sender, changes) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let mut buffer = [0; 4_096];
        while let Ok(count @ 1..) = requests.read(&mut buffer) {
            if buffer[..count].starts_with(b"POST ") {
                let _ = sender.send(());
            }
            let _ = to_node.write_all(&buffer[..count]);
        }
        to_node.shutdown(std::net::Shutdown::Both)
    });
    let mut buffer = [0; 4_096];
    loop {
        let count = node.read(&mut buffer)?;
        if count == 0 || changes.try_recv().is_ok() {
            return client.shutdown(std::net::Shutdown::Both);
        }
        client.write_all(&buffer[..count])?;
    }
}
