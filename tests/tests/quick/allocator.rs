//! The binary's settings for the allocator, applied to this process.

#[path = "../../../node/bin/src/allocator.rs"]
mod settings;

use std::hint::black_box;
use std::sync::Barrier;
use std::thread;

use anyhow::Result;
use raftpool_tests::processes::anonymous_kib;

/// As for the compression window of a peer connection.
const BUFFER_BYTES: usize = 4 << 20;

#[test]
fn large_buffers_return_to_the_system_between_allocations_that_remain() -> Result<()> {
    settings::configure();
    let before_kib = anonymous_kib(std::process::id())?;
    let mut remaining = Vec::new();
    for _ in 0..3 {
        let mut buffers = Vec::new();
        for _ in 0..8 {
            buffers.push(black_box(vec![1_u8; BUFFER_BYTES]));
            remaining.push(black_box(vec![1_u8; 32 << 10]));
        }
    }
    let growth_kib = anonymous_kib(std::process::id())?.saturating_sub(before_kib);
    assert!(growth_kib << 10 < BUFFER_BYTES as u64, "{growth_kib} KiB were kept");
    Ok(())
}

#[test]
fn smaller_buffers_return_to_the_system_from_every_thread() -> Result<()> {
    const THREADS: usize = 8;
    const TABLE_BUFFER_BYTES: usize = 768 << 10;

    settings::configure();
    let before_kib = anonymous_kib(std::process::id())?;
    // Threads that exist at the same time get different arenas.
    let allocated = Barrier::new(THREADS);
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                let _buffer = black_box(vec![1_u8; TABLE_BUFFER_BYTES]);
                allocated.wait();
            });
        }
    });
    let growth_kib = anonymous_kib(std::process::id())?.saturating_sub(before_kib);
    let allocated_kib = (THREADS * TABLE_BUFFER_BYTES) as u64 >> 10;
    assert!(growth_kib < allocated_kib / 2, "{growth_kib} of {allocated_kib} KiB were kept");
    Ok(())
}
