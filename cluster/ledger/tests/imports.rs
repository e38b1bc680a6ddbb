//! Keeps users, notifications and incentives free of import cycles. The check of the layers
//! compares whole subjects, and does not see a cycle between the files of one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const ACYCLIC: [&str; 3] =
    ["crate::people::users", "crate::people::notifications", "crate::payments::incentives"];

/// Source text without comments and unit tests, by module path.
type Sources = BTreeMap<String, String>;

#[test]
fn users_notifications_and_incentives_are_in_no_import_cycle() {
    let mut sources = Sources::new();
    read_sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), "crate", &mut sources);
    let graph: BTreeMap<_, _> = sources.keys().map(|it| (it, imports(it, &sources))).collect();
    let module = |path: &str| path.to_owned();
    assert!(
        graph[&module("crate::people::users::securing")]
            .contains(&module("crate::recipients::policy"))
    );

    for start in sources.keys().filter(|it| ACYCLIC.iter().any(|root| it.starts_with(root))) {
        let mut seen = BTreeSet::new();
        let mut routes = vec![vec![start]];
        while let Some(route) = routes.pop() {
            for next in &graph[route.last().unwrap()] {
                assert!(next != start, "import cycle: {route:?}");
                if seen.insert(next) {
                    routes.push([&route[..], &[next]].concat());
                }
            }
        }
    }
}

fn read_sources(directory: &Path, parent: &str, sources: &mut Sources) {
    for entry in std::fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        let module = format!("{parent}::{}", path.file_stem().unwrap().display());
        if path.is_dir() {
            read_sources(&path, &module, sources);
        } else {
            let text = std::fs::read_to_string(path).unwrap();
            let lines = text.split("#[cfg(test)]\nmod tests {").next().unwrap().lines();
            let code = Vec::from_iter(lines.map(|line| line.split("//").next().unwrap()));
            sources.insert(module, code.join("\n"));
        }
    }
}

/// Returns the other modules that define the items which a module names. Method calls and the
/// re-exports of `lib.rs` are not followed.
fn imports(module: &str, sources: &Sources) -> BTreeSet<String> {
    let scope = names(module, &["use "], sources);
    let statements = sources[module].split(";\n").filter(|it| !it.contains("use "));
    let tokens = statements
        .flat_map(|it| it.split(|each: char| !each.is_alphanumeric() && !"_:".contains(each)));
    let qualified = tokens.filter_map(|token| token.split_once("::"));
    let paths = qualified.map(|(first, rest)| match scope.get(first) {
        Some(path) => format!("{path}::{rest}"),
        None => absolute(module, &format!("{first}::{rest}"), sources),
    });
    let items = paths.chain(scope.values().filter(|it| !sources.contains_key(*it)).cloned());
    items.filter_map(|item| definition(&item, sources)).filter(|it| it != module).collect()
}

/// Returns the absolute path of each name in the statements that start with one of `keywords`.
fn names(module: &str, keywords: &[&str], sources: &Sources) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for statement in sources[module].split(';').map(str::trim) {
        let Some(tree) = keywords.iter().find_map(|it| statement.strip_prefix(it)) else {
            continue;
        };
        let (prefix, list) = tree.split_once('{').unwrap_or(("", tree));
        for item in list.split([',', '}']).filter_map(|it| it.split_whitespace().next()) {
            let path = absolute(module, &format!("{prefix}{item}").replace("::self", ""), sources);
            names.insert(path.rsplit("::").next().unwrap().to_owned(), path);
        }
    }
    names
}

fn absolute(module: &str, path: &str, sources: &Sources) -> String {
    match path.split_once("::") {
        Some(("super", rest)) => format!("{}::{rest}", module.rsplit_once("::").unwrap().0),
        Some((child, _)) if sources.contains_key(&format!("{module}::{child}")) => {
            format!("{module}::{path}")
        }
        _ => path.to_owned(),
    }
}

/// Returns the module that defines an item, following re-exports.
fn definition(item: &str, sources: &Sources) -> Option<String> {
    let (parent, name) = item.rsplit_once("::")?;
    if !sources.contains_key(parent) {
        return definition(parent, sources);
    }
    match names(parent, &["pub use ", "pub(crate) use "], sources).get(name) {
        Some(original) => definition(original, sources),
        None => Some(parent.to_owned()),
    }
}
