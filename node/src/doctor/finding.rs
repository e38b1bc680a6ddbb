//! What a look has found.

use std::fmt::Write;

use serde::{Serialize, Serializer};

/// Renamed subjects, each with the released name that the JSON output keeps for scripts.
const RELEASED_SUBJECTS: [(&str, &str); 3] = [
    ("notifications", "notices"),
    ("api.additional_listen", "api.listen_also"),
    ("latency", "distances"),
];

/// How bad it is; the worst is the smallest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Severity {
    /// The node will not work like this, or does not.
    Problem,
    /// It works, and this will cost something some day.
    Warning,
    /// All is well.
    Fine,
}

/// One finding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// How bad it is.
    pub(crate) severity: Severity,
    /// What was looked at.
    #[serde(serialize_with = "released_subject")]
    pub(crate) subject: String,
    /// What was seen.
    pub(crate) seen: String,
    /// What to do; nothing when all is well.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) advice: Option<String>,
}

impl Finding {
    pub(crate) fn fine(subject: &str, seen: impl Into<String>) -> Self {
        Self {
            severity: Severity::Fine,
            subject: subject.to_owned(),
            seen: seen.into(),
            advice: None,
        }
    }

    pub(crate) fn warning(subject: &str, seen: impl Into<String>, advice: &str) -> Self {
        Self {
            severity: Severity::Warning,
            advice: Some(advice.to_owned()),
            ..Self::fine(subject, seen)
        }
    }

    pub(crate) fn problem(subject: &str, seen: impl Into<String>, advice: &str) -> Self {
        Self { severity: Severity::Problem, ..Self::warning(subject, seen, advice) }
    }
}

fn released_subject<S: Serializer>(subject: &str, serializer: S) -> Result<S::Ok, S::Error> {
    let renamed = RELEASED_SUBJECTS.iter().find(|(now, _)| *now == subject);
    serializer.serialize_str(renamed.map_or(subject, |(_, released)| released))
}

/// The findings for people.
pub(crate) fn listing(findings: &[Finding]) -> String {
    let mut text = String::new();
    for finding in findings {
        let word = match finding.severity {
            Severity::Problem => "PROBLEM",
            Severity::Warning => "warning",
            Severity::Fine => "fine",
        };
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{word:<8} {}: {}", finding.subject, finding.seen);
        if let Some(advice) = &finding.advice {
            let _ = writeln!(text, "         -> {advice}");
        }
    }
    let count = |severity| {
        let alike = findings.iter().filter(|finding| finding.severity == severity);
        alike.count()
    };
    let (problems, warnings) = (count(Severity::Problem), count(Severity::Warning));
    let _ = writeln!(text, "{problems} problems, {warnings} warnings");
    text
}

/// An error and its causes on one line.
pub(crate) fn chain_of(error: impl Into<anyhow::Error>) -> String {
    crate::words::chain_of(&error.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_keeps_the_released_name_of_a_subject() {
        for (shown, in_json) in [("notifications", "notices"), ("clock", "clock")] {
            let finding = Finding::fine(shown, "text");
            assert_eq!(serde_json::to_value(&finding).unwrap()["subject"], in_json);
            assert!(listing(&[finding]).contains(&format!(" {shown}: text")));
        }
    }
}
