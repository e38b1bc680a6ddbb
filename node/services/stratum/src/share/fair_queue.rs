//! A bounded fair queue in which a flood delays only its own sender.
//!
//! Each [`Standing`] has a tier with its own limits. Proven connections are served first, each in its
//! own turn. All others are served round-robin by IP address, and within an address by connection,
//! because connections cost nothing. New connections get at least every fourth turn, so that a new
//! miner is served even while the pool is busy. Suspects are served last, and only if the caller
//! allows it; of those, the ones that have not failed themselves go first.
//!
//! Shares that [claim a block](super::claims) go first, but leave every fourth turn to the rest.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;

use raftpool_net::ip::is_private;
use raftpool_net::limit::source_of;

use crate::abuse::decrement;
use crate::abuse::standing::{FailingSources, Standing};
use crate::client::Client;

/// Maximum number of consecutive turns for proven connections while new ones wait.
const PROVEN_IN_A_ROW: u32 = 3;
/// Maximum number of consecutive turns for claimed blocks while other shares wait.
const URGENT_IN_A_ROW: u32 = 3;

/// Identifies the sender of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Lane {
    pub(crate) connection: u64,
    /// The IP address, or the first address of its network.
    pub(crate) source: IpAddr,
    pub(crate) standing: Standing,
}

impl Lane {
    pub(crate) fn of(client: &Client, failing_sources: &FailingSources) -> Self {
        let ip = client.info.remote.ip();
        Self {
            connection: client.id,
            source: source_of(ip),
            standing: failing_sources.standing(&client.balance, ip),
        }
    }

    pub(super) fn is_proven(self) -> bool {
        self.standing == Standing::Proven
    }

    /// Only work earns a connection its own group.
    pub(super) fn group(self) -> Group {
        if self.is_proven() {
            Group::Connection(self.connection)
        } else {
            Group::Source(self.source)
        }
    }
}

/// The limits of each tier.
#[derive(Debug, Clone, Copy)]
pub(crate) struct QueueLimits {
    pub(crate) items_max: usize,
    pub(crate) per_source_max: usize,
}

/// A queue that serves its lanes round-robin.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    urgent: VecDeque<T>,
    urgent_in_a_row: u32,
    proven: Tier<T>,
    proven_in_a_row: u32,
    new: Tier<T>,
    doubtful: Tier<T>,
    failing: Tier<T>,
    limits: QueueLimits,
}

/// The result of a push.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PushResult<T> {
    /// The item was queued.
    Queued,
    /// The item was queued, and evicted this newest item of the tier's longest lane.
    Displaced(T),
    /// The tier is full and no other lane is longer; the item is returned.
    Full(T),
    /// The IP address has reached its limit; the item is returned.
    SourceFull(T),
}

impl<T> FairQueue<T> {
    pub(crate) fn new(limits: QueueLimits) -> Self {
        Self {
            urgent: VecDeque::new(),
            urgent_in_a_row: 0,
            proven: Tier::new(),
            proven_in_a_row: 0,
            new: Tier::new(),
            doubtful: Tier::new(),
            failing: Tier::new(),
            limits,
        }
    }

    /// Returns the number of items of proven and new connections.
    pub(crate) fn backlog(&self) -> usize {
        self.proven.items + self.new.items
    }

    pub(crate) fn has_suspects(&self) -> bool {
        self.doubtful.items + self.failing.items > 0
    }

    pub(crate) fn push(&mut self, lane: Lane, item: T) -> PushResult<T> {
        let tier = match lane.standing {
            Standing::Proven => &mut self.proven,
            Standing::New => &mut self.new,
            Standing::Doubtful => &mut self.doubtful,
            Standing::Failing => &mut self.failing,
        };
        let source_count = tier.by_source.get(&lane.source).copied();
        // Strangers can share an address, so each connection may queue one item regardless.
        if source_count.unwrap_or_default() >= self.limits.per_source_max
            && !is_private(lane.source)
            && tier.has_items_of(lane)
        {
            return PushResult::SourceFull(item);
        }
        let mut displaced = None;
        if tier.items >= self.limits.items_max {
            displaced = tier.pop_newest_unless_longest(lane.group(), lane.connection);
            if displaced.is_none() {
                return PushResult::Full(item);
            }
        }
        tier.push(lane, item);
        displaced.map_or(PushResult::Queued, PushResult::Displaced)
    }

    /// Queues an item ahead of the lanes. The caller must limit the number of such items.
    pub(crate) fn push_urgent(&mut self, lane: Lane, item: T) {
        if lane.is_proven() {
            self.urgent.push_front(item);
        } else {
            self.urgent.push_back(item);
        }
    }

    /// Removes an urgent item, or the oldest item of the next lane in turn, except a suspect's.
    pub(crate) fn pop(&mut self) -> Option<T> {
        if self.backlog() == 0 {
            return self.urgent.pop_front();
        }
        if self.urgent_in_a_row < URGENT_IN_A_ROW && !self.urgent.is_empty() {
            self.urgent_in_a_row += 1;
            return self.urgent.pop_front();
        }
        self.urgent_in_a_row = 0;
        if self.new.items > 0 && (self.proven.items == 0 || self.proven_in_a_row >= PROVEN_IN_A_ROW)
        {
            self.proven_in_a_row = 0;
            return self.new.pop();
        }
        self.proven_in_a_row = self.proven_in_a_row.saturating_add(1);
        self.proven.pop()
    }

    pub(crate) fn pop_suspect(&mut self) -> Option<T> {
        self.doubtful.pop().or_else(|| self.failing.pop())
    }

    /// Removes the expired items from the front of every lane. Urgent items never expire.
    pub(crate) fn remove_expired(&mut self, is_expired: impl Fn(&T) -> bool) -> Vec<T> {
        let mut expired = Vec::new();
        for tier in [&mut self.proven, &mut self.new, &mut self.doubtful, &mut self.failing] {
            tier.remove_expired(&is_expired, &mut expired);
        }
        expired
    }
}

#[derive(Debug)]
struct Queued<T> {
    source: IpAddr,
    item: T,
}

/// The unit of round-robin scheduling within a tier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Group {
    Connection(u64),
    Source(IpAddr),
}

/// Two-level round-robin: between groups, and between the connections of each group.
#[derive(Debug)]
struct Tier<T> {
    groups: HashMap<Group, Lanes<T>>,
    turns: VecDeque<Group>,
    by_source: HashMap<IpAddr, usize>,
    items: usize,
}

#[derive(Debug)]
struct Lanes<T> {
    lanes: HashMap<u64, VecDeque<Queued<T>>>,
    turns: VecDeque<u64>,
    items: usize,
}

impl<T> Tier<T> {
    fn new() -> Self {
        Self { groups: HashMap::new(), turns: VecDeque::new(), by_source: HashMap::new(), items: 0 }
    }

    fn has_items_of(&self, lane: Lane) -> bool {
        self.groups.get(&lane.group()).is_some_and(|it| it.lanes.contains_key(&lane.connection))
    }

    fn push(&mut self, lane: Lane, item: T) {
        let lanes = self.groups.entry(lane.group()).or_insert_with(Lanes::new);
        if lanes.items == 0 {
            self.turns.push_back(lane.group());
        }
        lanes.push(lane.connection, Queued { source: lane.source, item });
        *self.by_source.entry(lane.source).or_default() += 1;
        self.items += 1;
    }

    fn pop(&mut self) -> Option<T> {
        let group = self.turns.pop_front()?;
        let lanes = self.groups.get_mut(&group)?;
        let queued = lanes.pop()?;
        if lanes.items == 0 {
            self.groups.remove(&group);
        } else {
            self.turns.push_back(group);
        }
        Some(self.release(queued))
    }

    /// Evicts from a group or lane that has at least two more items than the caller's, so that it
    /// is not the shorter one afterwards.
    fn pop_newest_unless_longest(&mut self, own: Group, connection: u64) -> Option<T> {
        let (longest, lanes) = self.groups.iter().max_by_key(|(_, lanes)| lanes.items)?;
        let own_lanes = self.groups.get(&own);
        let (group, victim) = if lanes.items > own_lanes.map_or(0, |own| own.items) + 1 {
            (*longest, lanes.longest()?.0)
        } else {
            let own_length = own_lanes?.lanes.get(&connection).map_or(0, VecDeque::len);
            let longer = own_lanes?.longest().filter(|(_, length)| *length > own_length + 1);
            (own, longer?.0)
        };
        // The victim's group has at least two items, so it keeps its turn.
        let queued = self.groups.get_mut(&group)?.pop_newest(victim)?;
        Some(self.release(queued))
    }

    fn remove_expired(&mut self, is_expired: &impl Fn(&T) -> bool, expired: &mut Vec<T>) {
        let mut removed = Vec::new();
        self.groups.retain(|_, lanes| {
            lanes.remove_expired(is_expired, &mut removed);
            lanes.items > 0
        });
        self.turns.retain(|group| self.groups.contains_key(group));
        expired.extend(removed.into_iter().map(|queued| self.release(queued)));
    }

    fn release(&mut self, Queued { source, item }: Queued<T>) -> T {
        decrement(&mut self.by_source, &source);
        self.items -= 1;
        item
    }
}

impl<T> Lanes<T> {
    fn new() -> Self {
        Self { lanes: HashMap::new(), turns: VecDeque::new(), items: 0 }
    }

    fn push(&mut self, connection: u64, queued: Queued<T>) {
        let lane = self.lanes.entry(connection).or_default();
        if lane.is_empty() {
            self.turns.push_back(connection);
        }
        lane.push_back(queued);
        self.items += 1;
    }

    fn pop(&mut self) -> Option<Queued<T>> {
        let connection = self.turns.pop_front()?;
        let lane = self.lanes.get_mut(&connection)?;
        let queued = lane.pop_front()?;
        if lane.is_empty() {
            self.lanes.remove(&connection);
        } else {
            self.turns.push_back(connection);
        }
        self.items -= 1;
        Some(queued)
    }

    fn remove_expired(&mut self, is_expired: &impl Fn(&T) -> bool, removed: &mut Vec<Queued<T>>) {
        self.lanes.retain(|_, lane| {
            let count = lane.iter().take_while(|queued| is_expired(&queued.item)).count();
            removed.extend(lane.drain(..count));
            self.items -= count;
            !lane.is_empty()
        });
        self.turns.retain(|connection| self.lanes.contains_key(connection));
    }

    fn longest(&self) -> Option<(u64, usize)> {
        let lengths = self.lanes.iter().map(|(lane, queue)| (*lane, queue.len()));
        lengths.max_by_key(|(_, length)| *length)
    }

    fn pop_newest(&mut self, connection: u64) -> Option<Queued<T>> {
        let lane = self.lanes.get_mut(&connection)?;
        let queued = lane.pop_back()?;
        if lane.is_empty() {
            self.lanes.remove(&connection);
            self.turns.retain(|other| *other != connection);
        }
        self.items -= 1;
        Some(queued)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue<T>(items_max: usize, per_source_max: usize) -> FairQueue<T> {
        FairQueue::new(QueueLimits { items_max, per_source_max })
    }

    fn new(connection: u64, host: u8) -> Lane {
        Lane { connection, source: IpAddr::from([203, 0, 113, host]), standing: Standing::New }
    }

    fn proven(connection: u64) -> Lane {
        Lane { standing: Standing::Proven, ..new(connection, 200) }
    }

    fn suspect(connection: u64) -> Lane {
        Lane { standing: Standing::Failing, ..new(connection, 200) }
    }

    fn drain<T>(queue: &mut FairQueue<T>) -> Vec<T> {
        let items = std::iter::from_fn(|| queue.pop().or_else(|| queue.pop_suspect())).collect();
        for tier in [&queue.proven, &queue.new, &queue.doubtful, &queue.failing] {
            assert!(tier.groups.is_empty() && tier.turns.is_empty());
            assert!(tier.items == 0 && tier.by_source.is_empty());
        }
        items
    }

    #[test]
    fn connections_of_proven_miners_are_served_in_turn() {
        let mut queue = queue(100, 100);
        for item in 0..4 {
            assert_eq!(queue.push(proven(1), (1, item)), PushResult::Queued);
        }
        queue.push(proven(2), (2, 0));
        queue.push(proven(3), (3, 0));
        queue.push(proven(3), (3, 1));
        assert_eq!(queue.backlog(), 7);
        let order = [(1, 0), (2, 0), (3, 0), (1, 1), (3, 1), (1, 2), (1, 3)];
        assert_eq!(drain(&mut queue), order);
    }

    #[test]
    fn connections_of_one_address_share_one_turn() {
        let mut queue = queue(1_000, 1_000);
        for connection in 0..100 {
            queue.push(new(connection, 1), 1);
            queue.push(new(connection, 1), 1);
        }
        queue.push(new(500, 2), 2);
        queue.push(new(600, 3), 3);
        queue.push(new(601, 3), 3);
        let order: Vec<_> = std::iter::from_fn(|| queue.pop()).take(7).collect();
        assert_eq!(order, [1, 2, 3, 1, 3, 1, 1]);
    }

    #[test]
    fn proven_miners_go_first_without_starving_new_ones() {
        let mut queue = queue(1_000, 1_000);
        for item in 0..40 {
            queue.push(new(item, item as u8), 's');
        }
        for item in 0..6 {
            queue.push(proven(item), 't');
        }
        let order: String = std::iter::from_fn(|| queue.pop()).take(12).collect();
        assert_eq!(order, "tttstttsssss");
    }

    #[test]
    fn each_address_has_its_own_limit() {
        let mut queue = queue(100, 3);
        for connection in 0..3 {
            assert_eq!(queue.push(new(connection, 1), 1), PushResult::Queued);
        }
        assert_eq!(queue.push(new(2, 1), 2), PushResult::SourceFull(2));
        assert_eq!(queue.push(new(9, 2), 3), PushResult::Queued);
        queue.pop();
        assert_eq!(queue.push(new(2, 1), 4), PushResult::Queued);
        assert_eq!(drain(&mut queue), [3, 1, 1, 4]);
    }

    #[test]
    fn flood_does_not_reject_the_share_of_another_connection_at_its_address() {
        for lane in [proven, suspect] {
            let mut queue = queue(100, 3);
            let queued = (0..9).filter(|_| queue.push(lane(1), 'f') == PushResult::Queued).count();
            assert_eq!(queued, 3);
            assert_eq!(queue.push(lane(2), 'h'), PushResult::Queued);
            assert_eq!(queue.push(lane(2), 'h'), PushResult::SourceFull('h'));
        }
        let mut queue = queue(100, 3);
        let forwarded = Lane { source: IpAddr::from([127, 0, 0, 1]), ..proven(1) };
        assert!((0..9).all(|_| queue.push(forwarded, 'f') == PushResult::Queued));
    }

    #[test]
    fn full_queue_evicts_from_the_longest_lane() {
        let mut queue = queue(4, 4);
        for item in 0..4 {
            queue.push(new(1, 1), (1, item));
        }
        for (item, displaced) in [((2, 0), (1, 3)), ((2, 1), (1, 2))] {
            let pushed = queue.push(new(2, 2), item);
            assert_eq!(pushed, PushResult::Displaced(displaced));
        }
        let rejected = queue.push(new(2, 2), (2, 2));
        assert_eq!(rejected, PushResult::Full((2, 2)), "both have the same");
        assert_eq!(drain(&mut queue), [(1, 0), (2, 0), (1, 1), (2, 1)]);
    }

    #[test]
    fn longest_lane_within_an_address_is_evicted_from() {
        let mut queue = queue(4, 10);
        for item in 0..3 {
            queue.push(new(1, 1), (1, item));
        }
        queue.push(new(2, 2), (2, 0));
        assert_eq!(queue.push(new(3, 1), (3, 0)), PushResult::Displaced((1, 2)));
        assert_eq!(queue.push(new(3, 1), (3, 1)), PushResult::Full((3, 1)));
        assert_eq!(drain(&mut queue), [(1, 0), (2, 0), (3, 0), (1, 1)]);
    }

    #[test]
    fn suspects_take_neither_turns_nor_room_from_their_own_address() {
        let mut queue = queue(2, 2);
        queue.push(suspect(1), 'a');
        queue.push(suspect(1), 'b');
        assert_eq!(queue.push(suspect(1), 'c'), PushResult::SourceFull('c'));
        queue.push(Lane { standing: Standing::Doubtful, ..suspect(4) }, 'd');
        assert_eq!(queue.pop(), None);
        assert_eq!(queue.push(new(2, 200), 'n'), PushResult::Queued);
        assert_eq!(queue.push(proven(3), 'p'), PushResult::Queued);
        assert_eq!((queue.backlog(), queue.has_suspects()), (2, true));
        assert_eq!(drain(&mut queue), ['p', 'n', 'd', 'a', 'b']);
    }

    #[test]
    fn expired_items_leave_every_tier_except_the_urgent_one() {
        let mut queue = queue(10, 10);
        queue.push_urgent(proven(1), 0);
        for (lane, age) in [(proven(1), 1), (proven(1), 5), (new(2, 1), 2), (new(3, 1), 6)] {
            queue.push(lane, age);
        }
        queue.push(suspect(4), 3);
        assert_eq!(queue.remove_expired(|item| *item < 5), [1, 2, 3]);
        assert_eq!(drain(&mut queue), [0, 5, 6]);
    }

    #[test]
    fn urgent_items_go_first_but_cannot_starve_the_lanes() {
        let mut queue = queue(1, 1);
        assert_eq!(queue.push(new(1, 1), 's'), PushResult::Queued);
        "abcd".chars().for_each(|item| queue.push_urgent(new(1, 1), item));
        queue.push_urgent(proven(1), 'P');
        assert_eq!(std::iter::from_fn(|| queue.pop()).collect::<String>(), "Pabscd");
    }
}
