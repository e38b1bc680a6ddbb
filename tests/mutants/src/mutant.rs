//! The list of mutants, and how they are embedded in a source file.

mod omission;

use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::Context;
use serde::Deserialize;

/// One change to a source file.
#[derive(Debug, Deserialize)]
pub struct Mutant {
    /// The position in the list.
    #[serde(skip)]
    pub id: usize,
    /// Whether it replaces a method with its counterpart in `guard::methods`.
    #[serde(skip)]
    pub is_omission: bool,
    pub name: String,
    pub package: String,
    pub file: PathBuf,
    function: Option<Function>,
    span: Span,
    replacement: String,
}

#[derive(Debug, Deserialize)]
struct Function {
    return_type: String,
    span: Span,
}

#[derive(Debug, Deserialize)]
struct Span {
    start: Position,
    end: Position,
}

/// Both numbers start at 1, and columns count characters.
#[derive(Debug, Deserialize)]
struct Position {
    line: usize,
    column: usize,
}

/// A source file with mutants.
pub struct Embedded {
    pub text: String,
    /// The ID of each mutant, and the bytes of the text that belong to it.
    pub branches: Vec<(usize, Range<usize>)>,
}

/// Reads concatenated outputs of `cargo mutants --list --json`, adds the omissions in the same
/// functions, and returns them all in an order that the seed decides.
///
/// It skips the listed mutants that cannot be embedded: those outside functions, and those in
/// functions that return an `impl Trait`, whose copies would return different types.
pub fn read_shuffled(list: &Path, seed: u64) -> anyhow::Result<Vec<Mutant>> {
    let text = std::fs::read(list).with_context(|| format!("cannot read {}", list.display()))?;
    let mut mutants = Vec::new();
    for part in serde_json::Deserializer::from_slice(&text).into_iter::<Vec<Mutant>>() {
        mutants.extend(part.context("invalid list of mutants")?);
    }
    let omissions = omission::find(&mutants)?;
    mutants.retain(|it| it.function.as_ref().is_some_and(|it| !it.return_type.contains("impl ")));
    mutants.extend(omissions);
    for (id, mutant) in mutants.iter_mut().enumerate() {
        mutant.id = id;
    }
    mutants.sort_by_cached_key(|it| {
        *blake3::hash(format!("{seed} {}", it.name).as_bytes()).as_bytes()
    });
    // Groups may overlap.
    mutants.dedup_by(|a, b| a.name == b.name);
    Ok(mutants)
}

/// Replaces the method of each omission, and starts the function of each other mutant with a branch
/// that runs a mutated copy of its body.
pub fn embed(source: &str, mutants: &[&Mutant]) -> anyhow::Result<Embedded> {
    let mut edits = Vec::new();
    for mutant in mutants {
        let edit = if mutant.is_omission { mutant.call(source) } else { mutant.branch(source) };
        let (replaced, text) = edit.with_context(|| format!("cannot locate {}", mutant.name))?;
        edits.push((replaced, mutant.id, text));
    }
    edits.sort_by_key(|(replaced, id, _)| (replaced.start, *id));
    let mut embedded = Embedded { text: String::new(), branches: Vec::new() };
    let mut copied = 0;
    for (replaced, id, text) in edits {
        embedded.text.push_str(&source[copied..replaced.start]);
        copied = replaced.end;
        let start = embedded.text.len();
        embedded.text.push_str(&text);
        embedded.branches.push((id, start..embedded.text.len()));
    }
    embedded.text.push_str(&source[copied..]);
    if mutants.iter().any(|mutant| mutant.is_omission) {
        embedded.text.push_str("use crate::mutant_guard::methods::*;\n");
    }
    Ok(embedded)
}

impl Mutant {
    /// Returns the words in the path of the mutant's module, such as `audit` and `finality`.
    pub fn subjects(&self) -> Vec<&str> {
        let path = self.file.to_str().unwrap_or_default();
        let module = path.rsplit("/src/").next().unwrap_or_default().trim_end_matches(".rs");
        module.split(['/', '_']).map(|word| word.trim_end_matches('s')).collect()
    }

    /// Returns the start of an omission's call, and the text that replaces it.
    fn call(&self, source: &str) -> Option<(Range<usize>, String)> {
        Some((self.span.bytes(source)?, format!("{}({}, ", self.replacement, self.id)))
    }

    /// Returns the empty range at which the function's body starts, and the branch to insert there.
    fn branch(&self, source: &str) -> Option<(Range<usize>, String)> {
        let function = self.function.as_ref()?.span.bytes(source)?;
        let change = self.span.bytes(source)?;
        let start = function.start + body_offset(&source[function.clone()])?;
        let before = source.get(start..change.start)?;
        // This includes the body's closing brace.
        let after = source.get(change.end..function.end)?;
        let Self { id, replacement, .. } = self;
        let body = format!("{{{before} {replacement} {after}");
        let branch = format!(" if crate::mutant_guard::is_active({id}) {{ return {body}; }}");
        Some((start..start, branch))
    }
}

/// Returns the offset after the first brace that follows a function's comments and attributes.
fn body_offset(function: &str) -> Option<usize> {
    let is_signature = |line: &str| !line.trim_start().starts_with("//") && line.contains("fn ");
    let preamble = function.split_inclusive('\n').take_while(|line| !is_signature(line));
    let signature: usize = preamble.map(str::len).sum();
    Some(signature + function[signature..].find('{')? + 1)
}

impl Span {
    fn bytes(&self, source: &str) -> Option<Range<usize>> {
        Some(self.start.offset(source)?..self.end.offset(source)?)
    }
}

impl Position {
    fn offset(&self, source: &str) -> Option<usize> {
        let line: usize = source.split_inclusive('\n').take(self.line - 1).map(str::len).sum();
        Some(line + source[line..].char_indices().nth(self.column - 1)?.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mutant(id: usize, column: usize, replacement: &str) -> Mutant {
        let at = |line, column| Position { line, column };
        let function = Span { start: at(1, 1), end: at(2, 37) };
        Mutant {
            id,
            is_omission: false,
            name: String::new(),
            package: String::new(),
            file: PathBuf::new(),
            function: Some(Function { return_type: String::new(), span: function }),
            span: Span { start: at(2, column), end: at(2, column + 1) },
            replacement: replacement.to_owned(),
        }
    }

    #[test]
    fn each_branch_has_one_change_and_the_original_body_follows() {
        let source = "/// A fn {µ}.\nfn f(µs: u8) -> u8 { µs + 1 * µs/2 }\n";
        let embedded = embed(source, &[&mutant(8, 29, "/"), &mutant(7, 25, "-")]).unwrap();
        let first = " if crate::mutant_guard::is_active(7) { return { µs  -  1 * µs/2 }; }";
        let second = " if crate::mutant_guard::is_active(8) { return { µs + 1  /  µs/2 }; }";
        let expected =
            format!("/// A fn {{µ}}.\nfn f(µs: u8) -> u8 {{{first}{second} µs + 1 * µs/2 }}\n");
        assert_eq!(embedded.text, expected);
        let branches = embedded.branches.into_iter().map(|(id, bytes)| (id, &expected[bytes]));
        assert_eq!(branches.collect::<Vec<_>>(), [(7, first), (8, second)]);
    }
}
