//! The manual's first six pages, from empty hosts to a public pool that pays, raises alarms and
//! can be upgraded.
//!
//! Their TOML blocks are pasted as printed: the hosts resolve the providers' names to the test.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Hosts, in_namespace};
use raftpool_tests::remote::PASSPHRASE;
use raftpool_tests::upgrade::Release;
use raftpool_tests::{environment, wait};
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use super::machine::{Machine, build_packages, debian_root, missing_requirement};
use super::operator::{CONFIG, Operator};
use super::{RESTART, diagnose};
use crate::fixtures::mail::MailServer;

const SINGLE_NODE: &str = "docs/setup/single-node.md";
const MAILBOX: &str = "you@example.org";
/// A stopped node is reported only after a reboot would have ended.
const ALARM_DEADLINE: Duration = Duration::from_secs(600);

#[test]
fn six_pages_lead_from_empty_hosts_to_a_payout_and_an_alarm() -> Result<()> {
    let name = "six_pages_lead_from_empty_hosts_to_a_payout_and_an_alarm";
    run(name, None, async |operator, mail| {
        let password = follow_the_pages(operator, mail).await?;
        let_the_files_diverge(operator).await?;
        for host in 1..=3 {
            operator.reboot(host).await?;
            operator.wait_for_voters(&[1, 2, 3]).await?;
        }
        operator.mine_until_paid(2, 1).await?;
        check_hosts(operator).await?;

        add_channel(operator.host(2), &password, mail).await?;
        operator.follow("docs/operations/monitoring.md", "Receive alarms", 1).await?;
        tokio::time::timeout(ALARM_DEADLINE, wait_for_alarm(mail)).await.context("no alarm")?
    })
}

/// Of the changelog's required actions, only the one for remote backups concerns such a pool.
#[test]
fn pool_from_the_previous_pages_upgrades_once_it_has_a_passphrase() -> Result<()> {
    let name = "pool_from_the_previous_pages_upgrades_once_it_has_a_passphrase";
    run(name, Some(Release::Previous), async |operator, mail| {
        let password = follow_the_pages(operator, mail).await?;
        operator.mine_until_paid(2, 1).await?;

        operator.host(1).run("raftpool backup create").await?;
        operator.version = env!("CARGO_PKG_VERSION").to_owned();
        for host in [3, 2, 1] {
            upgrade_with_a_passphrase(operator, host).await?;
        }
        operator.wait_for_voters(&[1, 2, 3]).await?;
        let finalized = operator.host(1).until("raftpool cluster finalize").await?;
        ensure_contains(&finalized, &format!("version {COMMAND_VERSION} is finalized"))?;

        operator.mine_until_paid(3, 2).await?;
        check_hosts(operator).await?;
        println!("{}", operator.host(1).until("raftpool status").await?);
        add_channel(operator.host(2), &password, mail).await
    })
}

/// Takes the upgrade guide's steps for remote backups.
async fn upgrade_with_a_passphrase(operator: &mut Operator, host: u64) -> Result<()> {
    let file = "/etc/raftpool/secrets/backup-passphrase";
    let store = format!("echo '{PASSPHRASE}' | install -m 0600 /dev/stdin {file}");
    operator.host(host).run(&store).await?;
    let stopped = operator.upgrade(host).await.err().context("the upgrade needs no passphrase")?;
    ensure_contains(&format!("{stopped:#}"), "passphrase_file")?;
    let add = format!(r#"sed -i '/^\[backup\.remote\]/a passphrase_file = "{file}"' {CONFIG}"#);
    operator.host(host).run(&add).await?;
    operator.host(host).run("dpkg --configure raftpool").await.map(drop)
}

/// Runs the steps of the test `name` among empty hosts. The operator begins with the `previous`
/// release, if there is one.
fn run(
    name: &str,
    previous: Option<Release>,
    steps: impl AsyncFnOnce(&mut Operator, &mut MailServer) -> Result<()>,
) -> Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    if let Some(reason) = runtime.block_on(missing_requirement()) {
        return environment::cannot_run(reason);
    }
    let program = previous.map(Release::program).transpose()?;
    // The hosts' network has no route to a mirror.
    runtime.block_on(debian_root())?;
    in_namespace(&format!("full::deployments::debian::first_day::{name}"), 3, |hosts| async move {
        let directory = tempfile::tempdir()?;
        build_packages(directory.path(), program.as_deref()).await?;
        let mut mail = MailServer::start().await?;
        let _providers = start_providers(&hosts, directory.path(), &mail).await?;
        let mut operator = Operator::start(hosts, directory.path()).await?;
        operator.site_ca = "/packages/acme-root.crt";
        if let Some(release) = previous {
            operator.version = release.version().to_owned();
        }
        provide_xelis(&operator, directory.path())?;
        let result = steps(&mut operator, &mut mail).await;
        if result.is_err() {
            operator.print_journals().await;
        }
        result
    })
}

/// Sets up a public pool of three nodes, and returns the operator's password.
async fn follow_the_pages(operator: &mut Operator, mail: &mut MailServer) -> Result<String> {
    provision(operator, 1).await?;
    start_too_early(operator.host(1)).await?;
    for page in [SINGLE_NODE, "docs/operations/backups.md", "docs/setup/public.md"] {
        operator.follow_page(page, 1).await?;
    }
    let password = operator.last_output.lines().next().context("no password")?.to_owned();
    ensure!(mail.mail(MAILBOX, "Test notification").await?["is_logged_in"] == true);
    operator.site(1, "/api/v1/pool").await?;

    for host in [2, 3] {
        provision(operator, host).await?;
        operator.follow(SINGLE_NODE, "Daemon", host).await?;
        operator.follow(SINGLE_NODE, "Wallet", host).await?;
    }
    operator.follow_page("docs/setup/three-nodes.md", 1).await?;
    operator.wait_for_voters(&[1, 2, 3]).await?;
    operator.host(1).run("raftpool pool set payout_interval 1s --yes --reason test").await?;
    Ok(password)
}

async fn start_providers(hosts: &Hosts, shared: &Path, mail: &MailServer) -> Result<Child> {
    std::fs::copy(mail.directory.path().join("mail.crt"), shared.join("packages/mail.crt"))?;
    let providers = Command::new("unshare")
        .args(["--pid", "--kill-child"])
        .arg(repository().join("tests/testdata/host/providers.sh"))
        .arg(shared)
        .args([hosts.own_ip().to_string(), hosts.host(1).ip.to_string(), mail.port.to_string()])
        .kill_on_drop(true)
        .spawn()?;
    wait::until_true("the providers are up", || async {
        Ok(shared.join("packages/hosts").exists())
    })
    .await?;
    Ok(providers)
}

/// Puts stand-ins for XELIS's programs where the operator would have downloaded them.
fn provide_xelis(operator: &Operator, shared: &Path) -> Result<()> {
    let addresses = &operator.network.addresses;
    for (name, url) in [("xelis_daemon", &addresses.daemon), ("xelis_wallet", &addresses.wallet)] {
        let program = shared.join("packages").join(name);
        std::fs::copy(repository().join("tests/testdata/host/xelis.sh"), &program)?;
        std::fs::write(program.with_extension("target"), url.trim_start_matches("http://"))?;
    }
    Ok(())
}

async fn provision(operator: &mut Operator, host: u64) -> Result<()> {
    operator.provision(host).await?;
    let trust = "cat hosts >>/etc/hosts; cat *.crt >>/etc/ssl/certs/ca-certificates.crt";
    operator.host(host).run(trust).await.map(drop)
}

async fn start_too_early(host: &Machine) -> Result<()> {
    host.error("systemctl start raftpool").await?;
    host.until("journalctl --unit raftpool | grep 'raftpool config init'").await?;
    host.run("test ! -e /var/lib/raftpool/data; systemctl reset-failed").await.map(drop)
}

/// Restarts two nodes with one `api_url` and without mail. Their next start undoes that.
async fn let_the_files_diverge(operator: &Operator) -> Result<()> {
    for number in [2, 3] {
        let host = operator.host(number);
        host.run(&format!("cp {CONFIG} /opt/good; sed -i '/^.notifications.mail/,/^$/d' {CONFIG}"))
            .await?;
        operator.configure(number, "public.api_url = 'https://pool.example'").await?;
        host.run(&format!("{RESTART}; cp /opt/good {CONFIG}")).await?;
        operator.wait_for_voters(&[1, 2, 3]).await?;
    }
    let report = operator.host(1).error("raftpool doctor").await?;
    ensure_contains(&report, "nodes 2, 3 share https://pool.example")?;
    ensure_contains(&report, "the mail channel is missing on nodes 2, 3")
}

async fn check_hosts(operator: &Operator) -> Result<()> {
    for number in 1..=3 {
        operator.site(number, "/api/v1/pool").await?;
        let host = operator.host(number);
        host.run("systemctl is-active xelis-daemon; systemctl is-active xelis-wallet").await?;
        host.run("curl --fail --silent --output /dev/null http://localhost:8002").await?;
        host.until("raftpool backup list | grep 'remote, complete'").await?;
        diagnose(host).await?;
    }
    Ok(())
}

/// Logs in over HTTPS, verifies the operator's email address, and sends a test to it.
async fn add_channel(host: &Machine, password: &str, mail: &mut MailServer) -> Result<()> {
    let send = async |method: &str, path: &str, body: Value| {
        let curl = "curl --fail-with-body --silent --show-error --cookie /opt/jar --cookie-jar /opt/jar \
                    --header 'Sec-Fetch-Site: same-origin'";
        let url = format!("https://pool.example/api/v1/account{path}");
        host.run(&format!("{curl} --request {method} --json '{body}' {url}")).await
    };
    let login = json!({"name": "admin", "password": password});
    // A busy node hashes passwords last, and may reject a login meanwhile.
    wait::until_ok("the operator logs in", || send("POST", "/session", login.clone())).await?;
    let added = send("POST", "/contacts", json!({"way": "mail", "to": MAILBOX})).await?;
    let contact = format!("/contacts/{}", serde_json::from_str::<Value>(&added)?["id"]);
    let message = mail.mail(MAILBOX, "").await?;
    let text = message["text"].as_str().context("no text")?;
    let code = text.split(|c: char| !c.is_ascii_digit()).find(|digits| digits.len() == 8);
    send("PUT", &format!("{contact}/confirmation"), json!({"code": code})).await?;
    send("POST", &format!("{contact}/test"), json!({})).await?;
    mail.mail(MAILBOX, "Test").await.map(drop)
}

async fn wait_for_alarm(mail: &mut MailServer) -> Result<()> {
    loop {
        let message = mail.next().await?;
        println!("--- mail: {message}");
        let text = message.to_string().to_lowercase();
        if message["to"] == MAILBOX && text.contains("nodedown") && text.contains("node 3") {
            return Ok(());
        }
    }
}
