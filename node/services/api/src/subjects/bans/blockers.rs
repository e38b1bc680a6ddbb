//! Answers why a miner cannot connect: its bans in the ledger and on each node, those of the
//! networks that it connects from, and the nodes' recent rejections.

use raftpool_ledger::StateError;
use raftpool_ledger::bans::{BanTarget, IpNetwork};
use raftpool_ledger::view::LedgerView;

use super::types::{ActiveBan, Blockers, BroadBan};
use crate::foundation::admin::{Admin, AdminResult, body_address};
use crate::foundation::node::control::{Lookup, LookupSubject};
use crate::foundation::{At, QueryParams, query_params};

/// Maximum number of a miner's worker bans in a response.
const WORKER_BANS_MAX: usize = 500;
/// Maximum number of rejections in a response.
const REJECTIONS_MAX: usize = 50;

query_params! {
    /// The miner whose bans and rejections are wanted.
    BlockersQuery {
        /// The miner's address. Without it, the response has only the local bans of every node.
        address: Option<String>,
    }
}

pub(crate) async fn show(
    admin: Admin,
    params: QueryParams<BlockersQuery>,
) -> AdminResult<At<Blockers>> {
    let subject = match &params.params.address {
        Some(text) => LookupSubject::Miner(body_address(&admin, text)?),
        None => LookupSubject::Bans,
    };
    let lookup = admin.control.look_up(subject.clone()).await;
    let (node_id, now_ms) = (admin.cluster.leadership().node_id, admin.now_ms());
    admin
        .reader
        .read(params.min_index, move |view| Blockers::read(view, &subject, lookup, node_id, now_ms))
        .await
}

impl Blockers {
    /// Adds the ledger's bans to what the nodes have reported about `subject`.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        subject: &LookupSubject,
        mut lookup: Lookup,
        node_id: u64,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let applies = |target: &BanTarget| match (target, subject) {
            (BanTarget::Address(banned), LookupSubject::Miner(address)) => banned == address,
            (BanTarget::Address(_), _) => false,
            (BanTarget::Network(banned), LookupSubject::Network(network)) => {
                overlaps(*banned, *network)
            }
            (BanTarget::Network(banned), _) => {
                lookup.sources.iter().any(|(_, ip)| banned.contains(*ip))
            }
        };
        let mut bans: Vec<ActiveBan> = view
            .broad_bans(now_ms)?
            .into_iter()
            .filter(|ban| applies(&ban.target))
            .map(|ban| {
                let BroadBan { miner, network, reason, until_ms, .. } = ban.into();
                ActiveBan { miner, network, reason, until_ms, ..ActiveBan::default() }
            })
            .collect();
        if let LookupSubject::Miner(address) = subject {
            bans.extend(worker_bans(view, address, now_ms)?);
        }
        bans.extend(lookup.bans.into_iter().map(|(node_id, ban)| ActiveBan {
            miner: ban.miner,
            worker: ban.worker,
            network: None,
            ip: ban.ip.map(|ip| ip.to_string()),
            node_id: Some(node_id),
            reason: ban.reason,
            until_ms: ban.until_ms,
        }));
        lookup.rejections.truncate(REJECTIONS_MAX);
        Ok(Self {
            node_id,
            bans,
            rejections: lookup.rejections,
            unavailable_node_ids: lookup.unavailable_node_ids,
        })
    }
}

fn overlaps(one: IpNetwork, other: IpNetwork) -> bool {
    one.contains(other.first()) || other.contains(one.first())
}

fn worker_bans(
    view: &LedgerView<'_>,
    address: &str,
    now_ms: u64,
) -> Result<Vec<ActiveBan>, StateError> {
    let own = view.worker_bans(address, now_ms)?.into_iter().take(WORKER_BANS_MAX);
    let bans = own.map(|ban| ActiveBan {
        miner: Some(ban.miner),
        worker: Some(ban.worker),
        reason: ban.reason,
        until_ms: ban.until_ms,
        ..ActiveBan::default()
    });
    Ok(bans.collect())
}
