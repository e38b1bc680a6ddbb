//! Compiles the `.proto` files with a compiler written in Rust, so that no `protoc` is needed.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let sources = ["proto/command.proto", "proto/ledger.proto", "proto/node.proto"];
    let files = protox::compile(sources, ["proto"])?;
    // Not the whole directory: `peer.proto` belongs to another crate, and must not rebuild the ledger.
    for file in &files.file {
        println!("cargo:rerun-if-changed=proto/{}", file.name());
    }
    prost_build::Config::new()
        .btree_map(["."])
        // Rare and large: unboxed, they would increase the size of every command.
        .boxed(".raftpool.command.v1.Command.operation")
        .boxed(".raftpool.command.v1.ChangeByOwner.token")
        .boxed(".raftpool.command.v1.ByOperator.seen_settings")
        .boxed(".raftpool.ledger.v1.BrandingChanged.before")
        .boxed(".raftpool.ledger.v1.BrandingChanged.after")
        // Absent in most pools, and every share batch reads both records.
        .boxed(".raftpool.command.v1.Settings.incentives")
        .boxed(".raftpool.command.v1.Settings.gateway")
        .boxed(".raftpool.command.v1.ChangeSettings.replaces")
        .boxed(".raftpool.ledger.v1.Miner.open_fees")
        .boxed(".raftpool.command.v1.AddCoin.settings")
        // Only one response is in memory at a time.
        .enum_attribute(
            ".raftpool.node.v1.NodeResponse.response",
            "#[allow(clippy::large_enum_variant)]",
        )
        .compile_fds(files)?;
    Ok(())
}
