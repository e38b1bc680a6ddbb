//! Generated types for everything that is stored or crosses a process boundary.
//!
//! | File in `proto/proto` | Contents |
//! |---|---|
//! | `command.proto` | The commands that change the ledger |
//! | `ledger.proto` | The ledger's records |
//! | `node.proto` | Requests between nodes, which consensus carries as opaque bytes |
//! | `peer.proto` | The peer service; its code is generated in `cluster/raft`, because it needs tokio |
//! | The other files | The commands and records of one subject each |
//!
//! # Invariants
//!
//! - The crate contains no logic and no I/O; the ledger gives commands and records their meaning.
//! - Tags are never reused.
//! - Every amount, time and difficulty states its unit where it is defined.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub use raftpool::command::v1 as command;
pub use raftpool::ledger::v1 as ledger;
pub use raftpool::node::v1 as node;

/// The protobuf packages, nested as the generated code expects.
mod raftpool {
    pub mod command {
        /// The replicated commands; see `proto/command.proto` for each field.
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/raftpool.command.v1.rs"));
        }
    }
    pub mod ledger {
        /// The ledger's records; see `proto/ledger.proto` for each field.
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/raftpool.ledger.v1.rs"));
        }
    }
    pub mod node {
        /// Node-to-node requests outside of consensus; see `proto/node.proto` for each field.
        pub mod v1 {
            include!(concat!(env!("OUT_DIR"), "/raftpool.node.v1.rs"));
        }
    }
}
