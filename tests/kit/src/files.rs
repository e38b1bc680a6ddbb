//! Assertions on text and on generated files, and copies of directories.

use std::path::Path;

/// Asserts that `text`, usually an error, contains `part`.
#[track_caller]
pub fn assert_contains(text: impl ToString, part: &str) {
    let text = text.to_string();
    assert!(text.contains(part), "`{part}` is not in: {text}");
}

/// Reads a file of the repository. Unlike an embedded file, it can change without recompiling the
/// test.
#[track_caller]
pub fn repository_file(path: &str) -> String {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path);
    std::fs::read_to_string(file).unwrap_or_else(|error| panic!("cannot read {path}: {error}"))
}

/// Returns whether `UPDATE_EXPECT` is set, which makes tests record their expectations.
pub fn is_updating() -> bool {
    std::env::var_os("UPDATE_EXPECT").is_some()
}

/// Asserts that the file contains `generated`, or writes it if [`is_updating`].
#[track_caller]
pub fn assert_up_to_date(path: impl AsRef<Path>, generated: &str) {
    let path = path.as_ref();
    if is_updating() {
        return std::fs::write(path, generated).unwrap();
    }
    let committed = std::fs::read_to_string(path).unwrap_or_default();
    if committed == generated {
        return;
    }
    let equal = committed.lines().zip(generated.lines()).take_while(|(a, b)| a == b).count();
    panic!(
        "{}:{} is out of date; if the change is intended, run this test with UPDATE_EXPECT=1\n\
         committed: {:?}\ngenerated: {:?}",
        path.display(),
        equal + 1,
        committed.lines().nth(equal),
        generated.lines().nth(equal),
    );
}

/// Copies a directory recursively.
pub fn copy_all(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let (kind, target) = (entry.file_type()?, to.join(entry.file_name()));
        if kind.is_dir() {
            copy_all(&entry.path(), &target)?;
        } else if kind.is_file() {
            std::fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
