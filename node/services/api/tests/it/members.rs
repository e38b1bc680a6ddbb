//! Membership changes over the admin socket: forwarding and error reporting.

use std::sync::{Arc, PoisonError};

use anyhow::ensure;
use raftpool_api::node::types::MemberChange;
use raftpool_ledger::testing::MemoryCluster;
use reqwest::Method;
use serde_json::{Value, json};

use crate::socket::AdminSocket;

/// An admin socket over a scripted cluster.
struct Fixture {
    socket: AdminSocket,
}

impl Fixture {
    async fn open() -> anyhow::Result<Self> {
        let socket = AdminSocket::over(&Arc::new(MemoryCluster::new())).await?;
        Ok(Self { socket })
    }

    async fn post(&self, name: &str, body: Value) -> anyhow::Result<(u16, Value)> {
        let path = format!("/admin/v1/cluster/{name}");
        self.socket.request_unindexed(Method::POST, &path, Some(&body)).await
    }

    fn requested_changes(&self) -> Vec<MemberChange> {
        let requested_changes = self.socket.control.requested.lock();
        requested_changes.unwrap_or_else(PoisonError::into_inner).clone()
    }
}

fn body(change: Value) -> Value {
    json!({"author": "otto", "change": change})
}

#[tokio::test]
async fn changes_are_forwarded_and_result_is_described() -> anyhow::Result<()> {
    let fixture = Fixture::open().await?;
    let add = json!({"kind": "add", "node_id": 2, "address": "node-2:5078"});
    let (status, response) = fixture.post("add", body(add)).await?;
    ensure!(status == 200 && response == json!({"is_done": true, "detail": "done"}), "{response}");
    let replace = json!({
        "kind": "replace", "old_node_id": 2, "new_node_id": 4, "address": "node-4:5078",
    });
    let (status, response) = fixture.post("replace", body(replace)).await?;
    ensure!(status == 200 && response["is_done"] == json!(false), "{response}");
    let check = json!({"kind": "finalize", "is_check": true});
    let finalize = json!({"kind": "finalize", "reason": "all are upgraded"});
    for change in [check, finalize] {
        let (status, response) = fixture.post("finalize", body(change)).await?;
        ensure!(status == 200, "{response}");
    }
    let finalize =
        |is_check, reason: &str| MemberChange::Finalize { is_check, reason: reason.into() };
    let expected = [
        MemberChange::Add { node_id: 2, address: "node-2:5078".into() },
        MemberChange::Replace { old_node_id: 2, new_node_id: 4, address: "node-4:5078".into() },
        finalize(true, ""),
        finalize(false, "all are upgraded"),
    ];
    ensure!(fixture.requested_changes() == expected, "{:?}", fixture.requested_changes());
    Ok(())
}

#[tokio::test]
async fn errors_distinguish_rejected_from_unknown_outcome() -> anyhow::Result<()> {
    let fixture = Fixture::open().await?;
    let remove = json!({"kind": "remove", "node_id": 1});
    let (status, response) = fixture.post("remove", body(remove)).await?;
    ensure!(status == 409 && response["detail"] == json!("the only voter"), "{response}");
    let transfer = json!({"kind": "transfer", "node_id": 2});
    let (status, response) = fixture.post("transfer", body(transfer)).await?;
    ensure!(status == 503 && response["code"] == json!("not_accepted"), "{response}");
    let promote = json!({"kind": "promote", "node_ids": [2]});
    let (status, response) = fixture.post("promote", body(promote)).await?;
    ensure!(status == 504 && response["code"] == json!("outcome_unknown"), "{response}");
    Ok(())
}

#[tokio::test]
async fn invalid_body_requests_no_change() -> anyhow::Result<()> {
    let fixture = Fixture::open().await?;
    let add = json!({"kind": "add", "node_id": 2, "address": "node-2:5078"});
    let wrong = [
        ("remove", body(add.clone())),
        ("add", body(json!({"kind": "add", "node_id": 2}))),
        ("add", body(json!({"kind": "explode"}))),
        ("add", json!({"author": "", "change": add})),
        // The reason is required because it is recorded in the ledger.
        ("finalize", body(json!({"kind": "finalize"}))),
        ("add", json!({"author": "otto", "change": add, "reason": "?"})),
    ];
    for (name, body) in wrong {
        let (status, response) = fixture.post(name, body.clone()).await?;
        ensure!((400..500).contains(&status), "{body}: {status} {response}");
    }
    ensure!(fixture.requested_changes().is_empty(), "{:?}", fixture.requested_changes());
    let (found, status) =
        fixture.socket.request_unindexed(Method::GET, "/admin/v1/cluster", None).await?;
    ensure!(found == 200, "{found} {status}");
    ensure!(status["next_node_id"] == json!(2), "{status}");
    Ok(())
}

#[tokio::test]
async fn drain_is_forwarded_and_rejection_is_reported() -> anyhow::Result<()> {
    let fixture = Fixture::open().await?;
    let post = async |path: &str, body: Value| {
        let path = format!("/admin/v1/node/{path}");
        fixture.socket.request_unindexed(Method::POST, &path, Some(&body)).await
    };
    let (status, problem) = post("drain", json!({"author": "otto"})).await?;
    assert_eq!((status, &problem["code"]), (409, &json!("drain_rejected")));
    ensure!(problem["detail"] == "node 2 is being drained", "{problem}");

    let forced = json!({"author": "otto", "over_ms": 1500, "is_forced": true});
    let (status, response) = post("drain", forced).await?;
    assert_eq!(status, 200, "{response}");
    ensure!(response["drain_phase"] == "leaving over Some(1.5s)", "{response}");
    let get_node = fixture.socket.request_unindexed(Method::GET, "/admin/v1/node", None);
    assert_eq!(get_node.await?.1, response);

    let long = json!({"author": "otto", "over_ms": 86_400_001, "is_forced": true});
    assert_eq!(post("drain", long).await?.0, 400);
    let (_, response) = post("undrain", json!({"author": "otto"})).await?;
    ensure!(response["drain_phase"].is_null(), "{response}");
    Ok(())
}
