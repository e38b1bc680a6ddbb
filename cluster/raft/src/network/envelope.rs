//! Request metadata that identifies the caller and the target of every call.

use tonic::metadata::{AsciiMetadataValue, MetadataMap};
use tonic::{Request, Status};

use crate::Identity;
use crate::trust::certificates::PeerCertificate;

/// Version of the peer protocol. Nodes with different versions reject each other's requests.
pub(crate) const PROTOCOL_VERSION: u32 = 1;

const PROTOCOL: &str = "raftpool-protocol";
const CLUSTER: &str = "raftpool-cluster";
const FROM: &str = "raftpool-from";
const TO: &str = "raftpool-to";
const INSTANCE: &str = "raftpool-instance";

/// The target ID for a call to an address whose node ID is unknown.
pub(crate) const ANY_NODE: u64 = 0;

/// An authenticated caller, whose envelope matches its certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Caller {
    pub(crate) node_id: u64,
    /// Whether the request names a specific target node.
    pub(crate) has_target: bool,
    /// Start of the lineage of the caller's certificate.
    pub(crate) certificate_from_ms: u64,
    /// The caller's process instance, or 0 if it sent none.
    pub(crate) instance: u64,
}

/// Adds the metadata for a request from `from` to node `to` in the same cluster.
pub(crate) fn set_route<T>(request: &mut Request<T>, from: Identity, to: u64) {
    let metadata = request.metadata_mut();
    metadata.insert(PROTOCOL, PROTOCOL_VERSION.into());
    // Hexadecimal digits are always a valid metadata value.
    if let Ok(cluster) = AsciiMetadataValue::try_from(hex::encode(from.cluster_id)) {
        metadata.insert(CLUSTER, cluster);
    }
    metadata.insert(FROM, from.node_id.into());
    metadata.insert(TO, to.into());
}

/// Adds the caller's process instance to the metadata.
pub(crate) fn set_instance<T>(request: &mut Request<T>, instance: u64) {
    request.metadata_mut().insert(INSTANCE, instance.into());
}

/// Validates a request's metadata against the caller's certificate and this node's identity.
pub(crate) fn check(
    metadata: &MetadataMap,
    certificate: PeerCertificate,
    own: Identity,
) -> Result<Caller, Status> {
    let name = certificate.name;
    let reject = |reason: String| Err(Status::failed_precondition(reason));
    let text = |key| {
        let value = metadata.get(key).and_then(|value| value.to_str().ok());
        value.ok_or_else(|| Status::failed_precondition(format!("the request is missing `{key}`")))
    };
    let number = |key| {
        let value = text(key)?.parse::<u64>();
        value.map_err(|_| Status::failed_precondition(format!("`{key}` is not a number")))
    };
    // Check the version first, because another version may encode the other fields differently.
    let protocol = number(PROTOCOL)?;
    if protocol != u64::from(PROTOCOL_VERSION) {
        return reject(format!(
            "node {} uses protocol version {protocol}, but node {} uses version \
             {PROTOCOL_VERSION}: run compatible versions",
            name.node_id, own.node_id
        ));
    }
    let cluster = text(CLUSTER)?;
    let expected = hex::encode(own.cluster_id);
    if cluster != expected {
        return reject(format!(
            "the request is for cluster {cluster}, but node {} belongs to cluster {expected}",
            own.node_id
        ));
    }
    if name.cluster_id != own.cluster_id {
        return reject(format!(
            "the caller's certificate is for cluster {}, but node {} belongs to cluster {expected}",
            hex::encode(name.cluster_id),
            own.node_id
        ));
    }
    let (from, to) = (number(FROM)?, number(TO)?);
    if from != name.node_id {
        return reject(format!(
            "the caller claims to be node {from}, but its certificate is for node {}",
            name.node_id
        ));
    }
    if to != own.node_id && to != ANY_NODE {
        return reject(format!(
            "the request is for node {to}, but this is node {}: check the address of node {to}",
            own.node_id
        ));
    }
    let instance = metadata.get(INSTANCE).and_then(|value| value.to_str().ok());
    Ok(Caller {
        node_id: from,
        has_target: to != ANY_NODE,
        certificate_from_ms: certificate.from_ms,
        instance: instance.and_then(|value| value.parse().ok()).unwrap_or_default(),
    })
}
