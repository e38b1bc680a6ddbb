//! `raftpool ban`

use std::fmt::Write;
use std::net::IpAddr;
use std::time::Duration;

use anyhow::{bail, ensure};
use clap::{Args, Subcommand};
use raftpool_api::bans::types::{BanRequest, Bans, LiftRequest};
use raftpool_api::dto::enums::ChangeKind;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, AdminClientError, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_ledger::bans::{IpNetwork, parse_ip};
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::{date_time, duration, pluralize, sanitize};
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason};
use crate::audit_log;
use crate::contract::{Report, UsageError};

/// A ban that would extend an equal one by less than this part of its duration is a repetition.
const REPETITION_DIVISOR: u64 = 100;

/// Add, list and lift bans
///
/// When most shares of a worker are invalid, the node that receives them bans the worker
/// temporarily on all nodes. Each coin has its own bans.
///
/// These commands connect to the running node that the configuration file describes, through the
/// admin socket (`admin.sock` in its data directory). Only the node's user and root have access.
#[derive(Debug, Subcommand)]
pub(crate) enum BanCommand {
    /// Ban a worker, an address, an IP address or a network on all nodes
    ///
    /// Matching miners are disconnected immediately and receive the reason. Balances, payouts and
    /// accepted shares are not affected. Repeating a ban extends it, unless that would add less than
    /// 1 % of its duration.
    Add(AddArgs),
    /// List the cluster-wide bans and the local bans of this node
    List(ConfigArgs),
    /// Lift the ban on a worker, an address, an IP address or a network
    ///
    /// A cluster-wide ban is lifted on every node immediately, and the author and reason are
    /// recorded in the ledger.
    Lift(LiftArgs),
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// A miner's address, an IP address, or a network such as 203.0.113.0/24
    #[arg(value_parser = crate::arguments::address)]
    target: String,
    /// Worker name; defaults to every worker of the address
    #[arg(value_parser = crate::arguments::name)]
    worker: Option<String>,
    /// Duration of the ban, such as 90m or 7d; at most one year
    #[arg(long = "for", value_name = "TIME", default_value = "24h")]
    #[arg(value_parser = crate::arguments::duration)]
    duration: Duration,
    /// Reason for the ban: one line, shown to the miner and stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct LiftArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// A miner's address, a network, or an IP address as it appears in the logs
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Worker name; defaults to the ban on the address and the bans on all its workers
    #[arg(value_parser = crate::arguments::name)]
    worker: Option<String>,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn execute(command: &BanCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        BanCommand::Add(args) => add(args, option).await,
        BanCommand::List(node) => {
            let client = node.coin_client(option, Access::Ordinary).await?;
            let all = all_bans(&client).await?;
            Ok(Report::new(ban_listing(&all.value, now_ms()), all).about(&client))
        }
        BanCommand::Lift(args) => lift(args, option).await,
    }
}

/// Fetches all pages of bans and merges them into one response.
async fn all_bans(client: &AdminClient) -> anyhow::Result<At<Bans>> {
    let mut response = client.get(paths::BANS).await?;
    let mut bans = std::mem::take(&mut response.value.bans);
    while let (Some(miner), Some(worker)) =
        (&response.value.next_after_miner, &response.value.next_after_worker)
    {
        let request = paths::BANS.with("after_miner", miner);
        response = client.get(request.with("after_worker", worker)).await?;
        bans.append(&mut response.value.bans);
    }
    response.value.bans = bans;
    Ok(response)
}

async fn add(args: &AddArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let is_network = parse_target_ip(&args.target).is_some();
    let request = BanRequest {
        author: user_name(),
        reason: args.reason.clone(),
        address: (!is_network).then(|| args.target.clone()),
        worker: args.worker.clone(),
        network: is_network.then(|| args.target.clone()),
        duration_ms: u64::try_from(args.duration.as_millis()).unwrap_or(u64::MAX),
    };
    let all = all_bans(&client).await?.value;
    if let Some(until_ms) = repeated_until_ms(&all, &request, now_ms()) {
        let state = format!("this ban is active until {}", date_time(until_ms));
        return Ok(Report::unchanged(&state, json!({"until_ms": until_ms})));
    }
    let response = client.post(paths::BAN, &request).await?;
    if let Some(warning) = &response.warning {
        eprintln!("warning: {}", sanitize(warning));
    }
    if is_network && client.coin().is_one_of_several {
        let name = &client.coin().name;
        eprintln!("warning: the ban applies only to {name}; repeat it with --coin for other coins");
    }
    let time = duration(request.duration_ms);
    Ok(Report::changed(format!("banned {} on all nodes for {time}", response.target), response))
}

/// Returns the end of the active ban that `request` only repeats.
fn repeated_until_ms(all: &Bans, request: &BanRequest, now_ms: u64) -> Option<u64> {
    let miner = request.address.as_deref().map(|address| stored_address(all, address));
    let network = request.network.as_deref().and_then(|text| text.parse::<IpNetwork>().ok());
    let network = network.map(|network| network.to_string());
    let (reason, until_ms) = match request.worker.as_deref() {
        None | Some("*") => {
            let ban = all.broad.iter().find(|it| it.miner == miner && it.network == network)?;
            (&ban.reason, ban.until_ms)
        }
        Some(worker) => {
            let mut of_miner = all.bans.iter().filter(|it| Some(&it.miner) == miner.as_ref());
            let ban = of_miner.find(|it| it.worker == worker)?;
            (&ban.reason, ban.until_ms)
        }
    };
    let needed_ms = request.duration_ms - request.duration_ms / REPETITION_DIVISOR;
    let is_long_enough = until_ms.saturating_sub(now_ms) >= needed_ms;
    (all.source.is_current && *reason == request.reason && is_long_enough).then_some(until_ms)
}

async fn lift(args: &LiftArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let all = all_bans(&client).await?.value;
    let request = LiftRequest {
        author: user_name(),
        reason: args.reason.text("ban lifted"),
        miner: None,
        worker: None,
        network: None,
        ip: None,
    };
    let ip = parse_target_ip(&args.address);
    let lifts = match ip {
        Some(ip) => Vec::from_iter(lift_for_ip(&all, &args.address, ip, &request)?),
        None => lifts_for_miner(&all, args, &request),
    };
    let mut lifted = Vec::new();
    for (request, target) in lifts {
        match client.post(paths::LIFT_BAN, &request).await {
            Ok(changed) => {
                // A later request may fail.
                println!("lifted the ban on {}", sanitize(&target));
                let LiftRequest { miner, worker, network, .. } = &request;
                let index = changed.index;
                lifted.push(
                    json!({"miner": miner, "worker": worker, "network": network, "index": index}),
                );
            }
            Err(error) if is_conflict(&error) && !is_banned(&all, &request) => {}
            Err(error) => return Err(error),
        }
    }
    if !lifted.is_empty() {
        return Ok(Report::changed("", json!({"items": lifted})));
    }
    ensure!(
        all.source.is_current,
        "cannot reach the leader; nothing has changed, so it is safe to retry"
    );
    let state = match ip {
        Some(_) => format!("{} is not banned", args.address),
        None => describe_unbanned(&client, args).await?,
    };
    Ok(Report::unchanged(&state, json!({"items": []})))
}

fn is_conflict(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(AdminClientError::Rejected { status: 409, .. }))
}

/// Returns whether a listed ban covers the target of `request`. Only the node knows whether a named
/// worker is listed under a shortened name.
fn is_banned(all: &Bans, request: &LiftRequest) -> bool {
    let (Some(miner), Some(worker)) = (&request.miner, &request.worker) else {
        return true;
    };
    all.broad.iter().any(|ban| ban.miner == request.miner)
        || banned_workers(all, miner).contains(worker)
}

/// Describes a miner or worker without a ban. Fails if its name is probably mistyped.
async fn describe_unbanned(client: &AdminClient, args: &LiftArgs) -> anyhow::Result<String> {
    let LiftArgs { address, worker, .. } = args;
    let request = paths::MINER_WORKERS.with_segment(&encode_path_segment(address));
    let search = worker.as_deref().unwrap_or_default();
    // The node rejects an invalid address.
    let found = client.get(request.with("search", search).with("limit", 100)).await?.value;
    let Some(worker) = worker else {
        return Ok(format!("no worker of {address} is banned"));
    };
    let is_known = found.next_after.is_some()
        || found.items.iter().any(|it| it.name == *worker)
        || audit_log::has_change(client, ChangeKind::BanLifted, address, worker).await?;
    ensure!(is_known, "{address} has no worker or ban with the name \"{worker}\"");
    Ok(format!("worker {worker} of {address} is not banned"))
}

/// A lift request and a description of its target.
type Lift = (LiftRequest, String);

/// Builds the request that lifts the ban on exactly this IP address or network, if there is one.
fn lift_for_ip(
    all: &Bans,
    input: &str,
    ip: IpAddr,
    template: &LiftRequest,
) -> anyhow::Result<Option<Lift>> {
    let network = input.parse::<IpNetwork>().map_err(UsageError)?;
    let is_banned = |network: &IpNetwork| {
        let text = Some(network.to_string());
        all.broad.iter().any(|ban| ban.network == text)
    };
    if !is_banned(&network) {
        match IpNetwork::containing(ip).find(is_banned) {
            Some(other) => bail!("{input} has no ban of its own, but {other} is banned"),
            None => return Ok(None),
        }
    }
    let request = LiftRequest { network: Some(network.to_string()), ..template.clone() };
    Ok(Some((request, format!("{network} on all nodes"))))
}

/// Builds the requests that lift the ban on one worker or, if none is specified, the bans on the
/// address and all its workers.
fn lifts_for_miner(all: &Bans, args: &LiftArgs, template: &LiftRequest) -> Vec<Lift> {
    let miner = stored_address(all, &args.address);
    let mut request = template.clone();
    request.miner = Some(miner.clone());
    let mut lifts = Vec::new();
    if args.worker.is_none() && all.broad.iter().any(|ban| ban.miner == request.miner) {
        lifts.push((request.clone(), format!("address {miner}")));
    }
    let workers = match &args.worker {
        Some(worker) => vec![worker.clone()],
        None => banned_workers(all, &miner),
    };
    for worker in workers {
        let target = format!("worker {worker} of {miner}");
        request.worker = Some(worker);
        lifts.push((request.clone(), target));
    }
    lifts
}

/// Returns the address as it is written in the bans. It cannot simply be lowercased, because some
/// coins have case-sensitive addresses.
fn stored_address(all: &Bans, input: &str) -> String {
    let workers = all.bans.iter().map(|ban| ban.miner.as_str());
    let broad = all.broad.iter().filter_map(|ban| ban.miner.as_deref());
    let local = all.of_this_node.iter().filter_map(|ban| ban.miner.as_deref());
    let mut banned = workers.chain(broad).chain(local);
    let found = banned.find(|miner| miner.eq_ignore_ascii_case(input));
    found.unwrap_or(input).to_owned()
}

/// Extracts the IP address from an argument that is an IP address or a network.
fn parse_target_ip(text: &str) -> Option<IpAddr> {
    parse_ip(text.split('/').next()?)
}

fn banned_workers(all: &Bans, miner: &str) -> Vec<String> {
    let cluster_wide = all.bans.iter().map(|ban| (Some(&ban.miner), Some(&ban.worker)));
    let local = all.of_this_node.iter();
    let local = local.map(|ban| (ban.miner.as_ref(), ban.worker.as_ref()));
    let own = cluster_wide.chain(local).filter(|(of, _)| of.is_some_and(|of| of == miner));
    own.filter_map(|(_, worker)| worker.cloned()).collect()
}

/// Formats the bans for display.
fn ban_listing(response: &Bans, now_ms: u64) -> String {
    let (bans, local_bans) = (&response.bans, &response.of_this_node);
    let mut text = String::new();
    // Writing to a string cannot fail.
    let _ = writeln!(text, "{} on all nodes", pluralize(bans.len() + response.broad.len(), "ban"));
    for ban in bans {
        let _ = writeln!(
            text,
            "  {} of {}: {} (by {})",
            sanitize(&ban.worker),
            sanitize(&ban.miner),
            describe_ban(ban.until_ms, &ban.reason, now_ms),
            sanitize(&ban.author),
        );
    }
    for ban in &response.broad {
        let target = ban.miner.as_deref().or(ban.network.as_deref());
        let _ = writeln!(
            text,
            "  {}: {} (by {})",
            sanitize(target.unwrap_or("?")),
            describe_ban(ban.until_ms, &ban.reason, now_ms),
            sanitize(&ban.author),
        );
    }
    let node = response.source.node_id;
    let _ = writeln!(text, "{} on node {node} only", pluralize(local_bans.len(), "ban"));
    for ban in local_bans {
        let name = |name: &Option<String>| sanitize(name.as_deref().unwrap_or("?"));
        // Only a node of 0.11.0 blocks IP addresses.
        let target = match ban.ip {
            Some(ip) => ip.to_string(),
            None => format!("{} of {}", name(&ban.worker), name(&ban.miner)),
        };
        let details = describe_ban(ban.until_ms, &ban.reason, now_ms);
        let _ = writeln!(text, "  {target}: {details}");
    }
    text
}

fn describe_ban(until_ms: u64, reason: &str, now_ms: u64) -> String {
    let left_s = until_ms.saturating_sub(now_ms).div_ceil(1_000);
    let left = duration(left_s.saturating_mul(1_000));
    format!("{left} left, {}", sanitize(reason))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn bans(cluster_wide: &Value, local: &Value) -> Bans {
        let response = json!({
            "node_id": 2, "leader_id": 1, "term": 3, "is_current": true, "in_force": 1,
            "bans": cluster_wide, "of_this_node": local, "broad": [],
        });
        serde_json::from_value(response).unwrap()
    }

    #[test]
    fn lifting_ip_does_not_lift_ban_on_enclosing_network() {
        let mut all = bans(&json!([]), &json!([]));
        for network in ["2001:db8::/64", "203.0.113.0/24"] {
            let ban = json!({"network": network, "reason": "r", "since_ms": 0, "until_ms": 1,
                "author": "otto"});
            all.broad.push(serde_json::from_value(ban).unwrap());
        }
        let template: LiftRequest = serde_json::from_value(json!({"reason": "r"})).unwrap();
        let lift =
            |input: &str| lift_for_ip(&all, input, parse_target_ip(input).unwrap(), &template);
        assert_eq!(lift("[2001:db8::1]:51000").unwrap().unwrap().1, "2001:db8::/64 on all nodes");
        let network = lift("203.0.113.0/24").unwrap().unwrap();
        assert_eq!(network.1, "203.0.113.0/24 on all nodes");
        let error = lift("203.0.113.7").unwrap_err().to_string();
        assert!(error.ends_with("203.0.113.0/24 is banned"), "{error}");
        assert!(lift("198.51.100.7").unwrap().is_none());
        assert!(ban_listing(&all, 0).starts_with("2 bans on all nodes\n"));
        assert!(ban_listing(&all, 0).contains("  203.0.113.0/24: 1 second left, r (by otto)"));
    }

    #[test]
    fn ban_is_repeated_only_with_its_target_and_reason_and_nearly_its_end() {
        let ban = json!({"miner": "xel:a", "worker": "rig", "reason": "r", "since_ms": 0,
            "until_ms": 1_000, "author": "otto"});
        let all = bans(&json!([ban]), &json!([]));
        for (worker, reason, now_ms, expected) in [
            (Some("rig"), "r", 10, Some(1_000)),
            (Some("rig"), "r", 11, None),
            (Some("rig"), "other", 0, None),
            (Some("other"), "r", 0, None),
            (None, "r", 0, None),
        ] {
            let request = json!({"address": "XEL:A", "worker": worker, "reason": reason, "duration_ms": 1_000});
            let request = serde_json::from_value(request).unwrap();
            assert_eq!(repeated_until_ms(&all, &request, now_ms), expected, "{request:?}");
        }
    }

    #[test]
    fn banned_workers_are_filtered_by_miner() {
        let ban = |miner: &str, worker: &str| {
            json!({"miner": miner, "worker": worker, "reason": "r", "since_ms": 0, "until_ms": 1,
                "author": "node 1"})
        };
        let all = bans(
            &json!([ban("xel:a", "1"), ban("xel:b", "2")]),
            &json!([
                {"kind": "ip", "ip": "203.0.113.7", "reason": "r", "until_ms": 1},
                {"kind": "worker", "miner": "xel:a", "worker": "3", "reason": "r", "until_ms": 1},
            ]),
        );
        assert_eq!(banned_workers(&all, "xel:a"), ["1", "3"]);
        assert_eq!(stored_address(&all, "XEL:B"), "xel:b");
        assert_eq!(stored_address(&all, "4AbC"), "4AbC");
        assert!(banned_workers(&all, "xel:c").is_empty());
    }

    #[test]
    fn ban_listing_shows_remaining_time() {
        let response = bans(
            &json!([{
                "miner": "xel:a", "worker": "rig\u{1b}1", "reason": "41 of its 50 shares were bad",
                "since_ms": 0, "until_ms": 61_500, "author": "node 1",
            }]),
            &json!([
                {"kind": "ip", "ip": "203.0.113.7", "reason": "garbage", "until_ms": 5_000},
                {"kind": "worker", "miner": "xel:b", "worker": "w", "reason": "r", "until_ms": 1},
            ]),
        );
        assert_eq!(
            ban_listing(&response, 2_000),
            "1 ban on all nodes\n\
             \x20 rig 1 of xel:a: 1 minute left, 41 of its 50 shares were bad (by node 1)\n\
             2 bans on node 2 only\n\
             \x20 203.0.113.7: 3 seconds left, garbage\n\
             \x20 w of xel:b: 0 seconds left, r\n"
        );
    }
}
