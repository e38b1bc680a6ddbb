//! Names the CPU requirement of a build for x86-64-v2, where it would otherwise crash.

use std::arch::x86_64::__cpuid;

/// SSE3, SSSE3, CMPXCHG16B, SSE4.1, SSE4.2 and POPCNT, in ECX of CPUID leaf 1.
const REQUIRED: u32 = 1 | 1 << 9 | 1 << 13 | 1 << 19 | 1 << 20 | 1 << 23;

/// `main` is too late, because RocksDB's static constructors may use these instructions.
// SAFETY: the section holds pointers to C functions, and `check` needs no constructor to have run.
#[expect(unsafe_code)]
#[unsafe(link_section = ".preinit_array")]
#[used]
static CHECK: extern "C" fn() = check;

extern "C" fn check() {
    // `is_x86_feature_detected!` is always true for a feature that the build enables.
    if __cpuid(1).ecx & REQUIRED != REQUIRED {
        eprintln!(
            "raftpool: this binary requires a CPU with x86-64-v2 (SSE4.2 and POPCNT); in a virtual \
             machine, select the CPU type `host`"
        );
        std::process::exit(64);
    }
}
