//! Listing and lifting the bans that apply only on this node.

use std::collections::HashSet;
use std::net::IpAddr;

use tokio::time::Instant;

use super::bans::{ADDRESS, Bans, WORKER};
use super::reputation::{BanInfo, Scope};

/// A ban that applies only on this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalBan {
    pub who: LocalBanTarget,
    pub reason: String,
    /// Expiry time, in milliseconds since the Unix epoch.
    pub until_ms: u64,
}

/// The target of a local ban.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LocalBanTarget {
    /// A worker whose ban is not in the ledger (yet), for lack of a quorum or of space.
    Worker {
        /// The miner's address.
        address: String,
        worker: String,
    },
    /// An IP address, or an IPv6 /64 represented by its first address.
    Ip(IpAddr),
}

impl Bans {
    /// Returns the bans that apply only on this node.
    pub(crate) fn local(&self) -> Vec<LocalBan> {
        let now_ms = self.clock.now_ms();
        let now = Instant::now();
        let mut seen = HashSet::new();
        let workers = self.reputations.all().into_iter().filter_map(|reputation| {
            let mut banned = reputation.banned()?;
            let is_local = banned.stored_at.is_none() && banned.until_ms > now_ms;
            let key = (reputation.address.clone(), reputation.worker.clone());
            if banned.scope == Scope::WorkerAtSource {
                let source = reputation.source;
                banned.reason = format!("connections from {source}: {}", banned.reason).into();
            } else if is_local && !seen.insert(key) {
                return None;
            }
            is_local.then(|| LocalBan {
                who: LocalBanTarget::Worker {
                    address: reputation.address.to_string(),
                    worker: reputation.public_name(),
                },
                reason: banned.reason.to_string(),
                until_ms: banned.until_ms,
            })
        });
        let addresses = self.blocked_addresses.all_blocked().into_iter().map(|(ip, blocked)| {
            let left = blocked.until.saturating_duration_since(now).as_millis();
            LocalBan {
                who: LocalBanTarget::Ip(ip),
                reason: blocked.reason.to_owned(),
                until_ms: now_ms.saturating_add(u64::try_from(left).unwrap_or(u64::MAX)),
            }
        });
        workers.chain(addresses).collect()
    }

    /// Lifts a local ban and returns whether it existed.
    pub(crate) fn lift(&self, who: &LocalBanTarget) -> bool {
        let (is_lifted, kind) = match who {
            LocalBanTarget::Worker { address, worker } => {
                let mut reputations = self.reputations.all();
                reputations.retain(|one| *one.address == **address && one.public_name() == *worker);
                let is_local = |banned: BanInfo| banned.stored_at.is_none();
                reputations.retain(|one| one.banned().is_some_and(is_local));
                for reputation in &reputations {
                    reputation.replace_ban(None);
                }
                (!reputations.is_empty(), WORKER)
            }
            LocalBanTarget::Ip(ip) => (self.blocked_addresses.lift(*ip), ADDRESS),
        };
        if is_lifted {
            tracing::info!(?who, "local ban lifted");
            self.metrics.abuse.bans_lifted.of(kind).inc();
        }
        is_lifted
    }
}
