//! Finds the disks behind a file system, because two partitions or logical volumes can share one.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{major, minor};

/// The types of file system whose data is on another host.
const NETWORK_TYPES: [&str; 13] = [
    "afs",
    "ceph",
    "cifs",
    "fuse.ceph-fuse",
    "fuse.gcsfuse",
    "fuse.glusterfs",
    "fuse.rclone",
    "fuse.s3fs",
    "fuse.sshfs",
    "lustre",
    "nfs",
    "nfs4",
    "smb3",
];

/// Where a file system stores its data.
#[derive(Debug, PartialEq, Eq)]
enum Backing {
    Disks(BTreeSet<PathBuf>),
    Network,
    /// Memory, or disks that the kernel does not name, as for a container's layer, ZFS or Btrfs.
    Unknown,
}

/// Returns whether both paths exist, and `copy` is on a network file system, or on a device that has
/// no disk in common with `original` as far as the kernel tells. Blocks.
pub(crate) fn are_on_separate_disks(original: &Path, copy: &Path) -> bool {
    match backings(original, copy) {
        Some([Backing::Disks(first), Backing::Disks(second)]) => first.is_disjoint(&second),
        Some([_, copy]) => copy != Backing::Unknown,
        None => false,
    }
}

/// Returns whether a file at one path may reduce the free space at the other. Blocks.
pub(super) fn may_share_space(first: &Path, second: &Path) -> bool {
    backings(first, second)
        .is_none_or(|both| both.contains(&Backing::Unknown) && !both.contains(&Backing::Network))
}

/// Returns `None` unless the paths exist on different file systems.
fn backings(first: &Path, second: &Path) -> Option<[Backing; 2]> {
    let devices = [first.metadata().ok()?.dev(), second.metadata().ok()?.dev()];
    (devices[0] != devices[1]).then(|| {
        let mounts = fs::read("/proc/self/mountinfo").unwrap_or_default();
        let mounts = String::from_utf8_lossy(&mounts);
        devices.map(|device| backing(&format!("{}:{}", major(device), minor(device)), &mounts))
    })
}

/// `number` is `MAJOR:MINOR`, the third field of a line in `mounts`. The type follows a hyphen.
fn backing(number: &str, mounts: &str) -> Backing {
    let device = Path::new("/sys/dev/block").join(number);
    if device.exists() {
        return Backing::Disks(disks(&device));
    }
    let is_network = mounts
        .lines()
        .filter(|line| line.split(' ').nth(2) == Some(number))
        .filter_map(|line| line.split_once(" - ")?.1.split(' ').next())
        .any(|kind| NETWORK_TYPES.contains(&kind));
    if is_network { Backing::Network } else { Backing::Unknown }
}

/// Returns the disks of a device in sysfs.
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
    }

    #[test]
    fn file_system_without_a_device_is_separate_only_on_the_network() {
        let mounts = "36 1 0:52 / /mnt/nas rw shared:1 - nfs4 nas:/export rw\n\
                      37 1 0:5 / /mnt/nfs rw - tmpfs nfs rw\n\
                      38 1 0:53 / /tank/backups rw - zfs tank/backups rw\n\
                      39 1 0:54 / /mnt/box rw - fuse.sshfs box:/ rw\n\
                      40 1 0:55 / /mnt/layer rw - fuse.fuse-overlayfs fuse-overlayfs rw\n";
        for number in ["0:52", "0:54"] {
            assert_eq!(backing(number, mounts), Backing::Network, "{number}");
        }
        for number in ["0:5", "0:53", "0:55", "0:56"] {
            assert_eq!(backing(number, mounts), Backing::Unknown, "{number}");
        }
        let root = tempfile::tempdir().unwrap();
        assert!(!are_on_separate_disks(root.path(), Path::new("/proc")));
        assert!(!are_on_separate_disks(root.path(), root.path()));
        assert!(!are_on_separate_disks(root.path(), &root.path().join("missing")));
        assert!(may_share_space(root.path(), root.path()));
    }
}
