//! Connection details for miners, and pool metadata for the site.

use serde::Serialize;
use utoipa::ToSchema;

use super::miner_addresses::remove_repeated_endpoints;
use super::node_info::PoolMetadata;
use super::types::{ClusterStatus, Endpoint};

/// Response of `/api/v1/connect`.
#[derive(Debug, Serialize, ToSchema)]
pub struct Connect {
    /// Name of the pool; null if not configured.
    pub pool_name: Option<String>,
    /// ID of the responding node.
    pub serving_node_id: u64,
    /// Address prefix of the network, without the colon; empty if addresses have no prefix.
    pub address_prefix: &'static str,
    /// The nodes, ordered by ID.
    pub nodes: Vec<ConnectNode>,
    /// External links.
    pub links: Links,
}

/// Connection details of one node, for miners and web clients.
#[derive(Debug, Serialize, ToSchema)]
pub struct ConnectNode {
    /// Node ID.
    pub id: u64,
    /// Name of the node; null if not configured.
    pub name: Option<String>,
    /// Region of the node; null if not configured.
    pub region: Option<String>,
    /// Base URL of the node's API for browsers; null if not configured.
    pub api_url: Option<String>,
    /// Whether the node is currently serving miners.
    pub serving: bool,
    /// The node's mining endpoints; empty if it does not respond. An address that several nodes
    /// share is listed for only one of them.
    pub endpoints: Vec<Endpoint>,
}

/// Links to external sites. Each is null if not configured.
#[derive(Debug, Serialize, ToSchema)]
pub struct Links {
    /// URL for contacting the operator.
    pub contact_url: Option<String>,
    /// The site for accounts and an address's settings; null unless the responding node is
    /// mining-only, and serves neither.
    pub main_site_url: Option<String>,
    /// URL template for a block in an explorer; replace `{hash}` with the block hash.
    pub explorer_block_url: Option<String>,
    /// URL template for a transaction in an explorer; replace `{hash}` with the transaction hash.
    pub explorer_transaction_url: Option<String>,
    /// URL template for an address in an explorer; replace `{address}` with the address.
    pub explorer_address_url: Option<String>,
}

impl Connect {
    /// Describes the nodes of `status` to the public.
    pub fn new(about: &PoolMetadata, mut status: ClusterStatus) -> Self {
        remove_repeated_endpoints(&mut status);
        let node = |node: super::types::ClusterNode| {
            let serving = node.admits_miners();
            let public = node.public.unwrap_or_default();
            ConnectNode {
                id: node.id,
                name: public.name,
                region: public.region,
                api_url: public.api_url,
                serving,
                endpoints: public.endpoints,
            }
        };
        Self {
            pool_name: about.pool_name.clone(),
            serving_node_id: status.node_id,
            address_prefix: about.address_prefix,
            nodes: status.nodes.into_iter().map(node).collect(),
            links: Links {
                contact_url: about.contact_url.clone(),
                main_site_url: None,
                explorer_block_url: about.explorer_block_url.clone(),
                explorer_transaction_url: about.explorer_transaction_url.clone(),
                explorer_address_url: about.explorer_address_url.clone(),
            },
        }
    }
}
