//! Listing and lifting bans.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::StateError;
use raftpool_ledger::bans::{BanTarget, IpNetwork};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{LiftBan, LiftBroadBan};
use raftpool_ledger::view::LedgerView;

use super::LocalBans;
use super::types::{Ban, Bans, BroadBan, LiftRequest};
use crate::foundation::admin::{
    Admin, AdminResult, Author, Authored, Changed, Proposal, Source, body_address, change_requests,
    title,
};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::input::trimmed;
use crate::foundation::node::types::NodeBan;
use crate::foundation::{At, Problem, QueryParams, problem, query_params};

/// Maximum number of ledger bans in a response.
const BANS_SHOWN: usize = 500;

query_params! {
    /// The cursor of a page of bans.
    After {
        /// Pagination cursor: the `next_after_miner` value of the previous page.
        after_miner: Option<String>,
        /// Pagination cursor: the `next_after_worker` value of the previous page.
        after_worker: Option<String>,
    }
}

change_requests!(LiftRequest);

pub(crate) async fn list(
    admin: Admin,
    State(bans): State<Arc<dyn LocalBans>>,
    params: QueryParams<After>,
) -> AdminResult<At<Bans>> {
    let incomplete = |missing| {
        let detail = "after_miner and after_worker must be given together";
        Err(Problem::parameter(missing, detail))
    };
    let after = match (params.params.after_miner, params.params.after_worker) {
        (Some(_), None) => return incomplete("after_worker"),
        (None, Some(_)) => return incomplete("after_miner"),
        (miner, worker) => miner.zip(worker),
    };
    let source = admin.source().await;
    let local_bans = bans.list();
    let now_ms = admin.now_ms();
    admin
        .reader
        .read(params.min_index, move |view| Bans::read(view, source, after, local_bans, now_ms))
        .await
}

pub(crate) async fn lift(
    admin: Admin,
    State(bans): State<Arc<dyn LocalBans>>,
    Authored(author, request): Authored<LiftRequest>,
) -> AdminResult<Changed> {
    let LiftRequest { reason, miner, worker, network, ip, .. } = request;
    let _lock = admin.lock_changes().await?;
    match (miner, worker, network, ip) {
        (Some(miner), Some(worker), None, None) => {
            lift_worker(&admin, &*bans, &author, miner, worker, reason).await
        }
        (Some(miner), None, None, None) => {
            let target = BanTarget::Address(body_address(&admin, &miner)?);
            lift_broad(&admin, &author, target, reason).await
        }
        (None, None, Some(network), None) => {
            lift_broad(&admin, &author, parse_network(&network)?, reason).await
        }
        (None, None, None, Some(ip)) => {
            let detail = format!("this node blocks no IP addresses; specify {ip} as the network");
            Err(Problem::new(problem::OVERTAKEN, detail))
        }
        _ => {
            let detail = "specify either miner (with or without worker) or network";
            Err(Problem::new(problem::BAD_BODY, detail))
        }
    }
}

/// Parses a network as a ban target.
pub(crate) fn parse_network(text: &str) -> AdminResult<BanTarget> {
    match trimmed(text).parse::<IpNetwork>() {
        Ok(network) => Ok(BanTarget::Network(network)),
        Err(cause) => Err(Problem::new(problem::BAD_BODY, format!("network: {cause}"))),
    }
}

async fn lift_broad(
    admin: &Admin,
    author: &Author,
    target: BanTarget,
    reason: String,
) -> AdminResult<Changed> {
    admin.catch_up().await?;
    let (wanted, now_ms) = (target.clone(), admin.now_ms());
    let present = admin.reader.read(None, move |view| view.broad_ban(&wanted, now_ms)).await?;
    if present.value.is_none() {
        let detail = format!("{target} is not banned");
        return Err(Problem::new(problem::OVERTAKEN, detail).at_index(present.index));
    }
    let (miner, network) = target.fields();
    let body = Body::LiftBroadBan(LiftBroadBan { miner, network, reason });
    admin.propose(author, ChangeKind::BanLifted, body).await
}

async fn lift_worker(
    admin: &Admin,
    bans: &dyn LocalBans,
    author: &Author,
    miner: String,
    worker: String,
    reason: String,
) -> AdminResult<Changed> {
    admin.catch_up().await?;
    let (of_miner, of_worker) = (miner.clone(), worker.clone());
    let now_ms = admin.now_ms();
    let present = admin
        .reader
        .read(None, move |view| {
            let own = view.worker_ban(&of_miner, &of_worker, now_ms)?;
            Ok((own, view.ban(&of_miner, &of_worker, now_ms)?))
        })
        .await?;
    let (own, effective) = present.value;
    if own.is_none() {
        let detail = match effective {
            Some(_) => format!("all workers of {miner} are banned; lift the ban on the address"),
            None => format!("worker \"{worker}\" of {miner} is not banned"),
        };
        let is_banned = bans
            .list()
            .iter()
            .any(|ban| ban.miner.as_ref() == Some(&miner) && ban.worker.as_ref() == Some(&worker));
        let banned = is_banned.then(|| format!("worker \"{worker}\""));
        return lift_local(admin, author, banned, || bans.lift_worker(&miner, &worker), detail)
            .await;
    }
    let body = Body::LiftBan(LiftBan { miner: miner.clone(), worker: worker.clone(), reason });
    let changed = admin.propose(author, ChangeKind::BanLifted, body).await?;
    bans.lift_worker(&miner, &worker);
    Ok(changed)
}

/// Lifts a ban that is not in the ledger. `banned` names its target, if this node lists the ban.
async fn lift_local(
    admin: &Admin,
    author: &Author,
    banned: Option<String>,
    lift: impl FnOnce() -> bool,
    detail: String,
) -> AdminResult<Changed> {
    let At { index, .. } = admin.reader.read(None, |_| Ok(())).await?;
    if let Some(target) = banned {
        admin.check_preview(author, || Proposal::LocalLift { target }).await?;
    }
    if author.is_previewing() || !lift() {
        return Err(Problem::new(problem::OVERTAKEN, detail).at_index(index));
    }
    let Author { name, uid, .. } = author;
    tracing::info!(author = name, uid, "local ban lifted");
    Ok(Changed {
        index,
        change: ChangeKind::BanLifted.into(),
        title: title(ChangeKind::BanLifted).to_owned(),
        payout_id: None,
        starts_cumulative_period: false,
        undone: None,
        is_repeat: false,
    })
}

impl Bans {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        after: Option<(String, String)>,
        of_this_node: Vec<NodeBan>,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let after = after.as_ref().map(|(miner, worker)| (&**miner, &**worker));
        let mut bans = view.bans(after, BANS_SHOWN + 1, now_ms)?;
        let has_more = bans.len() > BANS_SHOWN;
        bans.truncate(BANS_SHOWN);
        let last = bans.last().filter(|_| has_more).cloned();
        let (next_after_miner, next_after_worker) =
            last.map_or((None, None), |ban| (Some(ban.miner), Some(ban.worker)));
        let broad = view.broad_bans(now_ms)?;
        Ok(Self {
            source,
            in_force: view.active_ban_count(now_ms)? + broad.len() as u64,
            broad: broad.into_iter().map(BroadBan::from).collect(),
            bans: bans.into_iter().map(Ban::from).collect(),
            next_after_miner,
            next_after_worker,
            of_this_node,
        })
    }
}
