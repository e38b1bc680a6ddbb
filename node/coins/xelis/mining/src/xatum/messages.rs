//! Xatum messages, one per line: a message type, a tilde and a JSON object.

use bytes::{BufMut, BytesMut};
use raftpool_stratum::put_json;
use serde::{Deserialize, Serialize};

use crate::work::Work;

/// Maximum length of a message type. The longest known one has seven letters.
const TYPE_BYTES_MAX: usize = 16;

/// Miners display this level in red.
const LEVEL_ERROR: u8 = 3;
/// Miners display this level in yellow.
const LEVEL_WARNING: u8 = 2;

/// A parsed line from a miner.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Message {
    Handshake(Handshake),
    Submit(Submission),
    Ping,
    /// A pong, or a message type from a later protocol version.
    Ignored,
}

/// A miner's first message.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Handshake {
    /// Has the same format as a stratum user name.
    pub(crate) addr: String,
    #[serde(rename = "work")]
    pub(crate) worker: Option<String>,
    #[serde(default)]
    pub(crate) agent: String,
    #[serde(default)]
    pub(crate) algos: Vec<String>,
    /// An extension to the specification, with the same format as a stratum password.
    #[serde(rename = "pass")]
    pub(crate) password: Option<String>,
}

/// An unverified share.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub(crate) struct Submission {
    data: String,
    /// Accepts any value, so that a missing or invalid hash does not invalidate the share.
    #[serde(default)]
    hash: serde_json::Value,
}

impl Submission {
    /// Decodes the work. The error is a message for the miner.
    pub(crate) fn work(&self) -> Result<Work, &'static str> {
        Work::from_base64(&self.data)
    }

    /// Returns the hash claimed by the miner, if it is well-formed.
    pub(crate) fn claimed_hash(&self) -> Option<[u8; 32]> {
        let mut hash = [0; 32];
        hex::decode_to_slice(self.hash.as_str()?, &mut hash).ok()?;
        Some(hash)
    }
}

/// Returns whether `line` looks like a Xatum message. No stratum line does.
pub(crate) fn is_message(line: &str) -> bool {
    split(line).is_some()
}

/// Parses one line. The error is a message for the miner.
pub(crate) fn parse(line: &str) -> Result<Message, &'static str> {
    // One miner omits the message type for shares.
    let is_bare = line.trim_start().starts_with('{');
    let (message_type, body) = if is_bare {
        ("submit", line)
    } else {
        split(line).ok_or("the line is not a Xatum message")?
    };
    // Serde would also deserialize the struct from an array.
    let is_object = body.trim_start().starts_with('{');
    match message_type {
        "shake" if is_object => serde_json::from_str(body)
            .map(Message::Handshake)
            .map_err(|_| "the handshake requires an object with `addr`"),
        "submit" if is_object => serde_json::from_str(body)
            .map(Message::Submit)
            .map_err(|_| "a share requires an object with `data`"),
        "shake" | "submit" => Err("the message requires a JSON object"),
        "ping" => Ok(Message::Ping),
        _ => Ok(Message::Ignored),
    }
}

fn split(line: &str) -> Option<(&str, &str)> {
    let (message_type, body) = line.split_once('~')?;
    let is_valid = (1..=TYPE_BYTES_MAX).contains(&message_type.len())
        && message_type.bytes().all(|byte| byte.is_ascii_lowercase());
    is_valid.then_some((message_type, body))
}

#[derive(Serialize)]
struct Success<'a> {
    msg: &'a str,
}

#[derive(Serialize)]
struct Print<'a> {
    msg: &'a str,
    lvl: u8,
}

/// Appends a job with one miner's work.
pub(crate) fn write_job(out: &mut BytesMut, algorithm: &str, work: Work, difficulty: u64) {
    out.put_slice(br#"job~{"algo":"#);
    put_json(out, &algorithm);
    out.put_slice(br#","diff":"#);
    put_json(out, &difficulty);
    out.put_slice(br#","blob":""#);
    out.put_slice(&work.to_base64());
    out.put_slice(b"\"}\n");
}

/// Appends the response to an accepted share. Miners match this exact text.
pub(crate) fn write_accepted(out: &mut BytesMut) {
    write(out, "success", &Success { msg: "ok" });
}

/// Appends the response to a rejected share.
pub(crate) fn write_rejected(out: &mut BytesMut, reason: &str) {
    write(out, "success", &Success { msg: reason });
}

/// Appends a warning for the miner's user.
pub(crate) fn write_warning(out: &mut BytesMut, message: &str) {
    let lvl = LEVEL_WARNING;
    write(out, "print", &Print { msg: message, lvl });
}

/// Appends the reason for closing the connection.
pub(crate) fn write_close_message(out: &mut BytesMut, message: &str) {
    let lvl = LEVEL_ERROR;
    write(out, "print", &Print { msg: message, lvl });
}

/// Appends a ping. One miner matches it byte for byte.
pub(crate) fn write_ping(out: &mut BytesMut) {
    out.put_slice(b"ping~{}\n");
}

/// Appends the response to a miner's ping.
pub(crate) fn write_pong(out: &mut BytesMut) {
    out.put_slice(b"pong~{}\n");
}

fn write(out: &mut BytesMut, message_type: &str, body: &impl Serialize) {
    out.put_slice(message_type.as_bytes());
    out.put_u8(b'~');
    put_json(out, body);
    out.put_u8(b'\n');
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(write: impl FnOnce(&mut BytesMut)) -> String {
        let mut out = BytesMut::new();
        write(&mut out);
        String::from_utf8(out.to_vec()).unwrap()
    }

    #[test]
    fn lines_are_parsed_or_rejected_with_a_message() {
        let shake = r#"shake~{"addr":"xel:a","work":"w","agent":"m","algos":["xel/2"],"new":1}"#;
        let Ok(Message::Handshake(read)) = parse(shake) else {
            panic!("{:?}", parse(shake));
        };
        assert_eq!((&*read.addr, read.worker.as_deref(), &*read.agent), ("xel:a", Some("w"), "m"));
        assert_eq!((read.algos.len(), read.password), (1, None));
        let bare = parse(r#"shake~ {"addr":"xel:a"}"#);
        assert!(matches!(bare, Ok(Message::Handshake(shake)) if shake.algos.is_empty()));
        for (line, expected) in [
            ("ping~{}", Ok(Message::Ping)),
            ("ping~", Ok(Message::Ping)),
            ("pong~{}", Ok(Message::Ignored)),
            ("redirect~{\"to\":\"a:1\"}", Ok(Message::Ignored)),
            ("shake~[\"xel:a\"]", Err("the message requires a JSON object")),
            ("shake~{\"addr\":7}", Err("the handshake requires an object with `addr`")),
            ("submit~{}", Err("a share requires an object with `data`")),
            ("submit", Err("the line is not a Xatum message")),
            ("Shake~{}", Err("the line is not a Xatum message")),
            ("~{}", Err("the line is not a Xatum message")),
            ("", Err("the line is not a Xatum message")),
            ("{\"id\":1}", Err("a share requires an object with `data`")),
        ] {
            assert_eq!(parse(line), expected, "{line}");
        }
    }

    #[test]
    fn invalid_claimed_hash_is_ignored() {
        let submission = |hash: &str| {
            let line = format!(r#"submit~{{"data":"","hash":{hash}}}"#);
            match parse(&line) {
                Ok(Message::Submit(submission)) => submission,
                other => panic!("{other:?}"),
            }
        };
        let hash = format!("\"{}\"", "0a".repeat(32));
        assert_eq!(submission(&hash).claimed_hash(), Some([10; 32]));
        for hash in ["null", "7", "\"0a\"", "\"zz\"", "{}"] {
            assert_eq!(submission(hash).claimed_hash(), None, "{hash}");
        }
    }

    #[test]
    fn responses_have_fixed_field_order() {
        let work = Work::from_hex(&"00".repeat(112)).unwrap();
        let job = written(|out| write_job(out, "xel/2", work, 7));
        let blob = "A".repeat(150) + "==";
        let expected = format!("job~{{\"algo\":\"xel/2\",\"diff\":7,\"blob\":\"{blob}\"}}\n");
        assert_eq!(job, expected);
        assert_eq!(written(write_accepted), "success~{\"msg\":\"ok\"}\n");
        assert_eq!(
            written(|out| write_rejected(out, "a \"b\"")),
            "success~{\"msg\":\"a \\\"b\\\"\"}\n"
        );
        assert_eq!(
            written(|out| write_close_message(out, "no\n")),
            "print~{\"msg\":\"no\\n\",\"lvl\":3}\n"
        );
        assert_eq!(written(|out| write_warning(out, "hm")), "print~{\"msg\":\"hm\",\"lvl\":2}\n");
    }
}
