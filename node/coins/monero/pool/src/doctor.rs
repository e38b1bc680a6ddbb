//! The checks of `raftpool doctor` for Monero's daemons and wallet.

use raftpool_adapter::config::ChainConfig;
use raftpool_adapter::finding::{Finding, error_chain};
use raftpool_adapter::versions::TestedVersions;
use raftpool_config::ConfigError;
use raftpool_ledger::text::{ago, pluralize};
use raftpool_monero_chain::daemon::Info;
use raftpool_monero_chain::daemon_set::{Health, LAG_BLOCKS_MAX, MemberStatus, STALL_TIMEOUT};
use raftpool_monero_chain::wallet::{Balance, Output, code::NOT_OPEN};
use raftpool_monero_chain::{
    Address, ChainError, Daemon, DaemonSet, Failure, TransportError, Wallet,
};
use raftpool_monero_payout::signing_blocker;

use super::config;

const TESTED_DAEMONS: TestedVersions = TestedVersions { oldest: "0.18.0.0", newest: "0.18.5.3" };
/// The RPC versions of the wallets of the same releases.
const TESTED_WALLETS: TestedVersions = TestedVersions { oldest: "1.25", newest: "1.32" };

pub(super) async fn diagnose(config: &ChainConfig, now_ms: fn() -> u64) -> Vec<Finding> {
    let (daemons, address) = match daemons_and_address(config) {
        Ok((daemons, address)) => (daemons.with_clock(now_ms), address),
        Err(error) => return vec![unreadable_config("daemon", error)],
    };
    daemons.poll().await;
    let mut findings = Vec::new();
    for member in daemons.statuses() {
        findings.push(match (&member.health, &member.info) {
            (Health::Healthy, Some(info)) => {
                let is_stalled = daemons.stalled_for().is_some();
                check_healthy_daemon(&member.daemon, info, is_stalled, &address, now_ms).await
            }
            _ => unhealthy_daemon(config, &member),
        });
        // A restricted daemon hides its version.
        if let Some(info) = member.info.filter(|info| !info.version.is_empty()) {
            findings.extend(TESTED_DAEMONS.check(&format!("{:?}", member.daemon), &info.version));
        }
    }
    let clock = "not measured: Monero's blocks are too rare for that; check `timedatectl`";
    findings.push(Finding::note("clock", clock));
    let tip = daemons.healthy().first().map(|(_, info)| info.tip_height);
    let password = config.read_wallet_password();
    match password.and_then(|password| config::wallet(config, password)) {
        Ok(Some(client)) => {
            let checked = check_wallet(&client, &address, tip).await;
            let has_responded = checked.is_ok();
            findings.push(checked.unwrap_or_else(|error| unusable_wallet(config, &error)));
            if has_responded && let Ok(version) = client.rpc_version().await {
                let program = format!("the RPC interface of {client:?}");
                findings.extend(TESTED_WALLETS.check(&program, &version));
            }
        }
        Ok(None) => {}
        Err(error) => findings.push(unreadable_config("wallet", error)),
    }
    let section = config.wallet.as_ref();
    if section.is_some_and(|it| it.username.is_none() && !it.url.contains('@')) {
        findings.push(Finding::warning(
            "wallet",
            "no login is configured, so anyone who can reach the wallet may be able to spend from it",
            "start the wallet with --rpc-login, and set `username` and `password_file`",
        ));
    }
    findings
}

pub(super) fn daemons_and_address(
    config: &ChainConfig,
) -> Result<(DaemonSet, Address), ConfigError> {
    let daemons = DaemonSet::new(config::network_of(config)?, config::daemons(config)?)
        .with_stall_timeout(config.daemon.stall_timeout_or(STALL_TIMEOUT));
    Ok((daemons, config::pool_address_of(config)?))
}

fn unreadable_config(subject: &str, error: ConfigError) -> Finding {
    let advice = "write the RPC password to that file, and run this command as a user who can \
                  read it";
    Finding::problem(subject, error_chain(error), advice)
}

async fn check_healthy_daemon(
    daemon: &Daemon,
    info: &Info,
    is_stalled: bool,
    address: &Address,
    now_ms: fn() -> u64,
) -> Finding {
    if let Err(error) = daemon.block_template(address).await {
        let advice = match error.unsupported_fork() {
            Some(_) => "the network has forked; upgrade Raftpool (see `raftpool help monero`)",
            None => "check the daemon's log and version",
        };
        return Finding::problem("daemon", error.to_string(), advice);
    }
    let mined = match daemon.tip().await {
        Ok(tip) => ago(tip.timestamp.saturating_mul(1_000), now_ms()),
        Err(error) => {
            return Finding::problem("daemon", error.to_string(), "check the daemon's log");
        }
    };
    let summary = format!("{}: height {}, mined {mined}", daemon.name(), info.tip_height);
    match info.peers {
        Some(_) if is_stalled => {
            let summary = format!("{summary}: its peers have no newer block either");
            Finding::warning("daemon", summary, "see `raftpool help NetworkStalled`")
        }
        Some(peers) => {
            let peers = pluralize(peers, "peer");
            let summary = format!("{summary}, version {}, {peers}", info.version);
            let peers_height = daemon.peers_tip_height().await.ok().flatten();
            compare_with_peers(&summary, info.tip_height, peers_height)
        }
        None => Finding::warning(
            "daemon",
            format!("{summary}, restricted RPC: the pool cannot tell whether it has peers"),
            "use the daemon's unrestricted RPC port, on a private network",
        ),
    }
}

/// A daemon that was once synchronized keeps saying so, however far it falls behind.
fn compare_with_peers(summary: &str, height: u64, peers_height: Option<u64>) -> Finding {
    match peers_height.map(|peers_height| peers_height.saturating_sub(height)) {
        None => Finding::note("daemon", format!("{summary}; cannot check whether it is current")),
        Some(0..=LAG_BLOCKS_MAX) => Finding::fine("daemon", summary),
        Some(behind) => {
            let summary = format!("{summary}, {behind} blocks behind its peers");
            Finding::problem("daemon", summary, "see `raftpool help DaemonUnhealthy`")
        }
    }
}

fn unhealthy_daemon(config: &ChainConfig, member: &MemberStatus) -> Finding {
    let advice = match member.health {
        Health::WrongNetwork(_) => "start the daemon on the pool's network, or correct `urls`",
        Health::NotSynchronized | Health::Bootstrapping | Health::Lagging(_) => {
            "wait for the daemon to sync, or check its log"
        }
        Health::Stuck(_) => "see `raftpool help DaemonUnhealthy`",
        Health::NoPeers => "upgrade the daemon if the network has forked, or let it reach peers",
        _ => &format!(
            "start the daemon, or correct `urls`, including the login of any proxy; without a \
             proxy, `daemon_username` and `daemon_password_file` in [{}] must match --rpc-login",
            config.key("options")
        ),
    };
    let summary = format!("{} {}", member.daemon.name(), member.health);
    Finding::problem("daemon", summary, advice)
}

async fn check_wallet(
    client: &Wallet,
    pool: &Address,
    tip: Option<u64>,
) -> Result<Finding, ChainError> {
    let (name, address) = (client.name(), client.address().await?);
    if address != *pool {
        let summary =
            format!("the wallet at {name} has address {address}, which is not the pool's");
        let advice = "open the pool's wallet, or restore it from its seed; to use another \
                      wallet, see `raftpool pool move-wallet --help`";
        return Ok(Finding::problem("wallet", summary, advice));
    }
    client.check_can_sign().await?;
    client.view_key().await?;
    if let Err(error) = refresh(client).await {
        let advice = "check the wallet's --daemon-address and --daemon-login, and that its version \
                      is as new as the daemon's";
        return Ok(Finding::problem("wallet", error.to_string(), advice));
    }
    let balance = client.balance().await?;
    let mut frozen = client.unspent_outputs().await?;
    frozen.retain(|output| output.is_frozen);
    let summary = format!("{name}: {}", describe_funds(balance, &frozen));
    let scanned = client.tip_height().await?;
    let behind = tip.map_or(0, |tip| tip.saturating_sub(scanned));
    Ok(if behind > LAG_BLOCKS_MAX {
        Finding::warning(
            "wallet",
            format!("{summary}, as of {behind} blocks ago"),
            "wait for the wallet to sync, or check its --daemon-address; until then it sends no \
             payouts",
        )
    } else if tip.is_none() {
        Finding::note("wallet", format!("{summary}; no daemon shows whether that is current"))
    } else {
        Finding::fine("wallet", summary)
    })
}

/// The wallet's own balance omits its frozen outputs.
fn describe_funds(mut balance: Balance, frozen: &[Output]) -> String {
    let currency = raftpool_monero_chain::coin().params.currency;
    for output in frozen {
        let unlocked_atomic = if output.is_unlocked { output.amount_atomic } else { 0 };
        balance.total_atomic = balance.total_atomic.saturating_add(output.amount_atomic);
        balance.unlocked_atomic = balance.unlocked_atomic.saturating_add(unlocked_atomic);
    }
    let total = currency.amount(balance.total_atomic);
    let funds =
        format!("{total}, of which {} is unlocked", currency.amount(balance.unlocked_atomic));
    match frozen.len() {
        0 => funds,
        count => format!("{funds} (frozen outputs, which its own balance omits: {count})"),
    }
}

/// Retries once, because a wallet's first call to a restarted daemon fails.
pub(super) async fn refresh(client: &Wallet) -> Result<(), ChainError> {
    match client.refresh().await {
        Err(error) if error.code().is_some() => client.refresh().await,
        result => result,
    }
}

fn unusable_wallet(config: &ChainConfig, error: &ChainError) -> Finding {
    if let Some((cause, remedy)) = signing_blocker(error) {
        return Finding::problem("wallet", format!("{} {cause}", error.endpoint), remedy);
    }
    let advice = match error.failure {
        Failure::Rpc { code: NOT_OPEN, .. } => {
            "start monero-wallet-rpc with --wallet-file and the pool's wallet"
        }
        Failure::Transport(TransportError::NotSent(_) | TransportError::OutcomeUnknown(_)) => {
            &format!(
                "if monero-wallet-rpc runs, it may be scanning blocks, as after a crash: wait, and \
             check its log; otherwise start it, or correct `url` in [{}]",
                config.key("wallet")
            )
        }
        _ => &format!(
            "correct [{}]: it must name a monero-wallet-rpc, and the username and password must \
             match its --rpc-login, which ends at a `#` in a configuration file",
            config.key("wallet")
        ),
    };
    Finding::problem("wallet", error.to_string(), advice)
}

#[cfg(test)]
mod tests {
    use raftpool_adapter::finding::format_findings;

    use super::*;

    #[test]
    fn funds_include_frozen_outputs() {
        use raftpool_monero_chain::{Hash, KeyImage};
        const XMR: u64 = 1_000_000_000_000;
        let output = |amount_atomic, is_unlocked| Output {
            key_image: KeyImage([0; 32]),
            amount_atomic,
            tx_hash: Hash([0; 32]),
            height: 1,
            is_unlocked,
            is_frozen: true,
        };
        let balance = Balance { total_atomic: 2 * XMR, unlocked_atomic: XMR, blocks_to_unlock: 0 };
        let text = describe_funds(balance, &[output(3 * XMR, true), output(4 * XMR, false)]);
        assert!(text.starts_with('9') && text.contains("of which 4"), "{text}");
        assert!(text.ends_with("omits: 2)"), "{text}");
    }

    #[test]
    fn daemon_is_fine_only_if_it_is_level_with_its_peers() {
        for (peers_height, label) in
            [(Some(99), "fine"), (Some(102), "fine"), (Some(103), "PROBLEM"), (None, "note")]
        {
            let printed = format_findings(&[compare_with_peers("", 100, peers_height)]);
            assert!(printed.starts_with(label), "{peers_height:?}: {printed}");
        }
    }
}
