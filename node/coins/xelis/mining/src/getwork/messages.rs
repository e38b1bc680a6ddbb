//! Getwork messages, in the official daemon's format.

use axum::extract::ws::Utf8Bytes;
use bytes::{BufMut, BytesMut};
use raftpool_coin_traits::Job as _;
use raftpool_stratum::{put_hex, put_json};
use serde::{Deserialize, Serialize};

use crate::jobs::Job;
use crate::spelling::Spelling;
use crate::work::Work;

/// Enough for any job message.
const JOB_BYTES: usize = 400;

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Message<'a> {
    BlockAccepted,
    BlockRejected(&'a str),
}

#[derive(Deserialize)]
struct Submission {
    /// One miner uses the older field name.
    #[serde(alias = "block_template")]
    miner_work: String,
}

/// Encodes a job with one miner's work, with the fields in the daemon's order.
pub(crate) fn new_job(job: &Job, work: Work, difficulty: u64) -> Utf8Bytes {
    let out = &mut BytesMut::with_capacity(JOB_BYTES);
    out.put_slice(br#"{"new_job":{"algorithm":"#);
    put_json(out, &job.algorithm(Spelling::Daemon));
    out.put_slice(br#","miner_work":""#);
    put_hex(out, &work.0.to_bytes());
    // At least one miner ignores a job of height 0.
    out.put_slice(br#"","height":"#);
    put_json(out, &job.height());
    // A string, because the network difficulty does not fit into a JSON number.
    out.put_slice(br#","difficulty":""#);
    put_json(out, &difficulty);
    out.put_slice(br#"","topoheight":"#);
    put_json(out, &job.topoheight());
    out.put_slice(b"}}");
    Utf8Bytes::try_from(std::mem::take(out).freeze()).expect("JSON is text")
}

/// Encodes the response to an accepted share.
pub(crate) fn accepted() -> String {
    write(&Message::BlockAccepted)
}

/// Encodes the response to a rejected share.
pub(crate) fn rejected(reason: &str) -> String {
    write(&Message::BlockRejected(reason))
}

fn write(message: &Message<'_>) -> String {
    serde_json::to_string(message).expect("text and numbers are always JSON")
}

/// Returns the work in a miner's message, or `None` if the message is not a submission.
pub(crate) fn read(text: &str) -> Option<String> {
    // Serde would also deserialize the struct from an array.
    if !text.trim_start().starts_with('{') {
        return None;
    }
    let submission: Submission = serde_json::from_str(text).ok()?;
    Some(submission.miner_work)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_accepts_only_submissions_under_either_field_name() {
        for (text, work) in [
            (r#"{"miner_work":"00ff"}"#, Some("00ff")),
            (r#"{"block_template":"00ff"}"#, Some("00ff")),
            ("{\"block_template\": \"00ff\", \"more\": [1]}\n", Some("00ff")),
            (r#"["00ff"]"#, None),
            (r#"{"miner_work":7}"#, None),
            (r#"{"miner_work":"a","block_template":"b"}"#, None),
            (r#"{"foo":1}"#, None),
            (r#""block_accepted""#, None),
            ("", None),
        ] {
            assert_eq!(read(text).as_deref(), work, "{text}");
        }
    }

    #[test]
    fn responses_match_daemon_format() {
        assert_eq!(accepted(), r#""block_accepted""#);
        assert_eq!(rejected("a \"b\""), r#"{"block_rejected":"a \"b\""}"#);
    }
}
