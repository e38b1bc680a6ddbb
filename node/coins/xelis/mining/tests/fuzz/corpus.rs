//! The checked-in corpora: messages of known miners and inputs that once failed.
//!
//! Session files have one request per line. `sessions.rs` substitutes placeholders such as `$MINER`
//! and `$JOB`; the parser targets use them literally.

use std::path::Path;

/// Returns the contents of a corpus's files, sorted by file name.
pub fn files(name: &str) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fuzz/corpus");
    let entries = std::fs::read_dir(folder.join(name)).unwrap();
    let mut paths: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty(), "no corpus {name}");
    paths.iter().map(|path| std::fs::read(path).unwrap()).collect()
}

/// Returns all lines of a corpus's files.
pub fn lines(name: &str) -> Vec<Vec<u8>> {
    let files = files(name);
    let lines = files.iter().flat_map(|file| file.split(|byte| *byte == b'\n'));
    lines.map(<[u8]>::to_vec).collect()
}

/// Returns all lines of a corpus's files, decoded from hex.
pub fn bytes(name: &str) -> Vec<Vec<u8>> {
    let lines = lines(name);
    lines.iter().map(|line| hex::decode(line).unwrap()).collect()
}
