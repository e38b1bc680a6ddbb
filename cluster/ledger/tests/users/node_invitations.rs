//! Invitations with which nodes join the cluster.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::node_invitations::{NODE_INVITATION_MS_MAX, NODE_INVITATIONS_MAX};
use raftpool_ledger::view::Change as Audited;

use super::fixture::*;

fn invite(secret: u8, lifetime_ms: u64) -> Body {
    let hash = vec![secret; 32];
    let reason = "test".into();
    Body::InviteNode(InviteNode { hash, lifetime_ms, reason, ..InviteNode::default() })
}

fn redeem(secret: u8, claim: u8, node_ids_up_to: u64) -> Body {
    Body::RedeemNodeInvitation(RedeemNodeInvitation {
        hash: vec![secret; 32],
        claim: vec![claim; 32],
        node_ids_up_to,
        address: format!("node-{claim}:5078"),
    })
}

fn rejection(problem: &str) -> Rejection {
    Rejection::Invalid { field: "invitation", problem: problem.into() }
}

/// Returns the node ID in each audit entry about an invitation, newest first.
fn audited(ledger: &TestLedger) -> Vec<u64> {
    let audits = ledger.view().audits(None, 100).unwrap().into_iter();
    let node_ids = audits.filter_map(|audit| match audit.change {
        Audited::NodeInvitation(invitation) => Some(invitation.node_id),
        _ => None,
    });
    node_ids.collect()
}

#[test]
fn invitation_admits_one_node_and_is_audited() {
    let mut ledger = TestLedger::new();
    for secret in [1, 1, 2] {
        ledger.apply_ok(invite(secret, HOUR_MS));
    }
    ledger.assert_rejected(redeem(9, 7, 3), rejection("not known to this cluster"));
    ledger.apply_ok(redeem(1, 7, 3));
    ledger.apply_ok(redeem(1, 7, 4));
    ledger.assert_rejected(redeem(1, 8, 4), rejection("already used by node 4"));
    // Proposing the invitation again does not reopen it.
    ledger.apply_ok(invite(1, HOUR_MS));
    ledger.assert_rejected(redeem(1, 8, 4), rejection("already used by node 4"));
    // This proposer has not seen node 4 yet.
    ledger.apply_ok(redeem(2, 8, 3));
    assert_eq!(audited(&ledger), [5, 4, 0, 0]);
}

#[test]
fn invitation_expires_and_then_makes_room() {
    let mut ledger = TestLedger::new();
    ledger.assert_invalid(invite(0, 0), "lifetime_ms");
    ledger.assert_invalid(invite(0, NODE_INVITATION_MS_MAX + 1), "lifetime_ms");
    for secret in 0..NODE_INVITATIONS_MAX {
        ledger.apply_ok(invite(secret as u8, HOUR_MS));
    }
    ledger.assert_invalid(invite(100, HOUR_MS), "invitation");
    ledger.advance(HOUR_MS - 1);
    ledger.apply_ok(redeem(1, 7, 1));
    ledger.advance(1);
    ledger.assert_rejected(redeem(1, 7, 1), rejection("expired"));
    ledger.assert_rejected(redeem(2, 8, 1), rejection("expired"));
    ledger.apply_ok(invite(100, HOUR_MS));
    assert_eq!(ledger.view().node_invitations().unwrap().len(), NODE_INVITATIONS_MAX);
}

#[test]
fn cancelled_invitation_admits_nobody_and_makes_room() {
    let cancel = |secret| {
        let hash = vec![secret; 32];
        Body::CancelNodeInvitation(CancelNodeInvitation { hash, reason: "test".into() })
    };
    let mut ledger = TestLedger::new();
    for secret in 0..NODE_INVITATIONS_MAX {
        ledger.apply_ok(invite(secret as u8, HOUR_MS));
    }
    ledger.assert_rejected(cancel(100), rejection("not known to this cluster"));
    ledger.apply_ok(cancel(1));
    ledger.apply_ok(cancel(1));
    assert_eq!(audited(&ledger).len(), NODE_INVITATIONS_MAX + 1);
    ledger.apply_ok(invite(1, HOUR_MS));
    ledger.assert_rejected(redeem(1, 7, 1), rejection("cancelled"));
    ledger.apply_ok(redeem(2, 7, 1));
    ledger.apply_ok(invite(100, HOUR_MS));
}

#[test]
fn restore_drops_invitations() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(invite(1, HOUR_MS));
    let restore = RecordRestore {
        version: COMMAND_VERSION,
        reason: "test".into(),
        ..RecordRestore::default()
    };
    ledger.apply_ok(Body::RecordRestore(restore));
    ledger.assert_rejected(redeem(1, 7, 1), rejection("not known to this cluster"));
}

#[test]
fn rewinding_the_time_does_not_extend_an_invitation() {
    let mut ledger = TestLedger::new();
    let correct_ms = ledger.now_ms;
    ledger.advance(10 * DAY_MS);
    ledger.apply_ok(invite(1, HOUR_MS));
    ledger.now_ms = correct_ms;
    ledger.apply_ok(Body::RewindTime(RewindTime { time_ms: correct_ms, reason: "test".into() }));
    ledger.advance(HOUR_MS);
    ledger.assert_rejected(redeem(1, 7, 1), rejection("expired"));
}

#[test]
fn mining_only_invitation_keeps_its_restriction_and_replaces_no_voter() {
    let mining_only = |replaces_node_id| {
        Body::InviteNode(InviteNode {
            hash: vec![1; 32],
            lifetime_ms: HOUR_MS,
            replaces_node_id,
            reason: "test".into(),
            is_mining_only: true,
        })
    };
    let mut ledger = TestLedger::new();
    ledger.assert_rejected(mining_only(3), rejection("a mining-only node cannot replace a voter"));
    ledger.apply_ok(mining_only(0));
    ledger.apply_ok(invite(1, HOUR_MS));
    ledger.apply_ok(redeem(1, 7, 3));
    let invitations = ledger.view().node_invitations().unwrap();
    let restrictions = Vec::from_iter(invitations.iter().map(|it| (it.node_id, it.is_mining_only)));
    assert_eq!(restrictions, [(4, true)]);
}

#[test]
fn invitation_keeps_its_restriction_to_mining() {
    let mut ledger = TestLedger::new();
    for is_mining_only in [false, true] {
        ledger.apply_ok(Body::InviteNode(InviteNode {
            hash: vec![is_mining_only.into(); 32],
            lifetime_ms: HOUR_MS,
            reason: "test".into(),
            is_mining_only,
            ..InviteNode::default()
        }));
        let stored = ledger.view().node_invitations().unwrap().pop().unwrap();
        assert_eq!(stored.is_mining_only, is_mining_only);
    }
}

#[test]
fn change_of_trust_names_at_most_one_fingerprint() {
    let change = |bytes| {
        Body::RecordTrustChange(RecordTrustChange {
            kind: record_trust_change::Kind::RotationFinished.into(),
            node_id: 2,
            authority_fingerprint: vec![4; bytes],
            reason: "test".into(),
        })
    };
    let mut ledger = TestLedger::new();
    ledger.apply_ok(change(0));
    ledger.apply_ok(change(32));
    ledger.assert_invalid(change(33), "authority_fingerprint");
}
