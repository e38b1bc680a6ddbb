//! Makes glibc's allocator return large buffers to the system when they are freed.
//!
//! By default, freeing a buffer of up to 32 MiB makes it keep later ones of that size, in each of its
//! arenas (mallopt(3)). A node would then keep the compression windows of closed peer connections.
//! A fixed threshold also leaves the limit on free memory at the end of an arena at 128 KiB. There are
//! up to eight arenas for each core, and short-lived threads would fill them all to a higher limit.

use std::ffi::c_int;

/// Allocations of this size get a mapping of their own. A hash's scratchpad and a batch of shares are
/// smaller.
const MAPPED_BYTES_MIN: c_int = 1 << 20;

/// Must be called before the process starts a thread. A failure only costs memory.
#[expect(unsafe_code)]
pub(crate) fn configure() {
    // SAFETY: `mallopt` takes no pointer, and no other thread allocates yet.
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, MAPPED_BYTES_MIN);
    }
}
