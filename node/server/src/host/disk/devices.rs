//! Finds the disks behind a file system, because two partitions or logical volumes can share one.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{major, minor};

/// Returns whether both paths exist, and have no disk in common as far as the kernel tells. Blocks.
pub(crate) fn are_on_separate_disks(first: &Path, second: &Path) -> bool {
    let disks_of = |path: &Path| {
        let device = path.metadata().ok()?.dev();
        Some(disks(format!("/sys/dev/block/{}:{}", major(device), minor(device)).as_ref()))
    };
    disks_of(first).zip(disks_of(second)).is_some_and(|(first, second)| first.is_disjoint(&second))
}

/// Returns the disks of a device in sysfs. One that is not listed, such as a network mount, counts as
/// a disk of its own.
fn disks(device: &Path) -> BTreeSet<PathBuf> {
    let mut device = device.canonicalize().unwrap_or_else(|_| device.to_owned());
    if device.join("partition").exists() {
        device.pop();
    }
    let parts = fs::read_dir(device.join("slaves")).into_iter().flatten().flatten();
    let found = BTreeSet::from_iter(parts.flat_map(|part| disks(&part.path())));
    if found.is_empty() { BTreeSet::from([device]) } else { found }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn partitions_and_logical_volumes_lead_to_their_disks() {
        let root = tempfile::tempdir().unwrap();
        let at = |name: &str| root.path().canonicalize().unwrap().join(name);
        for directory in ["sda/slaves", "sda/sda1", "sda/sda2", "sdb/slaves", "dm-0/slaves"] {
            fs::create_dir_all(at(directory)).unwrap();
        }
        for partition in ["sda/sda1", "sda/sda2"] {
            fs::write(at(partition).join("partition"), "1").unwrap();
        }
        for (link, target) in
            [("8:1", "sda/sda1"), ("dm-0/slaves/sda2", "sda/sda2"), ("dm-0/slaves/sdb", "sdb")]
        {
            symlink(at(target), at(link)).unwrap();
        }
        assert_eq!(disks(&at("8:1")), [at("sda")].into());
        assert_eq!(disks(&at("dm-0")), [at("sda"), at("sdb")].into());
        assert_eq!(disks(&at("0:52")), [at("0:52")].into());
    }

    #[test]
    fn only_another_file_system_can_be_separate() {
        let root = tempfile::tempdir().unwrap();
        assert!(are_on_separate_disks(root.path(), Path::new("/proc")));
        assert!(!are_on_separate_disks(root.path(), root.path()));
        assert!(!are_on_separate_disks(root.path(), &root.path().join("missing")));
    }
}
