//! Faults that stay in place while the cluster has to keep working.

use anyhow::Result;
use raftpool_devnet::Endpoint;
use serde_json::json;

use super::Nemesis;
use crate::chaos::fault::{NodeRole, PartialFault};
use crate::proxy::ProxyLink;

impl Nemesis {
    /// Keeps a fault in place until `during` completes.
    pub async fn with_fault(
        &self,
        fault: PartialFault,
        during: impl Future<Output = Result<()>>,
    ) -> Result<()> {
        self.timeline.note(format_args!("{fault:?}"));
        match fault {
            PartialFault::Clock { who, offset_ms, restarts } => {
                let member = self.resolve(who).await?;
                member.skew_clock(offset_ms)?;
                if restarts {
                    self.restart_dead(&member).await?;
                }
                during.await.and(member.skew_clock(0))
            }
            PartialFault::Dead(who, endpoint) => {
                let index = self.resolve(who).await?.id - 1;
                let name = match endpoint {
                    Endpoint::Wallet => "wallet",
                    Endpoint::Daemon => "daemon",
                };
                let network = &self.pool.network;
                let switch = |on| network.control(name, json!({name: index, "on": on}));
                switch(false).await?;
                during.await.and(switch(true).await.map(drop))
            }
            PartialFault::Hanging(who, endpoint) => {
                let index = self.resolve(who).await?.id - 1;
                let fault = json!({"endpoint": endpoint, "index": index, "method": "*",
                    "kind": "time_out_before_doing", "count": u32::MAX});
                self.pool.network.control("fault", fault).await?;
                let cleared = self.pool.network.control("clear_faults", json!({}));
                during.await.and(cleared.await.map(drop))
            }
            PartialFault::SlowDisk(who, ms) => {
                let member = self.resolve(who).await?;
                member.set_faults(&format!("log_sync_ms={ms}\n"))?;
                during.await.and(member.set_faults(""))
            }
            PartialFault::FullDisk => self.keep_disk_full(during).await,
            PartialFault::OneWay(from, to) => {
                let (from, to) = (self.resolve(from).await?.id, self.resolve(to).await?.id);
                self.pool.links.set(from, to, ProxyLink::HELD);
                let checked = during.await;
                self.pool.links.heal();
                checked
            }
        }
    }

    /// Fills the size-limited disk until `during` completes, or injects write failures if no node
    /// has one.
    async fn keep_disk_full(&self, during: impl Future<Output = Result<()>>) -> Result<()> {
        let mut members = self.pool.members().into_iter();
        let member = match members.find(|member| member.disk.is_some()) {
            Some(member) => member,
            None => self.resolve(NodeRole::Leader).await?,
        };
        match &member.disk {
            Some(disk) => disk.fill()?,
            None => member.set_faults("log_write_fails\n")?,
        }
        let checked = during.await;
        member.disk.iter().try_for_each(|disk| disk.free_space())?;
        member.set_faults("")?;
        checked.and(self.restart_dead(&member).await)
    }
}
