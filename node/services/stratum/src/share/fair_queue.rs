//! A bounded fair queue in which a flood mostly delays its own sender.
//!
//! Trusted miners, which have work in the ledger and few bad shares, are served first. A trusted
//! connection with an accepted share gets its own turn. All other connections are served
//! round-robin by IP address, and within an address by connection, because connections and the
//! names of known workers cost nothing. Untrusted miners get at least every fourth turn, so that a
//! new miner is served even while the pool is busy.
//!
//! A flood therefore delays another miner's single share by a few shares, not by the length of the
//! flood. Shares that [claim a block](super::claims) go first, but leave every fourth turn to the rest.

use std::collections::{HashMap, VecDeque};
use std::net::IpAddr;

use raftpool_net::limit::source_of;

use crate::abuse::decrement;
use crate::client::Client;

/// Maximum number of consecutive turns for trusted miners while others wait.
const TRUSTED_IN_A_ROW: u32 = 3;
/// Maximum number of consecutive turns for claimed blocks while other shares wait.
const URGENT_IN_A_ROW: u32 = 3;

/// Identifies the sender of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Lane {
    pub(crate) connection: u64,
    /// The IP address, or the first address of its network.
    pub(crate) source: IpAddr,
    /// Whether the miner is known and well-behaved.
    pub(crate) is_trusted: bool,
    /// Whether the connection has an accepted share.
    pub(crate) is_proven: bool,
}

impl Lane {
    pub(crate) fn of(client: &Client) -> Self {
        Self {
            connection: client.id,
            source: source_of(client.info.remote.ip()),
            is_trusted: client.is_trusted(),
            is_proven: client.is_proven(),
        }
    }

    /// Anyone can use a known name, so only work earns a connection its own group.
    pub(super) fn group(self) -> Group {
        if self.is_trusted && self.is_proven {
            Group::Connection(self.connection)
        } else {
            Group::Source(self.source)
        }
    }
}

/// A queue that serves its lanes round-robin.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    urgent: VecDeque<T>,
    urgent_in_a_row: u32,
    trusted: Tier<T>,
    untrusted: Tier<T>,
    by_source: HashMap<IpAddr, usize>,
    in_a_row: u32,
    items_max: usize,
    per_source_max: usize,
}

/// The result of a push.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum PushResult<T> {
    /// The item was queued.
    Queued,
    /// The item was queued, and evicted this newest item of the longest lane.
    Displaced(T),
    /// The queue is full and no other lane is longer; the item is returned.
    Full(T),
    /// The IP address has reached its limit; the item is returned.
    SourceFull(T),
}

impl<T> FairQueue<T> {
    pub(crate) fn new(items_max: usize, per_source_max: usize) -> Self {
        Self {
            urgent: VecDeque::new(),
            urgent_in_a_row: 0,
            trusted: Tier::new(),
            untrusted: Tier::new(),
            by_source: HashMap::new(),
            in_a_row: 0,
            items_max,
            per_source_max,
        }
    }

    /// Returns the number of items that count toward the limits.
    pub(crate) fn len(&self) -> usize {
        self.trusted.items + self.untrusted.items
    }

    pub(crate) fn push(&mut self, lane: Lane, item: T) -> PushResult<T> {
        let source_count = self.by_source.get(&lane.source).copied();
        if source_count.unwrap_or_default() >= self.per_source_max {
            return PushResult::SourceFull(item);
        }
        let mut displaced = None;
        if self.len() >= self.items_max {
            displaced = self.evict_for(lane);
            if displaced.is_none() {
                return PushResult::Full(item);
            }
        }
        *self.by_source.entry(lane.source).or_default() += 1;
        let queued = Queued { source: lane.source, item };
        let (tier, group) = self.tier_and_group(lane);
        tier.push(group, lane.connection, queued);
        displaced.map_or(PushResult::Queued, PushResult::Displaced)
    }

    /// Queues an item ahead of the lanes. The caller must limit the number of such items.
    pub(crate) fn push_urgent(&mut self, lane: Lane, item: T) {
        if lane.is_proven {
            self.urgent.push_front(item);
        } else {
            self.urgent.push_back(item);
        }
    }

    /// Removes an urgent item, or the oldest item of the next lane in turn.
    pub(crate) fn pop(&mut self) -> Option<T> {
        if self.len() == 0 {
            return self.urgent.pop_front();
        }
        if self.urgent_in_a_row < URGENT_IN_A_ROW && !self.urgent.is_empty() {
            self.urgent_in_a_row += 1;
            return self.urgent.pop_front();
        }
        self.urgent_in_a_row = 0;
        let is_untrusted_turn = self.in_a_row >= TRUSTED_IN_A_ROW;
        let queued = if is_untrusted_turn || self.trusted.items == 0 {
            self.untrusted.pop().map(|queued| (queued, 0))
        } else {
            None
        };
        let in_a_row = self.in_a_row.saturating_add(1);
        let queued = queued.or_else(|| self.trusted.pop().map(|queued| (queued, in_a_row)));
        let (queued, in_a_row) = queued?;
        self.in_a_row = in_a_row;
        Some(self.release(queued))
    }

    fn tier_and_group(&mut self, lane: Lane) -> (&mut Tier<T>, Group) {
        let tier = if lane.is_trusted { &mut self.trusted } else { &mut self.untrusted };
        (tier, lane.group())
    }

    /// Evicts an item to make room for one from `lane`, if fairness allows it.
    fn evict_for(&mut self, lane: Lane) -> Option<T> {
        let victim = if lane.is_trusted && self.untrusted.items > 0 {
            self.untrusted.pop_newest_of_longest()
        } else {
            let (tier, group) = self.tier_and_group(lane);
            tier.pop_newest_unless_longest(group, lane.connection)
        };
        victim.map(|queued| self.release(queued))
    }

    fn release(&mut self, Queued { source, item }: Queued<T>) -> T {
        decrement(&mut self.by_source, &source);
        item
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
        Self { groups: HashMap::new(), turns: VecDeque::new(), items: 0 }
    }

    fn push(&mut self, group: Group, connection: u64, queued: Queued<T>) {
        let lanes = self.groups.entry(group).or_insert_with(Lanes::new);
        if lanes.items == 0 {
            self.turns.push_back(group);
        }
        lanes.push(connection, queued);
        self.items += 1;
    }

    fn pop(&mut self) -> Option<Queued<T>> {
        let group = self.turns.pop_front()?;
        let lanes = self.groups.get_mut(&group)?;
        let queued = lanes.pop()?;
        if lanes.items == 0 {
            self.groups.remove(&group);
        } else {
            self.turns.push_back(group);
        }
        self.items -= 1;
        Some(queued)
    }

    fn longest(&self) -> Option<Group> {
        let longest = self.groups.iter().max_by_key(|(_, lanes)| lanes.items);
        longest.map(|(group, _)| *group)
    }

    fn pop_newest_of_longest(&mut self) -> Option<Queued<T>> {
        let group = self.longest()?;
        self.pop_newest(group, |lanes| lanes.longest().map(|(connection, _)| connection))
    }

    /// Evicts from a group or lane that has at least two more items than the caller's, so that it
    /// is not the shorter one afterwards.
    fn pop_newest_unless_longest(&mut self, own: Group, connection: u64) -> Option<Queued<T>> {
        let longest = self.longest()?;
        let items = |group: &Group| self.groups.get(group).map_or(0, |lanes| lanes.items);
        if longest != own && items(&longest) > items(&own) + 1 {
            return self.pop_newest_of_longest();
        }
        self.pop_newest(own, |lanes| {
            let own_length = lanes.lanes.get(&connection).map_or(0, VecDeque::len);
            let (longest, length) = lanes.longest()?;
            (length > own_length + 1).then_some(longest)
        })
    }

    fn pop_newest(
        &mut self,
        group: Group,
        choose: impl FnOnce(&Lanes<T>) -> Option<u64>,
    ) -> Option<Queued<T>> {
        let lanes = self.groups.get_mut(&group)?;
        let connection = choose(lanes)?;
        let queued = lanes.pop_newest(connection)?;
        if lanes.items == 0 {
            self.groups.remove(&group);
            self.turns.retain(|other| *other != group);
        }
        self.items -= 1;
        Some(queued)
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

    fn untrusted(connection: u64, host: u8) -> Lane {
        Lane {
            connection,
            source: IpAddr::from([203, 0, 113, host]),
            is_trusted: false,
            is_proven: false,
        }
    }

    fn trusted(connection: u64) -> Lane {
        Lane { is_trusted: true, is_proven: true, ..untrusted(connection, 200) }
    }

    fn drain<T>(queue: &mut FairQueue<T>) -> Vec<T> {
        let items: Vec<_> = std::iter::from_fn(|| queue.pop()).collect();
        let is_empty = |tier: &Tier<T>| tier.groups.is_empty() && tier.turns.is_empty();
        assert!(is_empty(&queue.trusted) && is_empty(&queue.untrusted));
        assert!(queue.len() == 0 && queue.by_source.is_empty());
        items
    }

    #[test]
    fn connections_of_trusted_miners_are_served_in_turn() {
        let mut queue = FairQueue::new(100, 100);
        for item in 0..4 {
            assert_eq!(queue.push(trusted(1), (1, item)), PushResult::Queued);
        }
        queue.push(trusted(2), (2, 0));
        queue.push(trusted(3), (3, 0));
        queue.push(trusted(3), (3, 1));
        assert_eq!(queue.len(), 7);
        let order = [(1, 0), (2, 0), (3, 0), (1, 1), (3, 1), (1, 2), (1, 3)];
        assert_eq!(drain(&mut queue), order);
    }

    #[test]
    fn connections_of_one_address_share_one_turn() {
        let mut queue = FairQueue::new(1_000, 1_000);
        for connection in 0..100 {
            queue.push(untrusted(connection, 1), 1);
            queue.push(untrusted(connection, 1), 1);
        }
        queue.push(untrusted(500, 2), 2);
        queue.push(untrusted(600, 3), 3);
        queue.push(untrusted(601, 3), 3);
        let order: Vec<_> = std::iter::from_fn(|| queue.pop()).take(7).collect();
        assert_eq!(order, [1, 2, 3, 1, 3, 1, 1]);
    }

    #[test]
    fn unproven_known_workers_get_one_turn_per_address() {
        let mut queue = FairQueue::new(1_000, 1_000);
        let named = |connection, host| Lane { is_trusted: true, ..untrusted(connection, host) };
        for connection in 0..100 {
            queue.push(named(connection, 1), 'e');
        }
        for connection in 200..203 {
            queue.push(trusted(connection), 't');
        }
        queue.push(named(300, 2), 'n');
        let order: String = std::iter::from_fn(|| queue.pop()).take(8).collect();
        assert_eq!(order, "etttneee");
    }

    #[test]
    fn trusted_miners_go_first_without_starving_others() {
        let mut queue = FairQueue::new(1_000, 1_000);
        for item in 0..40 {
            queue.push(untrusted(item, item as u8), 's');
        }
        for item in 0..6 {
            queue.push(trusted(item), 't');
        }
        let order: String = std::iter::from_fn(|| queue.pop()).take(12).collect();
        assert_eq!(order, "tttstttsssss");
    }

    #[test]
    fn each_address_has_its_own_limit() {
        let mut queue = FairQueue::new(100, 3);
        for connection in 0..3 {
            assert_eq!(queue.push(untrusted(connection, 1), 1), PushResult::Queued);
        }
        assert_eq!(queue.push(untrusted(9, 1), 2), PushResult::SourceFull(2));
        assert_eq!(queue.push(untrusted(9, 2), 3), PushResult::Queued);
        queue.pop();
        assert_eq!(queue.push(untrusted(9, 1), 4), PushResult::Queued);
        assert_eq!(drain(&mut queue), [3, 1, 1, 4]);
    }

    #[test]
    fn full_queue_evicts_from_the_longest_lane() {
        let mut queue = FairQueue::new(4, 4);
        for item in 0..4 {
            queue.push(untrusted(1, 1), (1, item));
        }
        for (item, displaced) in [((2, 0), (1, 3)), ((2, 1), (1, 2))] {
            let pushed = queue.push(untrusted(2, 2), item);
            assert_eq!(pushed, PushResult::Displaced(displaced));
        }
        let rejected = queue.push(untrusted(2, 2), (2, 2));
        assert_eq!(rejected, PushResult::Full((2, 2)), "both have the same");
        assert_eq!(drain(&mut queue), [(1, 0), (2, 0), (1, 1), (2, 1)]);
    }

    #[test]
    fn longest_lane_within_an_address_is_evicted_from() {
        let mut queue = FairQueue::new(4, 10);
        for item in 0..3 {
            queue.push(untrusted(1, 1), (1, item));
        }
        queue.push(untrusted(2, 2), (2, 0));
        assert_eq!(queue.push(untrusted(3, 1), (3, 0)), PushResult::Displaced((1, 2)));
        assert_eq!(queue.push(untrusted(3, 1), (3, 1)), PushResult::Full((3, 1)));
        assert_eq!(drain(&mut queue), [(1, 0), (2, 0), (3, 0), (1, 1)]);
    }

    #[test]
    fn trusted_items_displace_untrusted_ones_but_not_the_reverse() {
        let mut queue = FairQueue::new(2, 10);
        queue.push(untrusted(1, 1), (1, 0));
        queue.push(untrusted(2, 2), (2, 0));
        for item in 0..2 {
            let pushed = queue.push(trusted(3), (3, item));
            assert!(matches!(pushed, PushResult::Displaced(_)));
        }
        assert_eq!(queue.push(untrusted(4, 4), (4, 0)), PushResult::Full((4, 0)));
        assert_eq!(queue.push(trusted(3), (3, 2)), PushResult::Full((3, 2)));
        let displaced = PushResult::Displaced((3, 1));
        assert_eq!(queue.push(trusted(5), (5, 0)), displaced, "who has most");
        assert_eq!(drain(&mut queue), [(3, 0), (5, 0)]);
    }

    #[test]
    fn urgent_items_go_first_but_cannot_starve_the_lanes() {
        let source = [127, 0, 0, 1].into();
        let new = Lane { connection: 1, source, is_trusted: true, is_proven: false };
        let mut queue = FairQueue::new(1, 1);
        assert_eq!(queue.push(new, 's'), PushResult::Queued);
        "abcd".chars().for_each(|item| queue.push_urgent(new, item));
        queue.push_urgent(Lane { is_proven: true, ..new }, 'P');
        assert_eq!(std::iter::from_fn(|| queue.pop()).collect::<String>(), "Pabscd");
    }
}
