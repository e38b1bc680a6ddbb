//! Generates the node-to-node service from `peer.proto`.
//!
//! It is generated here rather than in the crate that holds the `.proto` files, because the
//! generated code needs tokio, on which the ledger must not depend.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    const PROTO: &str = "../../proto/proto";
    let files = protox::compile(["peer.proto"], [PROTO])?;
    tonic_prost_build::configure().bytes(".").compile_fds(files)?;
    println!("cargo:rerun-if-changed={PROTO}/peer.proto");
    Ok(())
}
