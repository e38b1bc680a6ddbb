//! Decides which nodes have diverged, based only on the reported digests and the voter set.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_store::Checkpoint;

pub(super) type Digest = [u8; 32];

/// Maximum digests kept per peer. Older ones add no information.
const KEPT_MAX: usize = 256;

/// A difference between two ledgers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Finding {
    /// A majority of voters agree on a digest other than this node's.
    SelfDiverged { index: u64, own: Digest, theirs: Digest, nodes: Vec<u64> },
    /// A peer differs from this node, and a majority of voters agree with this node.
    PeerDiverged(Difference),
    /// A peer differs from this node, and no digest has a known majority of voters.
    Undecided(Difference),
}

/// The digests of this node and a peer at one index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Difference {
    pub(super) node_id: u64,
    pub(super) index: u64,
    pub(super) own: Digest,
    pub(super) theirs: Digest,
}

/// The result of one comparison round.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Evaluation {
    /// Differences that were not reported before.
    pub(super) findings: Vec<Finding>,
    /// Highest index at which all responding peers agree with this node.
    pub(super) agreed_index: Option<u64>,
    /// Highest index at which a majority of voters agree with this node.
    pub(super) confirmed_index: Option<u64>,
}

/// The peers' digests, and the differences that were already reported.
#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// Digests by node and index.
    peer_digests: BTreeMap<u64, BTreeMap<u64, Digest>>,
    /// Highest index at which a difference was reported, by peer.
    reported: BTreeMap<u64, u64>,
    /// Peers that differed without a majority in the previous round. Such a difference is reported
    /// only when it is seen again, because the other voters may just not have responded yet.
    suspected: BTreeSet<u64>,
}

/// The nodes grouped by their digest at one index.
struct DigestGroups {
    own: Digest,
    by_digest: BTreeMap<Digest, Vec<u64>>,
}

impl Comparison {
    /// Records one round of responses from the other members and evaluates them against this node's
    /// checkpoints. `None` means that a member did not respond.
    pub(super) fn evaluate(
        &mut self,
        own_id: u64,
        voters: &BTreeSet<u64>,
        own: &[Checkpoint],
        responses: BTreeMap<u64, Option<Vec<Checkpoint>>>,
    ) -> Evaluation {
        // Discard the digests of former members.
        self.peer_digests.retain(|node, _| responses.contains_key(node));
        let responders: Vec<u64> = responses
            .iter()
            .filter_map(|(node, response)| response.as_ref().map(|_| *node))
            .collect();
        for (node, checkpoints) in responses {
            self.record(node, checkpoints.unwrap_or_default());
        }
        let mut evaluation = Evaluation::default();
        let mut decided = BTreeMap::new();
        let mut undecided = BTreeMap::new();
        for checkpoint in own {
            let groups = self.groups(own_id, *checkpoint);
            if self.all_agree(&responders, *checkpoint) {
                evaluation.agreed_index = Some(checkpoint.index);
            }
            let majority = groups.majority(voters);
            match majority {
                Some((theirs, nodes)) if theirs != groups.own => {
                    evaluation.findings = vec![Finding::SelfDiverged {
                        index: checkpoint.index,
                        own: groups.own,
                        theirs,
                        nodes,
                    }];
                    return evaluation;
                }
                Some(_) => evaluation.confirmed_index = Some(checkpoint.index),
                None => {}
            }
            for difference in groups.differences(checkpoint.index) {
                let newest = match majority {
                    Some(_) => &mut decided,
                    None => &mut undecided,
                };
                newest.insert(difference.node_id, difference);
            }
        }
        evaluation.findings = self.unreported(&decided, undecided);
        evaluation
    }

    fn record(&mut self, node: u64, checkpoints: Vec<Checkpoint>) {
        let digests = self.peer_digests.entry(node).or_default();
        digests.extend(checkpoints.iter().map(|each| (each.index, each.digest)));
        while digests.len() > KEPT_MAX {
            digests.pop_first();
        }
    }

    fn groups(&self, own_id: u64, own: Checkpoint) -> DigestGroups {
        let mut by_digest = BTreeMap::from([(own.digest, vec![own_id])]);
        for (node, digests) in &self.peer_digests {
            if let Some(digest) = digests.get(&own.index) {
                by_digest.entry(*digest).or_default().push(*node);
            }
        }
        let own = own.digest;
        DigestGroups { own, by_digest }
    }

    fn all_agree(&self, responders: &[u64], own: Checkpoint) -> bool {
        let agrees = |node: &u64| {
            let digests = self.peer_digests.get(node);
            digests.and_then(|digests| digests.get(&own.index)) == Some(&own.digest)
        };
        !responders.is_empty() && responders.iter().all(agrees)
    }

    /// Returns the latest difference with each peer, unless it was already reported.
    fn unreported(
        &mut self,
        decided: &BTreeMap<u64, Difference>,
        mut undecided: BTreeMap<u64, Difference>,
    ) -> Vec<Finding> {
        // A decision at one index is final, because digests never converge again.
        undecided.retain(|node, _| !decided.contains_key(node));
        let suspected = std::mem::take(&mut self.suspected);
        self.suspected = undecided.keys().copied().collect();
        undecided.retain(|node, _| suspected.contains(node));
        let decided = decided.values().copied().map(Finding::PeerDiverged);
        let undecided = undecided.into_values().map(Finding::Undecided);
        let mut findings: Vec<_> = decided.chain(undecided).collect();
        findings.retain(|finding| match finding {
            Finding::PeerDiverged(difference) | Finding::Undecided(difference) => {
                let newest = self.reported.entry(difference.node_id).or_default();
                let is_new = *newest < difference.index;
                *newest = difference.index.max(*newest);
                is_new
            }
            Finding::SelfDiverged { .. } => true,
        });
        findings
    }
}

impl DigestGroups {
    /// Returns the digest that a majority of voters have, and all nodes that have it.
    fn majority(&self, voters: &BTreeSet<u64>) -> Option<(Digest, Vec<u64>)> {
        self.by_digest.iter().find_map(|(digest, nodes)| {
            let votes = nodes.iter().filter(|node| voters.contains(node)).count();
            (votes * 2 > voters.len()).then(|| (*digest, nodes.clone()))
        })
    }

    fn differences(&self, index: u64) -> impl Iterator<Item = Difference> {
        let own = self.own;
        let others = self.by_digest.iter().filter(move |(digest, _)| **digest != own);
        others.flat_map(move |(theirs, nodes)| {
            nodes.iter().map(move |node_id| Difference {
                node_id: *node_id,
                index,
                own,
                theirs: *theirs,
            })
        })
    }
}
