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
    "mining", "mining.md", "connect a miner";
    "payments", "payments.md", "how miners are paid";
    "incentives", "incentives.md", "fee tiers, referrals and bonuses";
    "accounts", "accounts.md", "user accounts for tracking several addresses";
    "groups", "groups.md", "worker groups";
    "notifications", "notifications.md", "notifications by email, SMS, chat or webhook";
    "one-node", "one-node.md", "run a single-node pool";
    "migration", "migration.md", "switch from xelis-pool or Miningcore";
    "clusters", "clusters.md", "grow from one node to three";
    "coins", "coins.md", "mine several coins";
    "monero", "monero.md", "run a Monero pool";
    "upgrading", "upgrading.md", "upgrade to a new version";
    "payouts", "payouts.md", "manage payouts";
    "payout-states", "payout-states.md", "troubleshoot delayed payouts";
    "panel", "panel.md", "the admin panel";
    "site-branding", "branding.md", "the site's name, logo, colour and texts";
    "incentives-setup", "incentives-setup.md", "configure incentives and estimate their cost";
    "fiat", "fiat.md", "fiat values and the price feed";
    "gateways", "gateways.md", "pay miners through PayPal or Stripe";
    "backups", "backups.md", "backups and recovery";
    "archive", "archive.md", "history retention and the archive";
    "names-and-balancers", "names-and-balancers.md", "DNS and load balancers for failover";
    "monitoring", "monitoring.md", "alerts and probes";
    "security", "security.md", "access control";
    "capacity", "capacity.md", "load and hardware sizing";
    "limits", "limits.md", "limits and the behaviour when they are reached";
    "api", "api.md", "the HTTP API";
    "metrics", "metrics.md", "metrics reference";
};
