//! The pages that `raftpool help` shows.

use raftpool::embedded::ManualPage;

/// Each row is a topic, its file in `docs`, and its summary.
macro_rules! pages {
    ($($topic:literal, $file:literal, $summary:literal;)*) => {
        &[$(ManualPage {
            topic: $topic,
            summary: $summary,
            text: include_str!(concat!("../../../docs/", $file)),
        }),*]
    };
}

pub(crate) const PAGES: &[ManualPage] = pages! {
    "mining", "mining/connect.md", "connect a miner";
    "payments", "mining/payments.md", "how miners are paid";
    "incentives", "mining/incentives.md", "fee tiers, referrals and bonuses";
    "accounts", "mining/account.md", "user accounts for tracking several addresses";
    "groups", "mining/account.md", "worker groups";
    "notifications", "features/notifications.md", "notifications by email, SMS, chat or webhook";
    "one-node", "setup/single-node.md", "run a single-node pool";
    "migration", "setup/migration.md", "switch from xelis-pool or Miningcore";
    "clusters", "operations/cluster.md", "grow from one node to three";
    "coins", "setup/coins.md", "mine several coins";
    "monero", "setup/monero.md", "run a Monero pool";
    "upgrading", "operations/upgrading.md", "upgrade to a new version";
    "payouts", "operations/payouts.md", "manage payouts";
    "payout-states", "operations/payout-states.md", "troubleshoot delayed payouts";
    "panel", "features/panel.md", "the admin panel";
    "site-branding", "features/branding.md", "the site's name, logo, colour and texts";
    "incentives-setup", "features/incentives.md", "configure incentives and estimate their cost";
    "fiat", "features/prices.md", "fiat values and the price feed";
    "gateways", "features/gateways.md", "pay miners through PayPal or Stripe";
    "backups", "operations/backups.md", "backups and recovery";
    "archive", "operations/archive.md", "history retention and the archive";
    "names-and-balancers", "setup/dns-and-balancers.md", "DNS and load balancers for failover";
    "monitoring", "operations/monitoring.md", "alerts and probes";
    "security", "operations/security.md", "access control";
    "capacity", "operations/sizing.md", "load and hardware sizing";
    "limits", "reference/limits.md", "limits and the behaviour when they are reached";
    "api", "reference/api.md", "the HTTP API";
    "metrics", "reference/metrics.md", "metrics reference";
};
