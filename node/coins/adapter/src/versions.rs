//! Compares the version of a daemon or wallet with those that the tests cover.

use crate::finding::Finding;

/// The oldest and the newest tested version of a program, as numbers separated by dots.
#[derive(Debug, Clone, Copy)]
pub struct TestedVersions {
    pub oldest: &'static str,
    pub newest: &'static str,
}

impl TestedVersions {
    /// Returns a finding if `version`, without any suffix after a hyphen, is outside the range.
    ///
    /// The finding is no warning, which would change the exit code of `doctor`: a network can require
    /// a release that is newer than Raftpool.
    pub fn check(self, program: &str, version: &str) -> Option<Finding> {
        let Self { oldest, newest } = self;
        let position = match numbers(version) {
            None => "unknown",
            found if found < numbers(oldest) => "older than any that was tested",
            found if found > numbers(newest) => "newer than any that was tested",
            Some(_) => return None,
        };
        let range = if oldest == newest { newest } else { &format!("{oldest} to {newest}") };
        let seen = format!(
            "{program} has version {version}, which is {position}; the tests cover {range}"
        );
        Some(Finding::note("version", seen))
    }
}

fn numbers(version: &str) -> Option<Vec<u32>> {
    version.split('-').next()?.split('.').map(|number| number.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::finding::Severity;

    #[test]
    fn untested_version_is_named_without_a_warning() {
        let tested = TestedVersions { oldest: "0.18.0.0", newest: "0.18.5.3" };
        for version in ["0.18.0.0-unknown", "0.18.4.10", "0.18.5.3-release"] {
            assert_eq!(tested.check("daemon", version), None);
        }
        for (version, expected) in
            [("0.9.4.0", "older"), ("0.18.5.10-release", "newer"), ("1", "newer"), ("x", "unknown")]
        {
            let finding = tested.check("daemon", version).unwrap();
            assert_eq!(finding.severity, Severity::Fine);
            assert!(finding.is_note);
            assert!(
                finding.seen.contains(&format!("{version}, which is {expected}")),
                "{finding:?}"
            );
        }
    }
}
