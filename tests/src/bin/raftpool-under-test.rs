//! The `raftpool` binary used by the tests. It adds a second simulated coin, and switches that
//! inject failures, crashes and incorrect behaviour.

#![deny(unsafe_code)]

#[path = "../../../node/bin/src/exit.rs"]
mod exit;

use raftpool_server::embedded::Embedded;
use raftpool_tests::switches;

fn main() {
    switches::shift_clock();
    switches::register_simcoin();
    #[cfg(target_env = "gnu")]
    switches::heap::serve(allocated_bytes);
    let embedded = Embedded { revision: Some(switches::REVISION), ..raftpool_bin::embedded() };
    exit::after(|| raftpool_cli::command::main(embedded, switches::read))
}

/// Includes the allocations of RocksDB and zstd, which Rust's global allocator does not see.
#[cfg(target_env = "gnu")]
#[expect(unsafe_code)]
fn allocated_bytes() -> u64 {
    // SAFETY: `mallinfo` takes no pointer, and locks each arena that it reads.
    let heap = unsafe { libc::mallinfo() };
    // These wrap at 4 GiB, but `mallinfo2` would require glibc 2.33.
    u64::from(heap.uordblks.cast_unsigned()) + u64::from(heap.hblkhd.cast_unsigned())
}
