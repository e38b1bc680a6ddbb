//! This process's resource usage, which lets a report show whether the pool or the generator was
//! the bottleneck.

use std::time::Duration;

/// A snapshot of the process's resource usage. Values that the OS does not report are 0.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ResourceUsage {
    /// CPU time of all threads.
    pub(super) cpu: Duration,
    /// Time that threads spent runnable but waiting for a core.
    pub(super) waited: Duration,
    pub(super) resident_bytes: u64,
}

/// Assumed page size. Memory is underreported on machines with larger pages.
const PAGE_BYTES: u64 = 4_096;

impl ResourceUsage {
    /// Reads the current usage from `/proc`.
    pub(super) fn now() -> Self {
        let mut usage = Self::default();
        let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
        usage.resident_bytes = PAGE_BYTES.saturating_mul(number(&statm, 1));
        let threads = std::fs::read_dir("/proc/self/task").into_iter().flatten();
        for thread in threads.flatten() {
            let path = thread.path().join("schedstat");
            let times = std::fs::read_to_string(path).unwrap_or_default();
            usage.cpu += Duration::from_nanos(number(&times, 0));
            usage.waited += Duration::from_nanos(number(&times, 1));
        }
        usage
    }
}

fn number(text: &str, index: usize) -> u64 {
    let field = text.split_whitespace().nth(index);
    field.and_then(|field| field.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn work_increases_cpu_time_and_memory() {
        // Another test of this process that ends meanwhile takes its thread's time and memory away.
        let has_increased = (0..50).any(|_| {
            let before = ResourceUsage::now();
            let _kept = std::hint::black_box(vec![1_u8; 64 << 20]);
            let after = ResourceUsage::now();
            after.cpu > before.cpu && after.resident_bytes >= before.resident_bytes + (32 << 20)
        });
        assert!(has_increased, "{:?}", ResourceUsage::now());
    }
}
