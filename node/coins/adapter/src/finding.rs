//! The results of `doctor` checks and their formatting.

use std::fmt::Write;

use raftpool_ledger::text::pluralize;
use serde::Serialize;

/// Severity of a finding. The most severe sorts first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// The node does not work, or will not work, in this state.
    Problem,
    /// The node works, but this may cause problems later.
    Warning,
    /// The check passed, or the finding is a note.
    Fine,
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    pub severity: Severity,
    /// The component or configuration key that was checked.
    pub subject: String,
    /// The observation.
    pub seen: String,
    /// The suggested fix, or `None` if the check passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// Whether this only informs, without a check that passed. Its severity is still `Fine`, because
    /// scripts treat any other as a fault.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_note: bool,
}

impl Finding {
    pub fn fine(subject: &str, seen: impl Into<String>) -> Self {
        Self {
            severity: Severity::Fine,
            subject: subject.to_owned(),
            seen: seen.into(),
            advice: None,
            is_note: false,
        }
    }

    /// States a fact that was not checked, or says that a check was impossible.
    pub fn note(subject: &str, seen: impl Into<String>) -> Self {
        Self { is_note: true, ..Self::fine(subject, seen) }
    }

    pub fn warning(subject: &str, seen: impl Into<String>, advice: &str) -> Self {
        Self {
            severity: Severity::Warning,
            advice: Some(advice.to_owned()),
            ..Self::fine(subject, seen)
        }
    }

    pub fn problem(subject: &str, seen: impl Into<String>, advice: &str) -> Self {
        Self { severity: Severity::Problem, ..Self::warning(subject, seen, advice) }
    }
}

/// Formats the findings for the terminal.
pub fn format_findings(findings: &[Finding]) -> String {
    let mut text = String::new();
    for finding in findings {
        let label = match finding.severity {
            Severity::Problem => "PROBLEM",
            Severity::Warning => "warning",
            Severity::Fine if finding.is_note => "note",
            Severity::Fine => "fine",
        };
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{label:<8} {}: {}", finding.subject, finding.seen);
        if let Some(advice) = &finding.advice {
            let _ = writeln!(text, "         -> {advice}");
        }
    }
    let count = |severity| {
        let matching = findings.iter().filter(|finding| finding.severity == severity);
        matching.count()
    };
    let problems = pluralize(count(Severity::Problem), "problem");
    let warnings = pluralize(count(Severity::Warning), "warning");
    let _ = writeln!(text, "{problems}, {warnings}");
    text
}

/// Formats an error and its causes on one line.
pub fn error_chain(error: impl Into<anyhow::Error>) -> String {
    format!("{:#}", error.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn note_is_not_labelled_fine_but_keeps_a_released_severity() {
        let note = Finding::note("node", "text");
        let json = serde_json::to_value(&note).unwrap();
        assert_eq!(json["severity"], "fine");
        assert_eq!(json["is_note"], true);
        assert_eq!(format_findings(&[note]), "note     node: text\n0 problems, 0 warnings\n");
    }
}
