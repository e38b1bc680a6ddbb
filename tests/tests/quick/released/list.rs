//! The list of released interfaces, and its comparison with the current ones.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::fs::File;

use anyhow::{Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::files::{read, repository};

/// Interface items by owner, such as fields by response or flags by command.
pub type Surface = BTreeMap<String, BTreeSet<String>>;

/// Returns the entries of the list that start with `kind`.
pub fn released(kind: &str) -> Result<Surface> {
    let text = read("tests/testdata/released/interfaces.txt")?;
    let lines = text.lines().filter(|line| line.starts_with(kind));
    let surface = lines.map(|line| {
        let (subject, items) = line.split_once(": ").unwrap_or((line, ""));
        let items = items.split_whitespace().map(str::to_owned);
        (subject.to_owned(), items.collect())
    });
    let surface: Surface = surface.collect();
    ensure!(!surface.is_empty(), "nothing of the kind {kind}");
    Ok(surface)
}

/// Checks that `current` contains every released item. When recording, adds `current` to the list
/// instead.
pub fn compare(kind: &str, current: Surface) -> Result<()> {
    if is_updating() {
        return add(current);
    }
    let mut missing = String::new();
    for (subject, items) in released(kind)? {
        match current.get(&subject) {
            None => writeln!(missing, "  {subject}")?,
            Some(present) => {
                for item in items.difference(present) {
                    writeln!(missing, "  {subject}: {item}")?;
                }
            }
        }
    }
    ensure!(
        missing.is_empty(),
        "this was released, and is not there any more:\n{missing}Keep it, or list its removal in the changelog"
    );
    Ok(())
}

pub fn add(current: Surface) -> Result<()> {
    // Tests in several processes write to the same list.
    let directory = repository().join("tests/testdata/released");
    let lock = File::open(&directory)?;
    lock.lock()?;
    let mut all = released("")?;
    for (subject, items) in current {
        all.entry(subject).or_default().extend(items);
    }
    let mut text = String::new();
    for (subject, items) in all {
        let items: Vec<_> = items.into_iter().collect();
        if items.is_empty() {
            writeln!(text, "{subject}")?
        } else {
            writeln!(text, "{subject}: {}", items.join(" "))?
        }
    }
    // Readers take no lock, and must never see a partial file.
    let new = directory.join("interfaces.new");
    std::fs::write(&new, text)?;
    Ok(std::fs::rename(new, directory.join("interfaces.txt"))?)
}
