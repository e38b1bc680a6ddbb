//! Tests for health checks, query order and broadcasts in a daemon set.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{ScriptedTransport, response};
use crate::daemon::SendOutcome;
use crate::daemon_set::Health;
use crate::{Daemon, DaemonSet, Failure, Hash, Network, TransportError};

fn info(changes: Value) -> Value {
    let mut info = response("01/1");
    let base = json!({"nettype": "mainnet", "height": 100, "outgoing_connections_count": 8});
    for fields in [base, changes] {
        for (name, value) in fields.as_object().unwrap() {
            info["result"][name] = value.clone();
        }
    }
    info
}

async fn polled(scripts: &[Arc<ScriptedTransport>]) -> DaemonSet {
    let daemons = scripts.iter().map(|script| Daemon::new(script.clone()));
    let set = DaemonSet::new(Network::Mainnet, daemons.collect());
    assert!(set.healthy().is_empty());
    set.poll().await;
    set
}

#[tokio::test]
async fn queries_go_to_healthy_members_by_height_and_preference() {
    let scripts = [
        ("foreign", json!({"nettype": "stagenet", "height": 900})),
        ("syncing", json!({"synchronized": false})),
        ("alone", json!({"outgoing_connections_count": 0})),
        ("lagging", json!({"height": 97})),
        ("behind", json!({"height": 99})),
        ("restricted", json!({"outgoing_connections_count": 0, "restricted": true})),
        ("good", json!({})),
    ]
    .map(|(name, changes)| ScriptedTransport::new(name, [info(changes)]));
    let set = polled(&scripts).await;
    let health = || set.statuses().into_iter().map(|member| member.health).collect::<Vec<_>>();
    let foreign = Health::WrongNetwork(Network::Stagenet);
    assert_eq!(
        health()[..4],
        [foreign, Health::NotSynchronized, Health::NoPeers, Health::Lagging(3)]
    );
    let healthy = set.healthy();
    let names: Vec<_> = healthy.iter().map(|(daemon, _)| daemon.name()).collect();
    assert_eq!(names, ["restricted", "good", "behind"]);

    scripts[6].push(Ok(response("01/6")));
    let fees = |daemon: Daemon| async move { daemon.fee_estimate().await };
    assert!(set.query(fees).await.is_ok());

    let changes = set.subscribe();
    set.set_members(vec![
        Daemon::new(scripts[3].clone()),
        Daemon::new(ScriptedTransport::new("new", [])),
    ]);
    assert!(changes.has_changed().unwrap());
    assert_eq!(health(), [Health::Healthy, Health::Unchecked]);
    set.poll().await;
    assert!(matches!(set.query(fees).await.unwrap_err().failure, Failure::Unhealthy(_)));
}

/// A payout must not be abandoned while any daemon may have its transaction.
#[tokio::test]
async fn unknown_outcome_takes_precedence_over_rejection() {
    let scripts = [("a", 100), ("b", 100), ("lagging", 50)]
        .map(|(name, height)| ScriptedTransport::new(name, [info(json!({"height": height}))]));
    let set = polled(&scripts).await;
    let send = async |results: [&str; 3]| {
        for (script, result) in scripts.iter().zip(results) {
            script.push(match result {
                "lost" => Err(TransportError::OutcomeUnknown("lost".to_owned())),
                "down" => Err(TransportError::NotSent("down".to_owned())),
                name => Ok(response(name)),
            });
        }
        let outcome = set.send_raw_transaction(&[]).await.outcome();
        outcome.map_err(|error| error.may_have_executed())
    };
    assert_eq!(send(["16/9", "lost", "down"]).await, Err(true));
    assert_eq!(send(["16/9", "lost", "12/3"]).await, Ok(SendOutcome::Accepted));
    assert_eq!(send(["down", "12/14", "down"]).await, Ok(SendOutcome::DoubleSpend));
    assert_eq!(send(["down", "06/4", "16/9"]).await, Err(false));
}

#[tokio::test]
async fn flush_continues_past_restricted_daemon() {
    let denied = json!({"error": {"code": -32601, "message": "Method not found"}});
    let flushed = json!({"result": {"status": "OK"}});
    let scripts = [("restricted", denied), ("open", flushed)]
        .map(|(name, response)| ScriptedTransport::new(name, [info(json!({})), response]));
    let set = polled(&scripts).await;
    let error = set.flush_transaction(Hash([7; 32])).await.unwrap_err();
    assert_eq!(error.endpoint, "daemon restricted");
    let request = scripts[1].requests.lock().pop().unwrap();
    assert_eq!(request["method"], "flush_txpool");
    assert_eq!(request["params"], json!({"txids": ["07".repeat(32)]}));
}
