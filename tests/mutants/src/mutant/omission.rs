//! Omissions: mutants that drop a filter or a `min`, or let `all` see only the first element.
//!
//! cargo-mutants lists none of these. They find the conditions over a collection that are tested
//! with one element, or only with alike ones.

use std::collections::BTreeSet;

use anyhow::Context;

use super::{Mutant, Position, Span};

struct Omission {
    method: &'static str,
    has_argument: bool,
    /// Its counterpart in `guard::methods`.
    replacement: &'static str,
    description: &'static str,
}

const OMISSIONS: [Omission; 4] = [
    Omission {
        method: "filter",
        has_argument: true,
        replacement: "mutant_filter",
        description: "drop filter",
    },
    Omission {
        method: "min",
        has_argument: true,
        replacement: "mutant_min",
        description: "drop min",
    },
    Omission {
        method: "min",
        has_argument: false,
        replacement: "mutant_min_element",
        description: "replace min with last",
    },
    Omission {
        method: "all",
        has_argument: true,
        replacement: "mutant_all",
        description: "let all see only the first element",
    },
];

/// Returns the omissions in the functions of the listed mutants.
///
/// Calls are found by name. The build rejects a mutant whose method is not the standard one.
pub(super) fn find(listed: &[Mutant]) -> anyhow::Result<Vec<Mutant>> {
    let mut omissions = Vec::new();
    for mutants in listed.chunk_by(|a, b| a.file == b.file) {
        let file = &mutants[0].file;
        let source = std::fs::read_to_string(file)
            .with_context(|| format!("cannot read {}", file.display()))?;
        let function_lines: BTreeSet<_> = mutants
            .iter()
            .filter_map(|mutant| mutant.function.as_ref())
            .flat_map(|function| function.span.start.line..=function.span.end.line)
            .collect();
        for (line, text) in (1..).zip(source.lines()) {
            if function_lines.contains(&line) && !text.trim_start().starts_with("//") {
                omissions
                    .extend(OMISSIONS.iter().flat_map(|it| it.in_line(&mutants[0], line, text)));
            }
        }
    }
    Ok(omissions)
}

impl Omission {
    /// Returns a mutant for each call in a line of `sibling`'s file. Its span has the method's name
    /// and the opening parenthesis.
    fn in_line(&self, sibling: &Mutant, line: usize, text: &str) -> Vec<Mutant> {
        let position = |offset| Position { line, column: text[..offset].chars().count() + 1 };
        text.match_indices(&format!(".{}(", self.method))
            .map(|(dot, call)| (dot + 1, dot + call.len()))
            .filter(|(_, end)| text[*end..].starts_with(')') != self.has_argument)
            .map(|(start, end)| {
                let span = Span { start: position(start), end: position(end) };
                let (file, column) = (sibling.file.display(), span.start.column);
                Mutant {
                    id: 0,
                    is_omission: true,
                    name: format!("{file}:{line}:{column}: {}", self.description),
                    package: sibling.package.clone(),
                    file: sibling.file.clone(),
                    function: None,
                    span,
                    replacement: self.replacement.to_owned(),
                }
            })
            .collect()
    }
}
