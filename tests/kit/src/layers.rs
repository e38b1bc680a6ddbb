//! Checks that a crate's modules import only from below.
//!
//! The check reads paths that start with `crate` or `super`, so it does not see a method call.
//! Comments and unit tests are exempt.

use std::fs;
use std::path::Path;

/// The order of a crate's modules. A module may use only those in earlier rows.
pub struct Layers {
    /// Each layer with its rows, from the bottom up. Modules in one row do not use each other.
    pub rows: &'static [(&'static str, &'static [&'static str])],
    /// The layer that a path may omit, because the crate's root re-exports its modules.
    pub implied: Option<&'static str>,
    /// Modules that may use a later one, each as `layer::module`. An unused exception fails.
    pub exceptions: &'static [(&'static str, &'static str)],
}

/// A path that the rows do not allow.
struct Violation {
    /// The importing and the imported module.
    modules: (String, String),
    message: String,
}

impl Layers {
    /// Panics unless every module under `source` is listed, and follows the order.
    pub fn assert_followed_in(&self, source: &Path) {
        let mut violations = self.violations_in(source, &[]);
        for (from, to) in self.exceptions {
            let count = violations.len();
            violations.retain(|it| it.modules.0 != *from || it.modules.1 != *to);
            assert!(violations.len() < count, "{from} no longer uses {to}: remove the exception");
        }
        let messages = Vec::from_iter(violations.into_iter().map(|it| it.message));
        assert!(messages.is_empty(), "not allowed by the layers:\n{}", messages.join("\n"));
    }

    fn violations_in(&self, directory: &Path, parent: &[&str]) -> Vec<Violation> {
        let mut violations = Vec::new();
        for entry in fs::read_dir(directory).unwrap() {
            let file = entry.unwrap().path();
            let name = file.file_stem().unwrap().to_str().unwrap();
            let module = [parent, &[name]].concat();
            if file.is_dir() {
                violations.extend(self.violations_in(&file, &module));
            } else if file.extension().is_some_and(|it| it == "rs")
                && !matches!(name, "lib" | "tests")
            {
                violations.extend(self.check(&module, &fs::read_to_string(&file).unwrap()));
            }
        }
        violations
    }

    fn check(&self, module: &[&str], source: &str) -> Vec<Violation> {
        let violation = |target: &[&str], problem: &str| Violation {
            modules: (listed_part(module).join("::"), listed_part(target).join("::")),
            message: format!("{}.rs {problem}", module.join("/")),
        };
        let is_listed =
            |(layer, row): &(usize, usize)| module.len() == 1 || *row < self.rows[*layer].1.len();
        let Some(own) = self.position(module).filter(is_listed) else {
            return vec![violation(&[], "is not listed")];
        };
        let code = source.split("\nmod tests {").next().unwrap();
        let code =
            String::from_iter(code.split_inclusive('\n').filter(|it| !it.trim().starts_with("//")));
        let mut paths = Vec::new();
        for (start, _) in code.match_indices("crate::").chain(code.match_indices("super::")) {
            if !code[..start].ends_with("::") {
                paths.extend(expand(&mut &code[start..]));
            }
        }
        let mut violations = Vec::new();
        for path in paths {
            let target = self.resolve(module, &path);
            let is_allowed = target.starts_with(listed_part(module))
                || self.position(&target).is_some_and(|it| it < own);
            if !is_allowed {
                violations.push(violation(&target, &format!("uses {}", path.join("::"))));
            }
        }
        violations
    }

    /// Returns the layer and the row of a path. The items of a layer's root follow its last row.
    fn position(&self, path: &[&str]) -> Option<(usize, usize)> {
        let layer = self.rows.iter().position(|(name, _)| path.first() == Some(name))?;
        let rows = self.rows[layer].1;
        let row = rows.iter().position(|row| row.split(' ').any(|name| path.get(1) == Some(&name)));
        Some((layer, row.unwrap_or(rows.len())))
    }

    /// Returns a path from the crate's root.
    fn resolve<'a>(&self, module: &[&'a str], path: &[&'a str]) -> Vec<&'a str> {
        let levels = path.iter().take_while(|segment| **segment == "super").count();
        match path {
            ["crate", rest @ ..] if self.position(rest).is_some() => rest.to_vec(),
            ["crate", rest @ ..] => [self.implied.as_slice(), rest].concat(),
            _ => [&module[..module.len().saturating_sub(levels)], &path[levels..]].concat(),
        }
    }
}

/// Returns the layer and the module that a path starts with.
fn listed_part<'p, 'a>(path: &'p [&'a str]) -> &'p [&'a str] {
    &path[..path.len().min(2)]
}

/// Consumes a path or a `use` tree, and returns the paths that it names.
fn expand<'a>(text: &mut &'a str) -> Vec<Vec<&'a str>> {
    if let Some(inner) = text.strip_prefix('{') {
        *text = inner.trim_start();
        let mut paths = Vec::new();
        while !text.starts_with('}') {
            paths.extend(expand(text));
            // Skips an alias.
            *text = text[text.find([',', '}']).unwrap()..].trim_start_matches(',').trim_start();
        }
        *text = &text[1..];
        return paths;
    }
    let (name, rest) =
        text.split_at(text.find(|it: char| !it.is_alphanumeric() && it != '_').unwrap());
    *text = rest;
    let Some(rest) = text.strip_prefix("::") else {
        return vec![vec![name]];
    };
    *text = rest;
    expand(text).iter().map(|path| [&[name], &path[..]].concat()).collect()
}
