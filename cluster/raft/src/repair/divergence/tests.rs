use std::collections::{BTreeMap, BTreeSet};

use raftpool_store::Checkpoint;

use super::comparison::{Comparison, Difference, Evaluation, Finding};
use super::format_nodes;

const GOOD: [u8; 32] = [1; 32];
const BAD: [u8; 32] = [2; 32];
const WORSE: [u8; 32] = [3; 32];

fn checkpoint(index: u64, digest: [u8; 32]) -> Checkpoint {
    Checkpoint { index, digest }
}

/// Node 1 among voters 1 to `voters`. Its digest is `GOOD` at index 64 and configurable at index
/// 128.
struct Fixture {
    comparison: Comparison,
    voters: BTreeSet<u64>,
    own: Vec<Checkpoint>,
}

impl Fixture {
    fn new(voters: u64, own: [u8; 32]) -> Self {
        Self {
            comparison: Comparison::default(),
            voters: (1..=voters).collect(),
            own: vec![checkpoint(64, GOOD), checkpoint(128, own)],
        }
    }

    /// Runs a round in which each peer reports its digest at index 128 or does not respond.
    fn round(&mut self, responses: &[(u64, Option<[u8; 32]>)]) -> Evaluation {
        let responses = responses.iter().map(|(node, digest)| {
            let response = digest.map(|digest| vec![checkpoint(64, GOOD), checkpoint(128, digest)]);
            (*node, response)
        });
        self.evaluate(responses.collect())
    }

    fn evaluate(&mut self, responses: BTreeMap<u64, Option<Vec<Checkpoint>>>) -> Evaluation {
        self.comparison.evaluate(1, &self.voters, &self.own, responses)
    }
}

fn difference(node_id: u64, own: [u8; 32], theirs: [u8; 32]) -> Difference {
    Difference { node_id, index: 128, own, theirs }
}

#[test]
fn agreeing_nodes_are_confirmed_without_findings() {
    let mut fixture = Fixture::new(3, GOOD);
    for _ in 0..3 {
        let evaluation = fixture.round(&[(2, Some(GOOD)), (3, Some(GOOD))]);
        let expected =
            Evaluation { findings: vec![], agreed_index: Some(128), confirmed_index: Some(128) };
        assert_eq!(evaluation, expected);
    }
}

#[test]
fn node_that_differs_from_the_majority_is_flagged_immediately() {
    let mut fixture = Fixture::new(3, BAD);
    let evaluation = fixture.round(&[(2, Some(GOOD)), (3, Some(GOOD))]);
    let expected = Finding::SelfDiverged { index: 128, own: BAD, theirs: GOOD, nodes: vec![2, 3] };
    assert_eq!(evaluation.findings, [expected]);
    // A learner is flagged too, although it has no vote.
    let mut fixture = Fixture::new(3, BAD);
    fixture.voters = BTreeSet::from([2, 3, 4]);
    let evaluation = fixture.round(&[(2, Some(GOOD)), (3, Some(GOOD)), (4, None)]);
    assert!(matches!(evaluation.findings[..], [Finding::SelfDiverged { .. }]));
}

#[test]
fn learners_do_not_count_towards_the_majority() {
    let mut fixture = Fixture::new(3, GOOD);
    let responses = [(2, None), (3, None), (4, Some(BAD)), (5, Some(BAD))];
    assert_eq!(fixture.round(&responses).findings, []);
    let undecided = [4, 5].map(|node| Finding::Undecided(difference(node, GOOD, BAD)));
    assert_eq!(fixture.round(&responses).findings, undecided);
}

#[test]
fn peer_is_flagged_when_the_majority_agrees_with_this_node() {
    let mut fixture = Fixture::new(3, GOOD);
    let responses = [(2, Some(GOOD)), (3, Some(BAD))];
    let evaluation = fixture.round(&responses);
    let expected = Finding::PeerDiverged(difference(3, GOOD, BAD));
    assert_eq!(evaluation.findings, [expected]);
    assert_eq!(evaluation.agreed_index, Some(64));
    assert_eq!(evaluation.confirmed_index, Some(128));
    assert_eq!(fixture.round(&responses).findings, [], "told once");
}

#[test]
fn difference_without_a_majority_is_reported_once_as_undecided() {
    let mut fixture = Fixture::new(3, GOOD);
    let responses = [(2, Some(BAD)), (3, None)];
    let first = fixture.round(&responses);
    assert_eq!(first.findings, [], "node 3 may only be late");
    assert_eq!(first.confirmed_index, Some(64));
    let expected = [Finding::Undecided(difference(2, GOOD, BAD))];
    assert_eq!(fixture.round(&responses).findings, expected);
    assert_eq!(fixture.round(&responses).findings, []);
    // Three different digests have no majority either.
    let mut fixture = Fixture::new(3, GOOD);
    let responses = [(2, Some(BAD)), (3, Some(WORSE))];
    fixture.round(&responses);
    let findings = fixture.round(&responses).findings;
    assert_eq!(findings.len(), 2, "{findings:?}");
    // Exactly half of the voters is not a majority.
    let mut fixture = Fixture::new(4, BAD);
    let responses = [(2, Some(GOOD)), (3, Some(GOOD)), (4, Some(BAD))];
    fixture.round(&responses);
    let findings = fixture.round(&responses).findings;
    assert!(findings.iter().all(|finding| matches!(finding, Finding::Undecided(_))));
    assert_eq!(findings.len(), 2);
}

#[test]
fn late_voter_breaks_the_tie() {
    for (third, is_own_right) in [(GOOD, true), (BAD, false)] {
        let mut fixture = Fixture::new(3, GOOD);
        fixture.round(&[(2, Some(BAD)), (3, None)]);
        fixture.round(&[(2, Some(BAD)), (3, None)]);
        // Node 2 does not respond now, but its earlier digests still count.
        let evaluation = fixture.round(&[(2, None), (3, Some(third))]);
        assert_eq!(evaluation.confirmed_index == Some(128), is_own_right);
        let is_wrong = matches!(evaluation.findings[..], [Finding::SelfDiverged { .. }]);
        assert_eq!(is_wrong, !is_own_right);
    }
}

#[test]
fn peer_that_is_ahead_or_behind_is_compared_at_common_indexes() {
    let mut fixture = Fixture::new(3, BAD);
    let ahead = vec![checkpoint(128, GOOD), checkpoint(192, GOOD)];
    let behind = vec![checkpoint(64, GOOD)];
    let responses = BTreeMap::from([(2, Some(ahead)), (3, Some(behind))]);
    let evaluation = fixture.evaluate(responses);
    assert_eq!(evaluation.findings, []);
    assert_eq!(evaluation.agreed_index, None, "node 2 tells of 64 no more");
    assert_eq!(evaluation.confirmed_index, Some(64));
    // Node 2 does not respond, but its digest from the previous round still counts.
    let evaluation = fixture.round(&[(2, None), (3, Some(GOOD))]);
    assert!(matches!(evaluation.findings[..], [Finding::SelfDiverged { index: 128, .. }]));
}

#[test]
fn removed_member_is_ignored() {
    let mut fixture = Fixture::new(3, BAD);
    fixture.round(&[(2, Some(GOOD)), (3, None)]);
    fixture.voters = BTreeSet::from([1, 3, 4]);
    let evaluation = fixture.round(&[(3, Some(GOOD)), (4, None)]);
    assert_eq!(evaluation.findings, []);
    assert_eq!(evaluation.confirmed_index, Some(64));
}

#[test]
fn peer_digest_history_is_bounded() {
    let mut fixture = Fixture::new(3, GOOD);
    let many = (0..1_000).map(|number| checkpoint(number * 64, GOOD)).collect();
    let evaluation = fixture.evaluate(BTreeMap::from([(2, Some(many)), (3, None)]));
    assert_eq!(evaluation.agreed_index, None, "what is old was let go");
}

#[test]
fn node_lists_are_formatted_in_english() {
    let texts = [format_nodes(&[2]), format_nodes(&[2, 3]), format_nodes(&[2, 3, 5])];
    assert_eq!(texts, ["node 2", "nodes 2 and 3", "nodes 2, 3 and 5"]);
}
