//! Entry points for the fuzz targets (`tests/fuzz.rs`). Not part of the crate's interface.

use bytes::BytesMut;
use raftpool_monero_chain::Algorithm;
use serde_json::Value;

use crate::messages::{self, Call, METHOD_CHARS_MAX};

/// Parses a request, responds to it and returns a short description of the outcome. Panics unless
/// each response is a JSON line that echoes the request ID.
pub fn request(data: &[u8]) -> String {
    let line = String::from_utf8_lossy(data);
    let request = match messages::parse(&line) {
        Ok(request) => request,
        Err(problem) => return problem.to_owned(),
    };
    let Ok(sent) = serde_json::from_str::<Value>(&line) else {
        // An ignored field contains a huge number, deep nesting or an unpaired surrogate.
        return "JSON that is not read as a whole".to_owned();
    };
    let mut out = BytesMut::new();
    messages::write_status(&mut out, &request.id, "OK");
    messages::write_error(&mut out, &request.id, &line);
    let out = String::from_utf8(out.to_vec()).expect("responses are text");
    assert_eq!(out.lines().count(), 2, "one line each");
    assert!(out.lines().last().is_some_and(|error| {
        let error: Value = serde_json::from_str(error).expect("responses are JSON");
        let message = error["error"]["message"].as_str().expect("a message");
        !message.contains(['"', '\\', '\n'])
    }));
    for response in out.lines() {
        let response: Value = serde_json::from_str(response).expect("responses are JSON");
        assert_eq!(response["id"], sent["id"], "the ID is the request's");
    }
    let lower_case = |name: &str| sent["params"][name].as_str().map(str::to_ascii_lowercase);
    match request.call {
        Call::Login(login) => {
            assert!(login.agent.len() <= 64);
            let options = (login.password.is_some(), login.rig_id.is_some());
            format!("login {} {options:?}", login.supports(Algorithm::RandomX))
        }
        Call::Submit(Ok(submit)) => {
            assert_eq!(Some(hex::encode(submit.nonce)), lower_case("nonce"));
            assert_eq!(submit.result.map(hex::encode), lower_case("result"));
            format!("submit {}", submit.result.is_some())
        }
        Call::Submit(Err(problem)) => problem.to_owned(),
        Call::KeepAlive => "keepalived".to_owned(),
        Call::GetJob => "getjob".to_owned(),
        Call::Unknown(method) => {
            assert!(method.chars().count() <= METHOD_CHARS_MAX);
            "unknown".to_owned()
        }
    }
}
