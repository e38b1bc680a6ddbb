//! Network faults.

use std::time::Duration;

use anyhow::Result;

use super::Nemesis;
use crate::chaos::fault::NodeRole;
use crate::proxy::{LinkState, ProxyLink};

impl Nemesis {
    pub(super) async fn cut_off(
        &self,
        who: NodeRole,
        state: LinkState,
        hold: Duration,
    ) -> Result<()> {
        let chosen = self.resolve(who).await?.id;
        let mut ids = self.ids();
        // Sort the chosen node first, so that it is in the minority.
        ids.sort_by_key(|id| *id != chosen);
        let (minority, majority) = ids.split_at(ids.len().saturating_sub(1) / 2);
        self.partition(minority, majority, state);
        self.timeline.note(format_args!("{minority:?} is cut off from {majority:?}"));
        self.hold_and_heal(hold).await
    }

    pub(super) async fn cut_all(&self, state: LinkState, hold: Duration) -> Result<()> {
        let ids = self.ids();
        for (position, id) in ids.iter().enumerate() {
            self.partition(&[*id], &ids[position + 1..], state);
        }
        self.hold_and_heal(hold).await
    }

    pub(super) async fn cut_one_way(
        &self,
        from: NodeRole,
        to: NodeRole,
        hold: Duration,
    ) -> Result<()> {
        let (from, to) = (self.resolve(from).await?.id, self.resolve(to).await?.id);
        self.pool.links.set(from, to, ProxyLink::HELD);
        self.hold_and_heal(hold).await
    }

    pub(super) async fn leave_bridge(&self, who: NodeRole, hold: Duration) -> Result<()> {
        let bridge = self.resolve(who).await?.id;
        let mut ids = self.ids();
        ids.retain(|id| *id != bridge);
        let (left, right) = ids.split_at(ids.len() / 2);
        self.partition(left, right, LinkState::Held);
        self.timeline.note(format_args!("{left:?} and {right:?} see only node {bridge}"));
        self.hold_and_heal(hold).await
    }

    pub(super) async fn slow_links(&self, link: ProxyLink, hold: Duration) -> Result<()> {
        let ids = self.ids();
        for from in &ids {
            for to in ids.iter().filter(|to| *to != from) {
                self.pool.links.set(*from, *to, link);
            }
        }
        self.hold_and_heal(hold).await
    }

    async fn hold_and_heal(&self, hold: Duration) -> Result<()> {
        tokio::time::sleep(hold).await;
        self.note_leader().await;
        self.pool.links.heal();
        self.timeline.note("all links are open");
        Ok(())
    }

    fn partition(&self, one: &[u64], other: &[u64], state: LinkState) {
        let link = ProxyLink { state, ..ProxyLink::default() };
        for one in one {
            for other in other {
                self.pool.links.set_both(*one, *other, link);
            }
        }
    }

    fn ids(&self) -> Vec<u64> {
        let members = self.pool.members();
        members.iter().map(|member| member.id).collect()
    }
}
