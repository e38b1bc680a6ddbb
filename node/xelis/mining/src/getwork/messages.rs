//! Getwork messages, in the official daemon's format.

use raftpool_coin::Job as _;
use serde::{Deserialize, Serialize};

use crate::jobs::Job;
use crate::spelling::Spelling;
use crate::work::Work;

#[derive(Serialize)]
#[serde(rename_all = "snake_case")]
enum Message<'a> {
    NewJob(NewJob),
    BlockAccepted,
    BlockRejected(&'a str),
}

/// The field order matches the daemon's.
#[derive(Serialize)]
struct NewJob {
    algorithm: String,
    miner_work: String,
    /// At least one miner ignores a job of height 0.
    height: u64,
    /// A decimal string, because the network difficulty does not fit into a JSON number.
    difficulty: String,
    topoheight: u64,
}

#[derive(Deserialize)]
struct Submission {
    /// One miner uses the older field name.
    #[serde(alias = "block_template")]
    miner_work: String,
}

/// Encodes a job with one miner's work.
pub(crate) fn new_job(job: &Job, work: Work, difficulty: u64) -> String {
    write(&Message::NewJob(NewJob {
        algorithm: job.algorithm(Spelling::Daemon).into_owned(),
        miner_work: work.to_hex(),
        height: job.height(),
        difficulty: difficulty.to_string(),
        topoheight: job.topoheight(),
    }))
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
