//! Collects what each node alone knows about miners, for the admin panel: their IP addresses, their
//! rejections and local bans.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::IpAddr;

use raftpool_api::control::{Lookup, LookupSubject};
use raftpool_api::node::types::{NodeBan, NodeRejection};
use raftpool_ledger::bans::IpNetwork;
use raftpool_proto::node::lookup_request::Subject;
use raftpool_proto::node::node_request::Request;
use raftpool_proto::node::node_response::Response;
use raftpool_proto::node::{LocalBanRow, LookupRequest, LookupResponse, MinerSource, RejectionRow};
use raftpool_stratum::{LocalBan, StratumServer};

use super::ClusterAdmin;
use crate::node::coin::NodeCoin;

/// Maximum number of rows in each list of a node's response.
const ROWS_MAX: usize = 200;

impl ClusterAdmin {
    pub(super) async fn collect_lookup(&self, coin: &NodeCoin, subject: LookupSubject) -> Lookup {
        let subject = match subject {
            LookupSubject::Bans => None,
            LookupSubject::Miner(address) => Some(Subject::Miner(address)),
            LookupSubject::Network(network) => Some(Subject::Network(network.to_string())),
            LookupSubject::Text(text) => Some(Subject::Text(text)),
        };
        let request = LookupRequest { subject };
        let own = Response::Lookup(own_lookup(coin, &request));
        let mut all = Lookup::default();
        for (node_id, response) in self.query_members(coin, Request::Lookup(request), own).await {
            match response {
                Some(Response::Lookup(response)) => add_response(&mut all, node_id, response),
                _ => all.unavailable_node_ids.push(node_id),
            }
        }
        all.rejections.sort_by_key(|it| Reverse(it.last_at_ms));
        all
    }
}

/// Limits the rows again, because a mining-only node is not trusted.
fn add_response(all: &mut Lookup, node_id: u64, response: LookupResponse) {
    let LookupResponse { sources, rejections, bans } = response;
    let source = |it: MinerSource| Some((it.miner, it.ip.parse().ok()?));
    all.sources.extend(sources.into_iter().take(ROWS_MAX).filter_map(source));
    let rejection = |it: RejectionRow| {
        let (has_miner, is_invalid) = (!it.miner.is_empty(), !it.invalid_address.is_empty());
        Some(NodeRejection {
            node_id,
            ip: it.ip.parse().ok()?,
            miner: has_miner.then_some(it.miner),
            invalid_address: is_invalid.then_some(it.invalid_address),
            worker: (has_miner || is_invalid).then_some(it.worker),
            count: it.count,
            last_at_ms: it.last_at_ms,
            last_message: it.last_message,
        })
    };
    all.rejections.extend(rejections.into_iter().take(ROWS_MAX).filter_map(rejection));
    // Only a node of 0.11.0 blocks IP addresses.
    let ban = |it: LocalBanRow| match it.ip.parse() {
        Ok(ip) => (node_id, NodeBan::of_ip(ip, it.reason, it.until_ms)),
        Err(_) => (node_id, NodeBan::of_worker(it.miner, it.worker, it.reason, it.until_ms)),
    };
    all.bans.extend(bans.into_iter().take(ROWS_MAX).map(ban));
}

pub(super) fn own_lookup(coin: &NodeCoin, request: &LookupRequest) -> LookupResponse {
    let subject = request.subject.as_ref();
    coin.serving.inspect_mining(|mining| look_up(&mining.stratum, subject)).unwrap_or_default()
}

fn look_up(stratum: &StratumServer, subject: Option<&Subject>) -> LookupResponse {
    let network = match subject {
        Some(Subject::Network(text)) => text.parse::<IpNetwork>().ok(),
        _ => None,
    };
    let is_in_network = |ip| network.is_some_and(|network| network.contains(ip));
    let mut rejections = rejection_rows(stratum, network, |ip, miner, worker| match subject {
        None => false,
        Some(Subject::Miner(address)) => miner == address,
        Some(Subject::Network(_)) => is_in_network(ip),
        Some(Subject::Text(text)) => {
            [miner, worker].iter().any(|name| name.to_lowercase().contains(text))
                || NodeRejection::is_continued_by(miner, text)
        }
    });
    let mut sessions = match subject {
        Some(Subject::Miner(address)) => stratum.sessions_of(address),
        Some(Subject::Network(_)) => stratum.sessions(),
        Some(Subject::Text(_)) | None => Vec::new(),
    };
    sessions.retain(|it| network.is_none() || is_in_network(it.remote.ip()));
    let mut sources: BTreeSet<(String, IpAddr)> =
        sessions.into_iter().map(|it| (it.address, it.remote.ip().to_canonical())).collect();
    let rejected = rejections.iter().filter(|it| !it.miner.is_empty());
    sources.extend(rejected.filter_map(|it| Some((it.miner.clone(), it.ip.parse().ok()?))));
    rejections.truncate(ROWS_MAX);

    let applies = |ban: &LocalBan| match subject {
        None => true,
        Some(Subject::Miner(miner)) => ban.address == *miner,
        Some(Subject::Network(_) | Subject::Text(_)) => false,
    };
    let bans = stratum.local_bans().into_iter().filter(applies).take(ROWS_MAX);
    let bans = bans.map(ban_row).collect();
    let source = |(miner, ip): (String, IpAddr)| MinerSource { miner, ip: ip.to_string() };
    let sources = sources.into_iter().take(ROWS_MAX).map(source).collect();
    LookupResponse { sources, rejections, bans }
}

/// Returns the rejections of the wanted workers, newest first. For a `network`, it adds the mistakes
/// of its first IP address, which include those made before a login.
fn rejection_rows(
    stratum: &StratumServer,
    network: Option<IpNetwork>,
    is_wanted: impl Fn(IpAddr, &str, &str) -> bool,
) -> Vec<RejectionRow> {
    let mut rows = Vec::new();
    for (ip, address, it) in stratum.rejections_by_source(is_wanted) {
        let (miner, invalid_address) = if it.has_invalid_address {
            (String::new(), address)
        } else {
            (address, String::new())
        };
        rows.push(RejectionRow {
            miner,
            invalid_address,
            worker: it.worker,
            ip: ip.to_string(),
            count: it.rejects.values().chain(it.logins.values()).sum(),
            last_at_ms: it.last_at_ms,
            last_message: it.last_message,
        });
    }
    if let Some(ip) = network.map(IpNetwork::first) {
        for it in stratum.source_rejections(ip) {
            // A rejected login is counted for its worker as well.
            if !rows.iter().any(|row| row.last_message == it.last_message) {
                rows.push(RejectionRow {
                    ip: ip.to_string(),
                    count: it.count,
                    last_at_ms: it.last_at_ms,
                    last_message: it.last_message,
                    ..RejectionRow::default()
                });
            }
        }
    }
    rows.sort_by_key(|row| Reverse(row.last_at_ms));
    rows
}

fn ban_row(LocalBan { address, worker, reason, until_ms }: LocalBan) -> LocalBanRow {
    LocalBanRow { miner: address, worker, reason, until_ms, ..LocalBanRow::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_adds_a_limited_number_of_rows() {
        let rows = || (0..=ROWS_MAX).map(|number| (format!("miner{number}"), "192.0.2.1".into()));
        let rejection = |(miner, ip)| RejectionRow { miner, ip, ..RejectionRow::default() };
        let ban = |(miner, _)| LocalBanRow { miner, ..LocalBanRow::default() };
        let response = LookupResponse {
            sources: rows().map(|(miner, ip)| MinerSource { miner, ip }).collect(),
            rejections: rows().map(rejection).collect(),
            bans: rows().map(ban).collect(),
        };
        let mut all = Lookup::default();
        add_response(&mut all, 4, response);
        assert_eq!([all.sources.len(), all.rejections.len(), all.bans.len()], [ROWS_MAX; 3]);
        assert_eq!((all.rejections[0].node_id, all.bans[0].0), (4, 4));
    }
}
