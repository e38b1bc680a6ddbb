//! Entry point of the `raftpool` binary. The implementation is in `node/cli`.

#![deny(unsafe_code)]

#[cfg(target_env = "gnu")]
mod allocator;
#[cfg(all(target_arch = "x86_64", target_feature = "sse4.2"))]
mod cpu;
mod exit;

use raftpool_server::node::TestHooks;

fn main() {
    #[cfg(target_env = "gnu")]
    allocator::configure();
    exit::after(|| raftpool_cli::command::main(raftpool_bin::embedded(), TestHooks::none))
}
