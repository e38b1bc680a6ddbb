//! The data directory's header, which is read before anything else in the directory.

use std::fs;
use std::path::{Path, PathBuf};

use hex::FromHex;
use raftpool_base::durable;

use crate::error::StoreError;
use crate::{device, files};

/// Format version of the data directory. Directories with a newer version are rejected.
///
/// Version 1 had no journal and version 2 had no work history. No release wrote them, and they
/// cannot be migrated because the history cannot be reconstructed.
///
/// When this version increases, add the migration to `claim`, which runs once per start, under the
/// directory lock and before any database is opened. Write the header last, so that an interrupted
/// migration restarts from the beginning. `tests/testdata/data-directories` holds a directory
/// written by each version.
pub const FORMAT_VERSION: u32 = 3;

const MAGIC: &str = "raftpool-data";
const FILE_NAME: &str = "FORMAT";
/// Stands in for a damaged header. It is kept with the vote, whose owner it names.
const COPY_NAME: &str = "raft/FORMAT";

/// The cluster and node that own a data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Identity {
    /// Chosen randomly when the cluster is created.
    pub cluster_id: [u8; 16],
    /// Never reused for another node.
    pub node_id: u64,
}

/// Returns the identity stored in `directory`, or `None` if the directory is new. Takes no lock.
///
/// # Errors
///
/// Fails if the header has an unsupported version, or if both it and its copy are corrupt, or missing
/// although databases exist.
pub fn stored_identity(directory: &Path) -> Result<Option<Identity>, StoreError> {
    let path = directory.join(FILE_NAME);
    let copy = || parse(directory, &path, &fs::read(directory.join(COPY_NAME)).ok()?).ok();
    match device::read(&path) {
        Ok(Some(bytes)) => parse(directory, &path, &bytes).map(Some).or_else(|error| {
            // A header that really has another version has another checksum too.
            let is_damaged = |copy: &Identity| {
                matches!(error, StoreError::DamagedHeader { .. })
                    || String::from_utf8_lossy(&bytes).lines().last()
                        == render(*copy).lines().last()
            };
            copy().filter(is_damaged).map(Some).ok_or(error)
        }),
        Ok(None) => {
            if ["raft", "state"].iter().all(|name| !directory.join(name).exists()) {
                return Ok(None);
            }
            let directory = directory.into();
            copy().map(Some).ok_or(StoreError::MissingHeader { directory, header: path })
        }
        Err(error @ StoreError::Damaged { .. }) => copy().map(Some).ok_or(error),
        Err(error) => Err(error),
    }
}

/// Checks that the directory belongs to `identity`, or assigns it if it is new. Repairs a damaged
/// header or copy.
pub(crate) fn claim(directory: &Path, identity: Identity) -> Result<(), StoreError> {
    let Some(found) = stored_identity(directory)? else {
        return replace(directory, identity);
    };
    check_cluster(directory, found.cluster_id, identity.cluster_id)?;
    if found.node_id != identity.node_id {
        return Err(StoreError::WrongNode {
            path: directory.into(),
            found: found.node_id,
            expected: identity.node_id,
        });
    }
    replace(directory, identity)
}

/// Assigns the directory to `identity`, regardless of its previous owner.
pub(crate) fn replace(directory: &Path, identity: Identity) -> Result<(), StoreError> {
    let header = render(identity).into_bytes();
    for path in [FILE_NAME, COPY_NAME].map(|name| directory.join(name)) {
        if !fs::read(&path).is_ok_and(|found| found == header) {
            files::create_directory(durable::parent(&path))?;
            files::write_atomically(&path, &header)?;
        }
    }
    Ok(())
}

/// Rejects any on-disk version other than the current one.
pub(crate) fn check_version(path: &Path, found: u32) -> Result<(), StoreError> {
    let path = path.to_owned();
    match found {
        FORMAT_VERSION => Ok(()),
        ..FORMAT_VERSION => Err(StoreError::OlderVersion { path, found }),
        _ => Err(StoreError::NewerVersion { path, found, supported: FORMAT_VERSION }),
    }
}

/// Rejects data that belongs to another cluster.
pub(crate) fn check_cluster(
    path: &Path,
    found: [u8; 16],
    expected: [u8; 16],
) -> Result<(), StoreError> {
    if found == expected {
        return Ok(());
    }
    Err(StoreError::WrongCluster {
        path: path.into(),
        found: hex::encode(found),
        expected: hex::encode(expected),
    })
}

fn render(identity: Identity) -> String {
    let cluster = hex::encode(identity.cluster_id);
    let body = format!("{MAGIC} {FORMAT_VERSION}\ncluster {cluster}\nnode {}\n", identity.node_id);
    format!("{body}check {}\n", checksum(&body))
}

fn checksum(body: &str) -> String {
    blake3::hash(body.as_bytes()).to_hex()[..16].to_owned()
}

fn parse(directory: &Path, path: &Path, bytes: &[u8]) -> Result<Identity, StoreError> {
    let damaged = |problem: &str| StoreError::DamagedHeader {
        path: PathBuf::from(path),
        problem: problem.to_owned(),
    };
    let text = std::str::from_utf8(bytes).map_err(|_| damaged("not a text file"))?;
    let mut lines = text.lines();
    let mut value_of = |name: &str| {
        let line = lines.next().ok_or_else(|| damaged(&format!("missing line `{name}`")))?;
        let value = line.strip_prefix(name).and_then(|rest| rest.strip_prefix(' '));
        value.ok_or_else(|| damaged(&format!("expected `{name} ...`, found `{line}`")))
    };
    let version = value_of(MAGIC)?;
    let version: u32 = version.parse().map_err(|_| damaged("the version is not a number"))?;
    if version == 0 {
        return Err(damaged("invalid version 0"));
    }
    // Check the version first, because a newer version may have different lines.
    check_version(directory, version)?;
    let cluster_id = FromHex::from_hex(value_of("cluster")?);
    let cluster_id = cluster_id.map_err(|_| damaged("invalid cluster ID: expected 16 bytes"))?;
    let node_id = value_of("node")?.parse().map_err(|_| damaged("the node ID is not a number"))?;
    let check = value_of("check")?;
    let body_end = text.rfind("check ").unwrap_or_default();
    if check != checksum(&text[..body_end]) {
        return Err(damaged("checksum mismatch"));
    }
    Ok(Identity { cluster_id, node_id })
}

#[cfg(test)]
mod tests {
    use super::*;

    const IDENTITY: Identity = Identity { cluster_id: [7; 16], node_id: 3 };

    fn read(content: &str) -> Result<Option<Identity>, StoreError> {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join(FILE_NAME), content).unwrap();
        stored_identity(directory.path())
    }

    #[test]
    fn header_round_trips() {
        assert_eq!(read(&render(IDENTITY)).unwrap(), Some(IDENTITY));
    }

    #[test]
    fn any_corrupt_header_byte_is_detected() {
        let good = render(IDENTITY);
        for position in 0..good.len() - 1 {
            let mut bytes = good.clone().into_bytes();
            bytes[position] ^= 1;
            let Ok(text) = String::from_utf8(bytes) else {
                continue;
            };
            assert!(read(&text).is_err(), "byte {position} changed: {text}");
        }
        for length in 0..good.len() - 1 {
            assert!(read(&good[..length]).is_err(), "cut at {length}");
        }
    }

    #[test]
    fn header_of_a_newer_version_names_both_versions() {
        let error = read("raftpool-data 9\nsomething else\n").unwrap_err();
        assert!(matches!(
            error,
            StoreError::NewerVersion { found: 9, supported: FORMAT_VERSION, .. }
        ));
        assert!(error.to_string().contains("run the newer binary"));
    }

    #[test]
    fn new_directory_is_claimed_once() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path();
        assert_eq!(stored_identity(path).unwrap(), None);
        claim(path, IDENTITY).unwrap();
        claim(path, IDENTITY).unwrap();
        let mut node = IDENTITY;
        let mut cluster = IDENTITY;
        node.node_id = 4;
        cluster.cluster_id = [8; 16];
        let other_node = claim(path, node).unwrap_err();
        assert!(matches!(other_node, StoreError::WrongNode { found: 3, expected: 4, .. }));
        let other = claim(path, cluster).unwrap_err();
        assert!(matches!(other, StoreError::WrongCluster { .. }));
        assert!(other.to_string().contains(&hex::encode([7; 16])));
    }

    #[test]
    fn copy_repairs_any_damage_but_hides_no_newer_version() {
        let directory = tempfile::tempdir().unwrap();
        let header = directory.path().join(FILE_NAME);
        claim(directory.path(), IDENTITY).unwrap();
        let good = fs::read(&header).unwrap();
        for bit in 0..8 * good.len() {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            fs::write(&header, bytes).unwrap();
            assert_eq!(stored_identity(directory.path()).unwrap(), Some(IDENTITY));
        }
        fs::remove_file(&header).unwrap();
        claim(directory.path(), Identity { node_id: 4, ..IDENTITY }).unwrap_err();
        claim(directory.path(), IDENTITY).unwrap();
        assert_eq!(fs::read(&header).unwrap(), good);
        fs::write(&header, "raftpool-data 9\nsomething else\n").unwrap();
        assert!(matches!(stored_identity(directory.path()), Err(StoreError::NewerVersion { .. })));
    }

    #[test]
    fn databases_without_header_are_rejected() {
        let directory = tempfile::tempdir().unwrap();
        fs::create_dir(directory.path().join("state")).unwrap();
        let error = stored_identity(directory.path()).unwrap_err();
        assert!(matches!(error, StoreError::MissingHeader { .. }));
    }
}
