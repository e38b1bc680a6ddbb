//! When the members are polled: the node's own daemons often and cheaply, because miners wait for
//! their blocks, and borrowed ones rarely, because each poll crosses the network.
//!
//! A lender announces each change of its daemons, so they need no other poll while all are level.
//! Without announcements, as from an older release or on a mining-only node, they are polled in rounds.

use std::{collections::HashSet, time::Duration};

use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::time::{Instant, MissedTickBehavior, sleep_until, timeout};

use super::{DaemonSet, Health, MemberStatus};
use crate::Hash;

/// The interval at which a lender announces daemons that have not changed.
pub const ANNOUNCEMENT_INTERVAL: Duration = Duration::from_secs(10);
/// How late an announcement may be before the rounds resume.
const ANNOUNCEMENT_DELAY_MAX: Duration = Duration::from_secs(2);
/// How often the whole status of an own daemon is read while its tip is unchanged.
const STATUS_INTERVAL: Duration = Duration::from_secs(1);
/// The interval for an own daemon that is down, synchronizing or otherwise unusable.
const UNUSABLE_INTERVAL: Duration = Duration::from_millis(200);
/// The interval for borrowed daemons while they may have something that the node lacks.
const BORROWED_INTERVAL: Duration = Duration::from_millis(250);
/// The same while all daemons are level. It limits the delay of a job if the node's own is late.
const BORROWED_LEVEL_INTERVAL: Duration = Duration::from_millis(400);

impl DaemonSet {
    /// Polls the node's own daemons at `interval`, and borrowed ones at most as often, until the
    /// future is dropped. A slow member does not delay the others.
    pub async fn run(&self, interval: Duration) {
        tokio::join!(self.run_own(interval), self.run_borrowed(interval));
    }

    /// Makes [`Self::run`] poll a lender's daemons now, and then await its next announcement.
    pub fn note_announcement(&self, lender: u64) {
        // Subscribers learn of a change from the poll.
        self.members.send_if_modified(|members| {
            for member in members.iter_mut().filter(|it| it.daemon.lender() == Some(lender)) {
                member.announced_at = Some(Instant::now());
            }
            false
        });
        self.announced.notify_one();
    }

    async fn run_own(&self, interval: Duration) {
        let mut ticks = tokio::time::interval(interval);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut polls, mut pending) = (FuturesUnordered::new(), HashSet::new());
        loop {
            tokio::select! {
                _ = ticks.tick() => {
                    for member in self.statuses().into_iter().filter(MemberStatus::is_own) {
                        if pending.insert(member.daemon.name().to_owned()) {
                            polls.push(self.refresh(member));
                        }
                    }
                }
                Some(name) = polls.next() => {
                    pending.remove(&name);
                }
            }
        }
    }

    /// While all daemons are level, each round skips one in turn. A block that two of them have is
    /// still noticed, and the skipped one is then polled at once.
    async fn run_borrowed(&self, interval: Duration) {
        let (mut polls, mut pending) = (FuturesUnordered::new(), HashSet::new());
        let mut next_round = Instant::now();
        let mut turn = 0;
        let mut skipped = None;
        loop {
            let due = tokio::select! {
                () = sleep_until(next_round) => {
                    let mut members = self.statuses();
                    let is_level = are_level(&members);
                    let pause = if is_level { BORROWED_LEVEL_INTERVAL } else { BORROWED_INTERVAL };
                    next_round = Instant::now() + pause.max(interval);
                    members.retain(|it| !(it.is_own() || (is_level && it.awaits_announcement())));
                    turn = (turn + 1) % members.len().max(1);
                    skipped = (is_level && members.len() > 1).then(|| members.remove(turn));
                    members
                }
                Some(name) = polls.next() => {
                    pending.remove(&name);
                    Vec::from_iter(skipped.take_if(|_| !are_level(&self.members.borrow())))
                }
                () = self.announced.notified() => Vec::new(),
            };
            let announced = self.statuses().into_iter().filter(MemberStatus::has_news);
            for member in due.into_iter().chain(announced) {
                if pending.insert(member.daemon.name().to_owned()) {
                    polls.push(self.refresh(member));
                }
            }
        }
    }

    /// Polls a member unless its status is still current, and returns its name.
    async fn refresh(&self, member: MemberStatus) -> String {
        let name = member.daemon.name().to_owned();
        if !member.is_own() || !self.probe(&member).await {
            self.poll_member(member).await;
        }
        name
    }

    /// Checks an own daemon for a new tip, and returns whether its status is still current.
    async fn probe(&self, member: &MemberStatus) -> bool {
        let age = member.polled_at.map_or(Duration::MAX, |at| at.elapsed());
        let (Some(info), Health::Healthy) = (&member.info, &member.health) else {
            return age < UNUSABLE_INTERVAL;
        };
        if age >= STATUS_INTERVAL {
            return false;
        }
        // A daemon that hangs must not cost the transport's timeout twice.
        let Ok(Ok((height, hash))) = timeout(STATUS_INTERVAL, member.daemon.probe_tip()).await
        else {
            return false;
        };
        if hash != info.tip_hash {
            self.announce_tip(member.daemon.name(), height, hash);
        }
        hash == info.tip_hash
    }

    /// Lets the request for a template start without waiting for the rest of the status.
    fn announce_tip(&self, name: &str, height: u64, hash: Hash) {
        self.members.send_modify(|members| {
            let member = members.iter_mut().find(|member| member.daemon.name() == name);
            if let Some(info) = member.and_then(|member| member.info.as_mut()) {
                info.tip_height = height;
                info.tip_hash = hash;
            }
        });
    }
}

impl MemberStatus {
    fn has_news(&self) -> bool {
        self.announced_at != self.polled_announcement
    }

    fn awaits_announcement(&self) -> bool {
        let age_max = ANNOUNCEMENT_INTERVAL + ANNOUNCEMENT_DELAY_MAX;
        self.health == Health::Healthy && self.announced_at.is_some_and(|at| at.elapsed() < age_max)
    }
}

/// Returns whether the node has a sound daemon, and every other sound one is known to be at its height.
fn are_level(members: &[MemberStatus]) -> bool {
    let mut own = members.iter().filter(|member| member.is_own());
    own.find_map(MemberStatus::comparable_height).is_some_and(|own_height| {
        members.iter().all(|member| {
            member.health != Health::Unchecked
                && member.comparable_height().is_none_or(|height| height == own_height)
        })
    })
}
