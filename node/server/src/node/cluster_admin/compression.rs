//! Compresses the status reports, which are mostly field names and which every node sends to every
//! other one.
//!
//! No other response is compressed, because its size could reveal something about a key.

use std::io::{Read, Write};

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use prost::Message;

/// Maximum size of a decompressed response, which may come from an untrusted node.
const RESPONSE_BYTES_MAX: u64 = 4 << 20;

/// Further fields of a `NodeRequest` and a `NodeResponse`, whose tags those must not use. A release
/// that does not know them ignores the first, and so never sends the second.
#[derive(Message)]
struct Extension {
    #[prost(bool, tag = "1000")]
    accepts_compression: bool,
    /// The whole response, in place of all other fields.
    #[prost(bytes = "vec", tag = "1001")]
    compressed: Vec<u8>,
}

/// Marks an encoded request as accepting a compressed response.
pub(super) fn offer(mut request: Vec<u8>) -> Vec<u8> {
    request.extend(Extension { accepts_compression: true, compressed: Vec::new() }.encode_to_vec());
    request
}

/// Compresses an encoded response if its request accepts that.
pub(super) fn compress(request: &[u8], response: Vec<u8>) -> Vec<u8> {
    if !Extension::decode(request).is_ok_and(|it| it.accepts_compression) {
        return response;
    }
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::default());
    match encoder.write_all(&response).and_then(|()| encoder.finish()) {
        Ok(compressed) => Extension { accepts_compression: false, compressed }.encode_to_vec(),
        Err(_) => response,
    }
}

/// Returns the encoded response, whether or not it was compressed, or `None` if it is invalid.
pub(super) fn decompress(response: &[u8]) -> Option<Vec<u8>> {
    let compressed = Extension::decode(response).ok()?.compressed;
    if compressed.is_empty() {
        return Some(response.to_vec());
    }
    let mut decoder = DeflateDecoder::new(compressed.as_slice()).take(RESPONSE_BYTES_MAX);
    let mut plain = Vec::new();
    decoder.read_to_end(&mut plain).ok()?;
    (decoder.limit() > 0).then_some(plain)
}

#[cfg(test)]
mod tests {
    use raftpool_proto::node::node_request::Request;
    use raftpool_proto::node::node_response::Response;
    use raftpool_proto::node::{NodeReport, NodeRequest, ReportRequest};

    use super::super::encode;
    use super::*;

    #[test]
    fn report_is_compressed_only_between_nodes_that_both_support_it() {
        let request = NodeRequest { request: Some(Request::Report(ReportRequest {})) };
        let (plain, offering) = (request.encode_to_vec(), offer(request.encode_to_vec()));
        let vitals_json = r#"{"backup_at_ms":null},"#.repeat(100);
        let response = encode(Response::Report(NodeReport { vitals_json, ..Default::default() }));

        assert_eq!(NodeRequest::decode(offering.as_slice()).unwrap(), request);
        assert_eq!(compress(&plain, response.clone()), response);
        assert_eq!(decompress(&response).unwrap(), response);
        let compressed = compress(&offering, response.clone());
        assert!(compressed.len() < response.len() / 4);
        assert_eq!(decompress(&compressed).unwrap(), response);
    }

    #[test]
    fn oversized_response_is_rejected() {
        assert!(decompress(&compress(&offer(Vec::new()), vec![0; 5 << 20])).is_none());
    }
}
