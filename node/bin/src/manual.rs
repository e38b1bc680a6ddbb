//! The manual pages and runbooks shown by `raftpool help`.

use std::path::Path;

use include_dir::{Dir, include_dir};
use raftpool_server::embedded::ManualPage;

static RUNBOOKS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../ops/runbooks");

/// Each row is a topic, its file in `docs`, and its summary.
macro_rules! pages {
    ($($topic:literal, $file:literal, $summary:literal;)*) => {
        vec![$(ManualPage {
            topic: $topic,
            path: concat!("docs/", $file).into(),
            summary: $summary,
            text: include_str!(concat!("../../../docs/", $file)),
        }),*]
    };
}

pub(crate) fn pages() -> Vec<ManualPage> {
    let changelog = ManualPage {
        topic: "changelog",
        path: "CHANGELOG.md".into(),
        summary: "each release's changes and required actions",
        text: include_str!("../../../CHANGELOG.md"),
    };
    let mut pages = pages! {
        "index", "README.md", "all pages by reader, and common tasks";
        "mining", "mining/connect.md", "connect a XELIS or Monero miner";
        "payments", "mining/payments.md", "how miners are paid";
        "payment-examples", "mining/payment-examples.md", "each reward scheme, step by step";
        "incentives", "mining/incentives.md", "fee tiers, referrals and bonuses";
        "miner-account", "mining/account.md", "a miner's account and worker groups";
        "miner-notifications", "mining/notifications.md", "a miner's notifications and webhooks";
        "concepts", "concepts.md", "nodes, shares, funds and payouts";
        "guarantees", "guarantees.md", "what miners can rely on";
        "demo-pool", "setup/demo.md", "a complete pool on one machine";
        "install", "setup/install.md", "install Raftpool";
        "one-node", "setup/single-node.md", "run a single-node pool";
        "public-pool", "setup/public.md", "enable HTTPS, accounts, the panel and email";
        "three-nodes", "setup/three-nodes.md", "grow to three nodes";
        "rehearsal", "setup/rehearsal.md", "from a test network to a first real payout";
        "first-cluster", "setup/first-cluster.md", "run a cluster without systemd";
        "second-region", "setup/second-region.md", "add a mining-only server in another region";
        "https", "setup/https.md", "certificates and reverse proxies";
        "names-and-balancers", "setup/dns-and-balancers.md", "DNS and load balancers for failover";
        "containers", "setup/containers.md", "run in Docker or Kubernetes";
        "monero", "setup/monero.md", "run a Monero pool";
        "coins", "setup/coins.md", "mine several coins";
        "migration", "setup/migration.md", "switch from another pool";
        "monitoring", "operations/monitoring.md", "the status, Prometheus and alerts";
        "clusters", "operations/cluster.md", "add, drain and replace nodes";
        "upgrading", "operations/upgrading.md", "upgrade to a new version";
        "mining-ports", "operations/miners.md", "miners, ports, tokens and bans";
        "payouts", "operations/payouts.md", "manage payouts";
        "payout-states", "operations/payout-states.md", "troubleshoot delayed payouts";
        "backups", "operations/backups.md", "backups and recovery";
        "archive", "operations/archive.md", "history retention and the archive";
        "capacity", "operations/sizing.md", "hardware sizing";
        "security", "operations/security.md", "what to protect, and known limitations";
        "accounts", "features/accounts.md", "enable user accounts";
        "panel", "features/panel.md", "the admin panel";
        "notifications", "features/notifications.md", "configure email, SMS and chat notifications";
        "incentives-setup", "features/incentives.md", "configure incentives, and their cost";
        "fiat", "features/prices.md", "fiat values and the price feed";
        "gateways", "features/gateways.md", "pay miners through PayPal or Stripe";
        "gateway-operations", "features/gateway-operations.md", "terms, approvals and accounting";
        "site-branding", "features/branding.md", "the site's name, logo, texts and languages";
        "scripting", "reference/scripting.md", "JSON, exit codes, repeated commands, and Ansible";
        "limits", "reference/limits.md", "limits and the behaviour when they are reached";
        "load", "reference/load.md", "behaviour under load, and load tests";
        "access", "reference/access.md", "roles, stolen credentials and privacy";
        "guarantee-terms", "reference/guarantees.md", "each guarantee, with its exceptions";
        "api", "reference/api.md", "the HTTP API";
        "host", "reference/host.md", "the service, its sandbox and its files";
        "joining", "reference/joining.md", "what a new node receives";
        "backup-storage", "reference/backups.md", "retention, buckets and restores in detail";
        "archive-files", "reference/archive.md", "the archive's tables, and queries";
        "other-pools", "reference/other-pools.md", "import files, logins and APIs of other pools";
        "health", "reference/health.md", "probes, and what miners see of an outage";
        "metrics", "reference/metrics.md", "metrics reference";
    };
    pages.push(changelog);
    pages
}

/// Returns the runbooks of the alerts, followed by the recovery procedures.
pub(crate) fn runbooks() -> Vec<ManualPage> {
    let files = RUNBOOKS.files().chain(RUNBOOKS.dirs().flat_map(Dir::files));
    let pages = files.filter_map(|file| {
        Some(ManualPage {
            topic: file.path().file_name()?.to_str()?.strip_suffix(".md")?,
            path: Path::new("ops/runbooks").join(file.path()),
            summary: "",
            text: file.contents_utf8()?,
        })
    });
    pages.collect()
}
