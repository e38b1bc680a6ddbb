//! An invitation for a node, and its redemption.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{InviteNode, RedeemNodeInvitation};

pub fn scenario() -> Vec<Body> {
    vec![
        Body::InviteNode(InviteNode {
            hash: vec![1; 32],
            lifetime_ms: 3_600_000,
            replaces_node_id: 3,
            reason: "golden".into(),
        }),
        Body::RedeemNodeInvitation(RedeemNodeInvitation {
            hash: vec![1; 32],
            claim: vec![2; 32],
            node_ids_up_to: 3,
            address: "node-4:5078".into(),
        }),
    ]
}
