//! The messages between the node and the hasher: length-prefixed Protocol Buffers on a Unix socket.
//!
//! The node sends [`Start`] first, then [`SeedList`] and [`HashRequest`] in any order. The hasher
//! responds to each hash request, and sends a [`Report`] after every change and at least once per
//! [`REPORT_INTERVAL`]. It exits when the connection closes.

use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use prost::{Message, Oneof};

use crate::seeds::Seeds;
use crate::{Algorithm, BLOB_BYTES_MAX, Mode, Seed};

/// Increment this for incompatible changes. After a package upgrade, systemd can start a newer
/// hasher for a node that is still running.
pub(crate) const VERSION: u32 = 1;

/// Time between status reports. A hasher whose report is late by the hash timeout is restarted.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_secs(1);

const MESSAGE_BYTES_MAX: usize = BLOB_BYTES_MAX + 512;

/// A message from the node.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Request {
    #[prost(oneof = "RequestKind", tags = "1, 2, 3")]
    pub(crate) kind: Option<RequestKind>,
}

#[derive(Clone, PartialEq, Oneof)]
pub(crate) enum RequestKind {
    #[prost(message, tag = "1")]
    Start(Start),
    #[prost(message, tag = "2")]
    Seeds(SeedList),
    #[prost(message, tag = "3")]
    Hash(HashRequest),
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Start {
    #[prost(uint32, tag = "1")]
    pub(crate) version: u32,
    #[prost(uint32, tag = "2")]
    pub(crate) threads: u32,
    #[prost(uint32, tag = "3")]
    pub(crate) mode: u32,
}

/// All seeds that the hasher should keep; an empty field means none. No other message creates a
/// seed.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct SeedList {
    #[prost(bytes = "vec", tag = "1")]
    current: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    next: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    previous: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct HashRequest {
    #[prost(uint64, tag = "1")]
    pub(crate) id: u64,
    #[prost(uint32, tag = "2")]
    pub(crate) algorithm: u32,
    #[prost(bytes = "vec", tag = "3")]
    pub(crate) seed: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    pub(crate) blob: Vec<u8>,
}

/// A message from the hasher.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Response {
    #[prost(oneof = "ResponseKind", tags = "1, 2, 3")]
    pub(crate) kind: Option<ResponseKind>,
}

#[derive(Clone, PartialEq, Oneof)]
pub(crate) enum ResponseKind {
    #[prost(message, tag = "1")]
    Report(Report),
    #[prost(message, tag = "2")]
    Hash(HashResponse),
    /// The reason the hasher is about to exit.
    #[prost(string, tag = "3")]
    Failure(String),
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Report {
    #[prost(uint32, tag = "1")]
    pub(crate) process_id: u32,
    #[prost(bool, tag = "2")]
    pub(crate) is_self_tested: bool,
    #[prost(bool, tag = "3")]
    pub(crate) is_jit: bool,
    #[prost(bytes = "vec", repeated, tag = "4")]
    pub(crate) ready_seeds: Vec<Vec<u8>>,
    /// Whether the current seed has a dataset.
    #[prost(bool, tag = "5")]
    pub(crate) is_fast: bool,
    #[prost(bool, tag = "6")]
    pub(crate) is_building_dataset: bool,
    /// Whether the current seed's dataset, or its cache in light mode, is in huge pages.
    #[prost(bool, tag = "7")]
    pub(crate) has_huge_pages: bool,
    #[prost(uint64, tag = "8")]
    pub(crate) resident_bytes: u64,
    /// The error from the most recent dataset build, if it failed.
    #[prost(string, optional, tag = "9")]
    pub(crate) dataset_error: Option<String>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct HashResponse {
    #[prost(uint64, tag = "1")]
    pub(crate) id: u64,
    /// Empty if the seed is not ready.
    #[prost(bytes = "vec", tag = "2")]
    pub(crate) hash: Vec<u8>,
}

impl RequestKind {
    pub(crate) fn send(self, socket: &UnixStream) -> io::Result<()> {
        send(socket, &Request { kind: Some(self) })
    }

    pub(crate) fn receive(reader: &mut impl Read) -> io::Result<Self> {
        let kind = receive::<Request>(reader)?.kind;
        kind.ok_or_else(|| invalid("unknown request"))
    }
}

impl ResponseKind {
    pub(crate) fn send(self, socket: &UnixStream) -> io::Result<()> {
        send(socket, &Response { kind: Some(self) })
    }

    pub(crate) fn receive(reader: &mut impl Read) -> io::Result<Self> {
        let kind = receive::<Response>(reader)?.kind;
        kind.ok_or_else(|| invalid("unknown response"))
    }
}

impl SeedList {
    pub(crate) fn new(seeds: &Seeds) -> Self {
        let bytes = |seed: Option<Seed>| seed.map(Vec::from).unwrap_or_default();
        Self {
            current: bytes(seeds.current),
            next: bytes(seeds.next),
            previous: bytes(seeds.previous),
        }
    }

    pub(crate) fn seeds(&self) -> Seeds {
        let seed = |bytes: &[u8]| Seed::try_from(bytes).ok();
        Seeds {
            current: seed(&self.current),
            next: seed(&self.next),
            previous: seed(&self.previous),
        }
    }
}

impl Algorithm {
    pub(crate) fn code(self) -> u32 {
        match self {
            Self::RandomXV1 => 1,
        }
    }

    pub(crate) fn from_code(code: u32) -> io::Result<Self> {
        match code {
            1 => Ok(Self::RandomXV1),
            _ => Err(invalid("unknown algorithm")),
        }
    }
}

impl Mode {
    pub(crate) fn code(self) -> u32 {
        match self {
            Self::Auto => 0,
            Self::Light => 1,
            Self::Fast => 2,
        }
    }

    pub(crate) fn from_code(code: u32) -> io::Result<Self> {
        match code {
            0 => Ok(Self::Auto),
            1 => Ok(Self::Light),
            2 => Ok(Self::Fast),
            _ => Err(invalid("unknown mode")),
        }
    }
}

pub(crate) fn invalid(message: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, message)
}

/// Sends one frame in a single write.
///
/// Linux does not split a write of this size to a Unix socket, so threads send without a lock. A
/// lock would stall all senders whenever its holder is preempted by the thread that it just woke.
fn send(mut socket: &UnixStream, message: &impl Message) -> io::Result<()> {
    let length = message.encoded_len();
    if length > MESSAGE_BYTES_MAX {
        return Err(invalid("message too long"));
    }
    let mut frame = Vec::with_capacity(2 + length);
    frame.extend_from_slice(&(length as u16).to_le_bytes());
    message.encode(&mut frame)?;
    socket.write_all(&frame)
}

fn receive<M: Message + Default>(reader: &mut impl Read) -> io::Result<M> {
    let mut length = [0; 2];
    reader.read_exact(&mut length)?;
    let mut buffer = [0; MESSAGE_BYTES_MAX];
    let body = buffer.get_mut(..usize::from(u16::from_le_bytes(length)));
    let body = body.ok_or_else(|| invalid("message too long"))?;
    reader.read_exact(body)?;
    Ok(M::decode(&*body)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_requests_of_concurrent_senders_arrive_intact() {
        let (sender, mut receiver) = UnixStream::pair().unwrap();
        let request = |number: u8| {
            RequestKind::Hash(HashRequest {
                id: u64::MAX,
                algorithm: 1,
                seed: vec![number; 32],
                blob: vec![number; BLOB_BYTES_MAX],
            })
        };
        let mut received = Vec::new();
        std::thread::scope(|scope| {
            for number in 0..4 {
                let sender = &sender;
                scope.spawn(move || (0..500).for_each(|_| request(number).send(sender).unwrap()));
            }
            received.extend((0..2000).map(|_| RequestKind::receive(&mut receiver).unwrap()));
        });
        for number in 0..4 {
            let expected = request(number);
            let intact = received.iter().filter(|request| **request == expected);
            assert_eq!(intact.count(), 500);
        }
    }

    #[test]
    fn malformed_frames_are_errors() {
        let frames: [(&[u8], ErrorKind); 4] = [
            (&[0xff, 0xff], ErrorKind::InvalidData),
            (&[0, 0], ErrorKind::InvalidData),
            (&[1, 0, 0xff], ErrorKind::InvalidData),
            (&[5, 0, 1], ErrorKind::UnexpectedEof),
        ];
        for (mut frame, kind) in frames {
            assert_eq!(ResponseKind::receive(&mut frame).unwrap_err().kind(), kind);
        }
    }
}
