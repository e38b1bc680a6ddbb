//! The `raftpool doctor` checks for XELIS: the daemons and the wallet must respond, be on the right
//! network and be synced.

use std::time::Duration;

use raftpool_adapter::config::{ChainConfig, WalletSection};
use raftpool_adapter::finding::{Finding, error_chain};
use raftpool_ledger::text::{duration, pluralize};
use raftpool_xelis_chain::{
    Address, ChainError, ChainReader, DaemonClient, MiningDaemon, Network, PeersNeeded,
    STALL_TIMEOUT, TIP_AGE_MAX, Wallet, WalletClient, without_credentials,
};

use super::chain::wallet_daemons;
use super::{network_of, peers_needed};

/// Maximum number of blocks by which a daemon may lag its peers, or the wallet the daemons.
const BEHIND_MAX: u64 = 10;
/// XELIS rejects blocks from the future, and templates are stamped with this host's time.
const CLOCK_AHEAD_MAX_MS: u64 = 2_000;
/// Blocks arrive every few seconds, so the newest one approximates the current time.
const BLOCK_AGE_MAX_MS: u64 = 120_000;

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
                newest = newest.max(tip);
            }
            Err(error) => findings.push(Finding::problem(
                "daemon",
                format!("{}: {}", without_credentials(url), error_chain(error)),
                "start the daemon, correct daemon.urls, or make sure that this host can reach it",
            )),
        }
    }
    findings.extend(newest.map(|tip| check_clock(tip.block_ms, now_ms())));
    if let Some(section) = &config.wallet {
        findings.push(match config.read_wallet_password() {
            Ok(password) => {
                let password = password.unwrap_or_default();
                let checked = check_wallet(config, network, section, &password, newest).await;
                checked.unwrap_or_else(|error| {
                    Finding::problem(
                        "wallet",
                        format!("{}: {}", without_credentials(&section.url), error_chain(error)),
                        "start the wallet with its RPC server enabled, or correct [wallet]: the \
                         username and password must match the wallet's --rpc-username and \
                         --rpc-password",
                    )
                })
            }
            Err(error) => Finding::problem(
                "wallet",
                error_chain(error),
                "write the wallet's RPC password to that file, and run this command as a user who \
                 can read it",
            ),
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Tip {
    /// The block's own timestamp.
    block_ms: u64,
    topoheight: u64,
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
    let tip = newest.map(|block| Tip { block_ms: block.timestamp_ms, topoheight });
    let age_ms = tip.map_or(0, |tip| now_ms().saturating_sub(tip.block_ms));
    let behind = status.best_topoheight.map_or(0, |best| best.saturating_sub(topoheight));
    let peers_needed = peers_needed(config, network);
    let mut findings = vec![if behind > BEHIND_MAX {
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
    } else if let Some(pruned) = info.pruned_topoheight {
        let summary = format!("{summary}, pruned up to {pruned}");
        let advice = "keep at least one daemon unpruned, so that old blocks can be verified";
        Finding::warning("daemon", summary, advice)
    } else {
        Finding::fine("daemon", summary)
    }];
    if let Err(error) = client.template(address).await {
        let summary = format!("cannot get a block template from {url}: {}", error_chain(error));
        let advice = "enable the daemon's getwork server, and wait for the daemon to sync";
        findings.push(Finding::problem("daemon", summary, advice));
    }
    Ok((findings, tip))
}

/// Checks the host's clock against the newest block.
fn check_clock(block_ms: u64, now_ms: u64) -> Finding {
    let advice = "synchronize the system clock (systemd-timesyncd or chrony)";
    let (ahead_ms, age_ms) = (block_ms.saturating_sub(now_ms), now_ms.saturating_sub(block_ms));
    if ahead_ms > CLOCK_AHEAD_MAX_MS {
        let ahead = duration(ahead_ms);
        let summary = format!("the latest block's timestamp is {ahead} ahead of this host's clock");
        return Finding::problem("clock", summary, advice);
    }
    let summary = format!("the latest block is {} old", duration(age_ms));
    if age_ms > BLOCK_AGE_MAX_MS {
        let advice = "either the system clock is ahead or the chain has stalled; check the clock \
                      with `date`";
        return Finding::warning("clock", summary, advice);
    }
    Finding::fine("clock", summary)
}

async fn check_wallet(
    config: &ChainConfig,
    network: Network,
    section: &WalletSection,
    password: &str,
    newest: Option<Tip>,
) -> Result<Finding, ChainError> {
    let timeout = Duration::from_millis(section.timeout_ms);
    let username = section.username.as_deref().unwrap_or_default();
    let client = WalletClient::new(&section.url, username, password, network, timeout)?;
    let url = without_credentials(&section.url);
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
    let behind = newest.map_or(0, |tip| tip.topoheight.saturating_sub(scanned));
    Ok(if behind > BEHIND_MAX {
        Finding::warning(
            "wallet",
            format!("{summary}, as of {behind} blocks ago"),
            "wait for the wallet to sync; until then it sends no payouts and its balance is out \
             of date",
        )
    } else {
        Finding::fine("wallet", summary)
    })
}

#[cfg(test)]
mod tests {
    use raftpool_adapter::finding::Severity;

    use super::*;

    #[test]
    fn clock_is_checked_against_newest_block() {
        let now = 1_000_000;
        assert_eq!(check_clock(now - 5_000, now).severity, Severity::Fine);
        assert_eq!(check_clock(now + 1_000, now).severity, Severity::Fine);
        assert_eq!(check_clock(now - 200_000, now).severity, Severity::Warning);
        assert_eq!(check_clock(now + 3_000, now).severity, Severity::Problem);
    }
}
