//! The `raftpool doctor` checks for XELIS: the daemons and the wallet must respond, be on the right
//! network and be synced.

mod clock;

use std::time::Duration;

use raftpool_adapter::config::{ChainConfig, WalletSection};
use raftpool_adapter::finding::{Finding, Severity, error_chain};
use raftpool_adapter::versions::TestedVersions;
use raftpool_ledger::text::{duration, pluralize};
use raftpool_xelis_chain::{
    Address, ChainError, ChainInfo, ChainReader, DaemonClient, HealthSettings, MiningDaemon,
    Network, PeersNeeded, STALL_TIMEOUT, TIP_AGE_MAX, Wallet, WalletClient, without_credentials,
};

use super::chain::wallet_daemons;
use super::{network_of, peers_needed};

/// Maximum number of blocks by which the wallet may lag the daemons.
const BEHIND_MAX: u64 = 10;
const TESTED: TestedVersions = TestedVersions { oldest: "1.25.0", newest: "1.25.0" };

pub(super) async fn diagnose(config: &ChainConfig, now_ms: fn() -> u64) -> Vec<Finding> {
    let (network, address) = match pool(config) {
        Ok(pool) => pool,
        Err(error) => {
            return vec![Finding::problem("pool", error_chain(error), "correct this section")];
        }
    };
    let mut findings = Vec::new();
    let mut newest: Option<Tip> = None;
    for url in &config.daemon.urls {
        match check_daemon(config, network, &address, url, now_ms).await {
            Ok((found, tip)) => {
                findings.extend(found);
                newest = newest.into_iter().chain(tip).max_by_key(|tip| tip.block_ms);
            }
            Err(error) => findings.push(Finding::problem(
                "daemon",
                format!("{}: {}", without_credentials(url), error_chain(error)),
                "start the daemon, correct daemon.urls, or make sure that this host can reach it",
            )),
        }
    }
    if let Some(tip) = &newest {
        findings.push(check_clock(tip, &address, now_ms).await);
    }
    if let Some(section) = &config.wallet {
        findings.extend(match config.read_wallet_password() {
            Ok(password) => {
                let password = password.unwrap_or_default();
                let topoheight = newest.map(|tip| tip.topoheight);
                let checked = check_wallet(config, network, section, &password, topoheight).await;
                checked.unwrap_or_else(|error| {
                    vec![Finding::problem(
                        "wallet",
                        format!("{}: {}", without_credentials(&section.url), error_chain(error)),
                        "start the wallet with its RPC server enabled, or correct [wallet]: the \
                         username and password must match the wallet's --rpc-username and \
                         --rpc-password",
                    )]
                })
            }
            Err(error) => vec![Finding::problem(
                "wallet",
                error_chain(error),
                "write the wallet's RPC password to that file, and run this command as a user who \
                 can read it",
            )],
        });
        if wallet_daemons(config, section).is_empty() {
            findings.push(Finding::warning(
                "wallet",
                "the node cannot reconnect the wallet, which cannot log in to a daemon's proxy",
                &format!("set {} to an address without a login", config.key("wallet.daemon_urls")),
            ));
        }
    }
    findings
}

fn pool(config: &ChainConfig) -> anyhow::Result<(Network, Address)> {
    let network = network_of(config)?;
    let address = Address::parse(&config.pool.address, network)?;
    Ok((network, address))
}

/// The newest block of a daemon.
struct Tip {
    daemon: DaemonClient,
    /// The block's own timestamp.
    block_ms: u64,
    topoheight: u64,
    /// Whether other miners' blocks are expected within seconds, and so are worth waiting for.
    follows_network: bool,
}

/// Checks one daemon, and returns the findings with its newest block.
async fn check_daemon(
    config: &ChainConfig,
    network: Network,
    address: &Address,
    url: &str,
    now_ms: fn() -> u64,
) -> Result<(Vec<Finding>, Option<Tip>), ChainError> {
    let timeout = Duration::from_millis(config.daemon.timeout_ms);
    let client = DaemonClient::new(url, network, timeout)?;
    let url = without_credentials(url);
    let info = client.info().await?;
    let status = client.sync_status().await?;
    let (version, topoheight) = (&info.version, status.our_topoheight);
    let peers = pluralize(status.peers, "peer");
    let summary = format!("{url}: {version}, topoheight {topoheight}, {peers}");
    let newest = client.block(info.top_block_hash).await?;
    let block_ms = newest.map(|block| block.timestamp_ms);
    let age_ms = block_ms.map_or(0, |block_ms| now_ms().saturating_sub(block_ms));
    let behind = status.best_topoheight.map_or(0, |best| best.saturating_sub(topoheight));
    let peers_needed = peers_needed(config, network);
    let mut findings = vec![if behind > HealthSettings::default().behind_max {
        let summary = format!("{summary}, {behind} blocks behind its peers");
        Finding::problem("daemon", summary, "wait for the daemon to sync, or check its log")
    } else if !peers_needed.are_met_by(&status) {
        let advice = "upgrade the daemon if the network has forked, allow it to reach peers (port \
                      2125), or set daemon.peers_needed = false if it is meant to run without \
                      peers";
        Finding::problem("daemon", format!("{summary}: it may be on a dead chain"), advice)
    } else if peers_needed == PeersNeeded::Always && Duration::from_millis(age_ms) > TIP_AGE_MAX {
        let age = duration(age_ms);
        let timeout = config.daemon.stall_timeout_or(STALL_TIMEOUT);
        if status.is_level_with_peers() && Duration::from_millis(age_ms) <= timeout {
            let summary = format!("{summary}: it and its peers have had no block for {age}");
            Finding::warning("daemon", summary, "see `raftpool help NetworkStalled`")
        } else {
            let summary = format!("{summary}: it is stuck, with a block {age} old");
            Finding::problem("daemon", summary, "see `raftpool help DaemonUnhealthy`")
        }
    } else if status.peers == 0 || block_ms.is_none() {
        Finding::note("daemon", format!("{summary}; cannot check whether it is current"))
    } else {
        Finding::fine("daemon", summary)
    }];
    if let Err(error) = client.template(address).await {
        let summary = format!("cannot get a block template from {url}: {}", error_chain(error));
        let advice = "enable the daemon's getwork server, and wait for the daemon to sync";
        findings.retain(|finding| finding.severity != Severity::Fine);
        findings.push(Finding::problem("daemon", summary, advice));
    }
    findings.extend(info.pruned_topoheight.map(|pruned| describe_history(&url, pruned, &info)));
    findings.extend(TESTED.check(&format!("daemon {url}"), version));
    let follows_network = behind > 0 || (peers_needed != PeersNeeded::Never && status.peers > 0);
    let tip = |block_ms| Tip { daemon: client, block_ms, topoheight, follows_network };
    Ok((findings, block_ms.map(tip)))
}

/// Says what a pruned or fast-synced daemon cannot do. Mining and new payouts need no old blocks.
fn describe_history(url: &str, pruned_topoheight: u64, info: &ChainInfo) -> Finding {
    let kept = pluralize(info.topoheight.saturating_sub(pruned_topoheight) + 1, "block");
    let seen = format!(
        "{url} has only the last {kept}: it cannot settle or audit older blocks and payouts, or \
         recover them for a restored ledger or wallet; see `raftpool help host`"
    );
    Finding::note("daemon history", seen)
}

/// Checks the host's clock against a daemon's blocks.
async fn check_clock(tip: &Tip, pool: &Address, now_ms: fn() -> u64) -> Finding {
    if let Some(finding) = clock::check_newest(tip.block_ms, now_ms()) {
        return finding;
    }
    if !tip.follows_network && tip.block_ms <= now_ms() {
        return clock::unmeasured();
    }
    let newest_ms = || async {
        let hash = tip.daemon.info().await.ok()?.top_block_hash;
        let block = tip.daemon.block(hash).await.ok()??;
        // The pool's own blocks may be stamped with this clock.
        (block.miner != pool.to_string()).then_some(block.timestamp_ms)
    };
    clock::watch(tip.block_ms, newest_ms, now_ms).await
}

async fn check_wallet(
    config: &ChainConfig,
    network: Network,
    section: &WalletSection,
    password: &str,
    topoheight: Option<u64>,
) -> Result<Vec<Finding>, ChainError> {
    let timeout = Duration::from_millis(section.timeout_ms);
    let username = section.username.as_deref().unwrap_or_default();
    let client = WalletClient::new(&section.url, username, password, network, timeout)?;
    let url = without_credentials(&section.url);
    let mut findings = vec![check_wallet_state(config, &client, &url, topoheight).await?];
    if let Ok(version) = client.version().await {
        findings.extend(TESTED.check(&format!("wallet {url}"), &version));
    }
    Ok(findings)
}

async fn check_wallet_state(
    config: &ChainConfig,
    client: &WalletClient,
    url: &str,
    topoheight: Option<u64>,
) -> Result<Finding, ChainError> {
    let address = client.address().await?;
    if address != config.pool.address {
        let summary =
            format!("the wallet at {url} has address {address}, which does not match pool.address");
        let advice = "open the pool's wallet, or restore it from its seed \
                      (see `raftpool help one-node`); \
                      to use another wallet, see `raftpool pool move-wallet --help`";
        return Ok(Finding::problem("wallet", summary, advice));
    }
    if !client.is_online().await? {
        let advice = "start the wallet's daemon; a running node then reconnects the wallet to one \
                      of wallet.daemon_urls or daemon.urls. If no node is running, restart the \
                      wallet";
        return Ok(Finding::problem("wallet", "the wallet is offline", advice));
    }
    let currency = config.kind.coin().params.currency;
    let balance = currency.amount(client.balance_atomic().await?).fixed();
    let summary = format!("{url}: {balance} {}", currency.symbol());
    let scanned = client.topoheight().await?;
    let behind = topoheight.map_or(0, |tip| tip.saturating_sub(scanned));
    Ok(if behind > BEHIND_MAX {
        Finding::warning(
            "wallet",
            format!("{summary}, as of {behind} blocks ago"),
            "wait for the wallet to sync; until then it sends no payouts and its balance is out \
             of date",
        )
    } else if topoheight.is_none() {
        Finding::note("wallet", format!("{summary}; no daemon shows whether that is current"))
    } else {
        Finding::fine("wallet", summary)
    })
}
