//! Fuzz target for Monero stratum requests.

use crate::harness::{CONVERSATIONS, parse_conversation};

/// Requests missing from the recordings, and regression inputs.
const CORPUS: [&str; 3] = [
    r#"{"id":7,"jsonrpc":"2.0","method":"keepalived","params":{"id":"session"}}"#,
    r#"{"id":"a","method":"getjob"}"#,
    r#"{"method":"login","params":{"login":"4A","algo":"rx/0"}}"#,
];

#[test]
fn monero_request() {
    let recorded = CONVERSATIONS.into_iter().flat_map(parse_conversation);
    let recorded = recorded.map(|(_, line)| line.to_string());
    let corpus = recorded.chain(CORPUS.map(str::to_owned));
    raftpool_testkit::fuzz(
        "monero_request",
        corpus.map(String::into_bytes).collect(),
        raftpool_monero_mining::fuzzing::request,
    );
}
