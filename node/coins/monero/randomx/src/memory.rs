//! Reads this process's used and available memory from `/proc` and its cgroups.

use std::path::{Path, PathBuf};

use crate::engine::Pages;

pub(crate) const MIB: u64 = 1 << 20;
pub(crate) const CACHE_BYTES: u64 = 256 * MIB;
pub(crate) const DATASET_BYTES: u64 = 2080 * MIB;

/// Memory that can be allocated without swapping or exceeding a cgroup limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Memory {
    /// `None` if `/proc/meminfo` is hidden, as it is by systemd's `ProcSubset=pid`.
    pub(crate) available_bytes: Option<u64>,
    /// Free reserved huge pages, which `available_bytes` does not include.
    pub(crate) huge_bytes: u64,
}

/// The files that describe a limit in one cgroup version.
struct Limit {
    /// The version 1 controller, or empty for version 2.
    controller: &'static str,
    maximum: &'static str,
    usage: &'static str,
    /// The entries of `memory.stat` that count as usage but can be reclaimed.
    page_cache: &'static [&'static str],
}

const MEMORY_LIMITS: [Limit; 3] = [
    Limit {
        controller: "",
        maximum: "memory.max",
        usage: "memory.current",
        page_cache: &["active_file", "inactive_file"],
    },
    Limit {
        controller: "",
        maximum: "memory.high",
        usage: "memory.current",
        page_cache: &["active_file", "inactive_file"],
    },
    Limit {
        controller: "memory",
        maximum: "memory.limit_in_bytes",
        usage: "memory.usage_in_bytes",
        page_cache: &["total_active_file", "total_inactive_file"],
    },
];

/// Exceeding these causes SIGBUS rather than a failed allocation. Kubernetes sets them to zero
/// for a pod that requests no huge pages.
const HUGE_PAGE_LIMITS: [Limit; 2] = [
    Limit {
        controller: "",
        maximum: "hugetlb.2MB.max",
        usage: "hugetlb.2MB.current",
        page_cache: &[],
    },
    Limit {
        controller: "hugetlb",
        maximum: "hugetlb.2MB.limit_in_bytes",
        usage: "hugetlb.2MB.usage_in_bytes",
        page_cache: &[],
    },
];

impl Memory {
    pub(crate) fn read() -> Self {
        Self::read_under(Path::new("/"))
    }

    /// Returns the page type for a cache, which may use only the huge pages left over after whole
    /// datasets.
    pub(crate) fn pages_for_cache(&self) -> Pages {
        if self.huge_bytes % DATASET_BYTES >= CACHE_BYTES { Pages::Huge } else { Pages::Normal }
    }

    fn read_under(root: &Path) -> Self {
        let host = text(&root.join("proc/meminfo"));
        let cgroups = text(&root.join("proc/self/cgroup"));
        let within = |limits: &[Limit], host_bytes: u64| {
            let remaining = limits.iter().flat_map(|limit| {
                let directories = limit.directories(root, &cgroups).into_iter();
                directories.filter_map(|directory| limit.remaining_bytes(&directory))
            });
            remaining.fold(host_bytes, u64::min)
        };
        let host_field = |name| field(&host, name).unwrap_or(0);
        let huge_pages = match host_field("Hugepagesize:") {
            2048 => host_field("HugePages_Free:").saturating_sub(host_field("HugePages_Rsvd:")),
            _ => 0,
        };
        Self {
            available_bytes: field(&host, "MemAvailable:")
                .map(|kib| within(&MEMORY_LIMITS, kib * 1024)),
            huge_bytes: within(&HUGE_PAGE_LIMITS, huge_pages * 2 * MIB),
        }
    }
}

impl Limit {
    /// Returns the directories of the process's cgroup and its ancestors. In a container, only the
    /// topmost may be visible.
    fn directories(&self, root: &Path, cgroups: &str) -> Vec<PathBuf> {
        let path = cgroups.lines().find_map(|line| {
            let (controllers, path) = line.split_once(':')?.1.split_once(':')?;
            let is_match = controllers.split(',').any(|name| name == self.controller);
            is_match.then(|| Path::new(path.trim_start_matches('/')))
        });
        let mount = root.join("sys/fs/cgroup").join(self.controller);
        let ancestors = path.into_iter().flat_map(Path::ancestors);
        ancestors.map(|ancestor| mount.join(ancestor)).collect()
    }

    /// Returns the memory remaining under this limit, or `None` if the cgroup does not set it.
    fn remaining_bytes(&self, directory: &Path) -> Option<u64> {
        let number = |name: &str| text(&directory.join(name)).trim().parse::<u64>().ok();
        let (maximum, usage) = (number(self.maximum)?, number(self.usage)?);
        let statistics = text(&directory.join("memory.stat"));
        let page_cache = self.page_cache.iter();
        let page_cache: u64 = page_cache.filter_map(|name| field(&statistics, name)).sum();
        Some(maximum.saturating_sub(usage.saturating_sub(page_cache)))
    }
}

/// Returns the resident memory of this process, including huge pages.
pub(crate) fn resident_bytes() -> u64 {
    let status = text(Path::new("/proc/self/status"));
    let kib = |name| field(&status, name).unwrap_or(0);
    (kib("VmRSS:") + kib("HugetlbPages:")) * 1024
}

fn text(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

/// Parses the number that follows `name` at the start of a line.
fn field(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| {
        let mut tokens = line.split_whitespace();
        tokens.next().filter(|token| *token == name)?;
        tokens.next()?.parse().ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: (&str, &str) = (
        "proc/meminfo",
        "MemTotal: 16384 kB\nMemAvailable:   8192 kB\nHugePages_Free: 5\nHugePages_Rsvd: 1\n\
         Hugepagesize: 2048 kB\n",
    );

    fn read(files: &[(&str, &str)]) -> (Option<u64>, u64) {
        let root = tempfile::tempdir().unwrap();
        for (name, content) in files {
            let path = root.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        let memory = Memory::read_under(root.path());
        (memory.available_bytes, memory.huge_bytes)
    }

    #[test]
    fn host_memory_is_used_without_cgroups() {
        assert_eq!(read(&[HOST]), (Some(8 * MIB), 8 * MIB));
        assert_eq!(read(&[]), (None, 0));
    }

    #[test]
    fn tightest_cgroup_limit_applies_and_page_cache_is_available() {
        let files = [
            HOST,
            ("proc/self/cgroup", "0::/pod/node\n"),
            ("sys/fs/cgroup/pod/node/memory.max", "max\n"),
            ("sys/fs/cgroup/pod/node/memory.high", "9000\n"),
            ("sys/fs/cgroup/pod/node/memory.current", "100\n"),
            ("sys/fs/cgroup/pod/memory.max", "5000\n"),
            ("sys/fs/cgroup/pod/memory.current", "4000\n"),
            ("sys/fs/cgroup/pod/memory.stat", "anon 3700\ninactive_file 200\nactive_file 100\n"),
            ("sys/fs/cgroup/pod/hugetlb.2MB.max", "0\n"),
            ("sys/fs/cgroup/pod/hugetlb.2MB.current", "0\n"),
        ];
        assert_eq!(read(&files), (Some(1300), 0));
    }

    #[test]
    fn cgroup_v1_limit_is_read_from_mount_point() {
        let files = [
            HOST,
            ("proc/self/cgroup", "5:cpu:/\n4:memory:/docker/1f\n0::/\n"),
            ("sys/fs/cgroup/memory/memory.limit_in_bytes", "5000\n"),
            ("sys/fs/cgroup/memory/memory.usage_in_bytes", "1000\n"),
        ];
        assert_eq!(read(&files), (Some(4000), 8 * MIB));
    }

    #[test]
    fn a_cache_leaves_huge_pages_to_the_dataset() {
        let pages = |huge_bytes| {
            let available_bytes = None;
            Memory { available_bytes, huge_bytes }.pages_for_cache()
        };
        assert_eq!(pages(0), Pages::Normal);
        assert_eq!(pages(CACHE_BYTES), Pages::Huge);
        assert_eq!(pages(DATASET_BYTES), Pages::Normal);
        assert_eq!(pages(DATASET_BYTES + CACHE_BYTES), Pages::Huge);
    }
}
