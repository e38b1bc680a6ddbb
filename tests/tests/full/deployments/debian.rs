//! The life of a pool on three Debian hosts with systemd, from installation to total loss (P12).
//!
//! Commands and configuration come from the manual, with only its placeholders substituted.

mod ansible;
mod first_day;
mod machine;
mod manual;
mod mistakes;
mod operator;

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::environment;
use raftpool_tests::files::read;
use raftpool_tests::hosts::in_namespace;
use raftpool_tests::s3::S3Server;
use raftpool_tests::upgrade::Release;

use self::machine::{Machine, build_packages, debian_root, missing_requirement};
use self::manual::{advice, blocks};
use self::operator::{CONFIG, Operator};

const CLUSTER: &str = "docs/operations/cluster.md";
const HTTPS: &str = "docs/setup/https.md";
const RESTORE: &str = "ops/runbooks/recovery/RestoreFromBackup.md";
const RESTART: &str = "systemctl restart raftpool";
const MAIN_PROCESS: &str = "systemctl show --value --property MainPID raftpool";

#[test]
fn manual_leads_from_installation_through_total_loss_to_the_next_payout() -> Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    if let Some(reason) = runtime.block_on(missing_requirement()) {
        return environment::cannot_run(reason);
    }
    let previous = Release::Previous.program()?;
    // The hosts' network has no route to a mirror.
    runtime.block_on(debian_root())?;
    let own = "full::deployments::debian::manual_leads_from_installation_through_total_loss_to_the_next_payout";
    in_namespace(own, 3, |hosts| async {
        let directory = tempfile::tempdir()?;
        // The namespace has its own ports.
        let storage = S3Server::start_at((hosts.own_ip(), 9_000).into()).await?;
        let mut operator = Operator::start(hosts, directory.path()).await?;
        operator.use_remote_services(&storage);
        operator.version = Release::Previous.version().to_owned();
        build_packages(directory.path(), Some(&previous)).await?;
        let result = live(&mut operator).await;
        if result.is_err() {
            operator.print_journals().await;
        }
        result
    })
}

async fn live(operator: &mut Operator) -> Result<()> {
    let start = Instant::now();
    let report = |stage: &str| println!("=== {stage} after {:.0?}", start.elapsed());
    install_and_upgrade(operator).await?;
    report("upgraded");
    go_public(operator).await?;
    operator.mine_until_paid(1, 1).await?;
    report("paid");
    mistakes::exceed_the_sandbox(operator).await?;
    mistakes::start_without_address_or_volume(operator).await?;
    report("corrected mistakes");
    operator.provision(2).await?;
    operator.provision(3).await?;
    operator.follow("docs/setup/three-nodes.md", "Expand a single node to a cluster", 0).await?;
    operator.wait_for_voters(&[1, 2, 3]).await?;
    report(&format!("grew to three nodes with {} of the manual's commands", operator.commands));
    maintain(operator).await?;
    operator.mine_until_paid(3, 2).await?;
    report("maintained");
    lose_quorum(operator).await?;
    report("recovered from a lost quorum");
    lose_everything(operator).await?;
    operator.mine_until_paid(1, 3).await?;
    report("restored and paid");
    restore_a_copy_and_purge(operator).await
}

async fn install_and_upgrade(operator: &mut Operator) -> Result<()> {
    operator.provision(1).await?;
    operator.follow("docs/setup/single-node.md", "Run as a systemd service", 1).await?;
    operator.wait_until_ready(1).await?;
    operator.version = env!("CARGO_PKG_VERSION").to_owned();
    let host = operator.host(1);
    // The same password, but distinguishable by its missing line break.
    host.run("printf secret >/opt/password").await?;
    mistakes::add_drop_in(host, "LoadCredential=wallet-password:/opt/password").await?;
    mistakes::upgrade_with_an_unknown_key(host, &operator.version).await?;
    host.run("cmp /opt/password /run/credentials/raftpool.service/wallet-password").await?;
    host.run("rm -r /etc/systemd/system/raftpool.service.d; systemctl daemon-reload").await?;
    host.run("systemctl show raftpool | grep -x PrivateUsers=yes").await?;
    host.until(&format!("raftpool cluster finalize {CONFIG}")).await?;
    host.run(&format!("raftpool pool set {CONFIG} payout_interval 1s --yes --reason test"))
        .await
        .map(drop)
}

async fn go_public(operator: &mut Operator) -> Result<()> {
    run_certbot_hook(operator.host(1)).await?;
    operator.follow(HTTPS, "Use your own certificate", 1).await?;
    operator.follow("docs/operations/backups.md", "Configure backups", 1).await?;
    operator.follow("docs/features/accounts.md", "Set up", 1).await?;
    let host = operator.host(1);
    // The running service has none of the new secrets, ports and directories yet.
    host.run(&format!("raftpool config check {CONFIG}")).await?;
    diagnose(host).await?;
    host.run(RESTART).await.map(drop)
}

/// Creates a certificate in Certbot's place, and installs it with the manual's hook.
async fn run_certbot_hook(host: &Machine) -> Result<()> {
    let certbot = blocks(&read(HTTPS)?, "Certbot")?[0].lines.concat();
    let hook = certbot.split('\'').nth(1).context("no hook")?;
    let create = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \
                  -subj /CN=pool.example -addext subjectAltName=DNS:pool.example \
                  -keyout /opt/privkey.pem -out /opt/fullchain.pem";
    host.run(&format!("{create}; RENEWED_LINEAGE=/opt; {hook}")).await.map(drop)
}

async fn maintain(operator: &mut Operator) -> Result<()> {
    for host in 1..=3 {
        operator.site(host, "/api/v1/pool").await?;
        run_certbot_hook(operator.host(host)).await?;
    }
    mistakes::hide_the_ca_key(operator.host(1)).await?;
    for host in 1..=3 {
        operator.site(host, "/api/v1/pool").await?;
    }
    operator.reboot(2).await?;
    operator.wait_for_voters(&[1, 2, 3]).await?;

    operator.lose(3)?;
    operator.provision(3).await?;
    operator.follow(CLUSTER, "Replace a failed node", 0).await?;
    operator.wait_for_voters(&[1, 2, 4]).await?;
    rotate_ca(operator).await?;

    let process = operator.host(2).run(MAIN_PROCESS).await?;
    operator.host(2).run("echo 'APT::Get::ReInstall true;' >/etc/apt/apt.conf.d/again").await?;
    operator.upgrade(2).await?;
    ensure!(operator.host(2).run(MAIN_PROCESS).await? != process, "the node was not restarted");
    operator.wait_for_voters(&[1, 2, 4]).await?;
    for host in 1..=3 {
        operator.host(host).run(&format!("raftpool backup create {CONFIG}")).await?;
        diagnose(operator.host(host)).await?;
    }
    Ok(())
}

async fn rotate_ca(operator: &mut Operator) -> Result<()> {
    operator.follow(CLUSTER, "Rotate the CA", 2).await?;
    for host in 1..=3 {
        let host = operator.host(host);
        let verify = |ca| {
            format!("openssl verify -CAfile {ca}/ca.pem /var/lib/raftpool/data/certificate.pem")
        };
        host.run(&verify("/var/lib/raftpool/data/ca")).await?;
        host.error(&verify("/etc/raftpool/certificates")).await?;
    }
    operator.wait_for_voters(&[1, 2, 4]).await
}

async fn lose_quorum(operator: &mut Operator) -> Result<()> {
    operator.lose(2)?;
    operator.lose(3)?;
    operator.host(1).run("systemctl stop raftpool").await?;
    recover(operator.host(1), "ops/runbooks/recovery/LostQuorum.md", "").await?;
    operator.wait_for_voters(&[1]).await
}

/// Only the bucket and a copy of the configuration and its secrets survive.
async fn lose_everything(operator: &mut Operator) -> Result<()> {
    let host = operator.host(1);
    let backup = create_backup(host).await?;
    host.until(&format!("raftpool backup list {CONFIG} | grep '{backup}: remote, complete'"))
        .await?;
    let copy =
        host.until("tar -cz -C /etc/raftpool raftpool.toml secrets tls | base64 -w0").await?;
    operator.lose(1)?;
    operator.provision(1).await?;
    operator.host(1).until(&format!("base64 -d <<<{copy} | tar -xz -C /etc/raftpool")).await?;
    // The ledger from `force-new` is less than a day old, so it could be a drill's.
    let ledgers = operator.host(1).error("raftpool backup restore").await?;
    let used = ledgers.lines().find(|line| line.contains(", restored "));
    let name = used.and_then(|line| line.split([' ', ':']).find(|it| it.starts_with("backup-")));
    recover(operator.host(1), RESTORE, name.with_context(|| ledgers.clone())?).await?;
    diagnose(operator.host(1)).await
}

/// Restores a backup that only root can read, to a directory that does not exist.
async fn restore_a_copy_and_purge(operator: &mut Operator) -> Result<()> {
    let host = operator.host(1);
    let backup = create_backup(host).await?;
    host.run("install -d -m 700 /opt/private").await?;
    host.run(&format!("cp -r /backup/raftpool/{backup} /opt/private; apt purge --yes raftpool"))
        .await?;
    host.run("test -s /var/lib/raftpool/data/FORMAT").await?;
    operator.follow("docs/setup/install.md", "Install the package", 1).await?;
    operator.configure(1, "node.data_directory = '/srv/pool/data'").await?;
    let host = operator.host(1);
    recover(host, RESTORE, &format!("/opt/private/{backup}")).await?;
    diagnose(host).await?;
    let payouts = operator.site(1, "/api/v1/payouts").await?;
    ensure!(payouts["items"].as_array().map(Vec::len) == Some(3), "{payouts}");
    let purged = host.run("apt purge --yes raftpool").await?;
    host.run(advice(&purged, "rm -rf")?).await?;
    host.run("test ! -e /etc/raftpool; test ! -e /var/lib/raftpool").await.map(drop)
}

/// Follows a recovery runbook until payouts are resumed. An empty `backup` means the newest.
async fn recover(host: &Machine, runbook: &str, backup: &str) -> Result<()> {
    let mut cluster_id = String::new();
    for line in blocks(&read(runbook)?, "Procedure")?.into_iter().flat_map(|block| block.lines) {
        let command = line
            .replace("backup restore", &format!("backup restore {backup}"))
            .replace("NODE", "1")
            .replace("DIRECTORY", "/opt/ca-1")
            .replace("CERTIFICATES", "/etc/raftpool/certificates")
            .replace("CLUSTER_ID", &cluster_id);
        if line.ends_with("force-new") {
            let error = host.error(&command).await?;
            cluster_id = error.split_whitespace().last().context("no cluster ID")?.to_owned();
        } else if line.contains("payout recover") {
            // The node has only just started, and there is no terminal.
            host.until(&format!("{command} --yes")).await?;
        } else {
            host.run(&command).await?;
        }
        if line.contains("payout resume") {
            break;
        }
    }
    Ok(())
}

async fn create_backup(host: &Machine) -> Result<String> {
    let created = host.run(&format!("raftpool backup create {CONFIG}")).await?;
    Ok(created.split_once(": log index").context("no name")?.0.to_owned())
}

/// Checks that `doctor` finds no problem, and that the host has no drop-in, no file that the service
/// cannot use, and no exposed secret.
async fn diagnose(host: &Machine) -> Result<()> {
    let report = host.until(&format!("raftpool doctor {CONFIG} || [ $? = 1 ]")).await?;
    ensure_contains(&report, "the sandbox permits the configured ports")?;
    let misplaced = "find /var/lib/raftpool -ignore_readdir_race ! -user raftpool; \
                     find /etc/systemd -name raftpool.service.d; \
                     find /etc/raftpool/secrets -prune -perm /go+rx; \
                     find /etc/raftpool -type d ! -perm /o+x -prune -o -type f -perm /o+r -print";
    ensure!(host.run(misplaced).await?.is_empty());
    Ok(())
}
