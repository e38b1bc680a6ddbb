//! Documentation checks: every link and path resolves, and `raftpool help` shows every guide.

mod alarms;
mod examples;
mod figures;

use std::collections::BTreeSet;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use raftpool_tests::files::{files_under, read, repository};

/// Prefixes that identify a repository path in a page.
const FOLDERS: [&str; 8] =
    ["cluster/", "dashboard/", "docker/", "docs/", "node/", "ops/", "proto/", "tests/"];

/// Returns all Markdown files in the repository, excluding those of dependencies.
fn pages() -> Result<Vec<PathBuf>> {
    let skip =
        |name: &str| name.starts_with('.') || ["node_modules", "target", "dist"].contains(&name);
    let mut pages = files_under(&repository(), skip)?;
    pages.retain(|path| path.extension().is_some_and(|extension| extension == "md"));
    ensure!(pages.len() > 50, "only {pages:?}");
    Ok(pages)
}

/// Returns the text without code blocks, whose brackets are not links.
pub(crate) fn prose(text: &str) -> String {
    let parts = text.split("```").step_by(2);
    parts.collect()
}

/// Returns the anchors that GitHub generates for the headings.
fn anchors(text: &str) -> BTreeSet<String> {
    let prose = prose(text);
    let headings = prose.lines().filter(|line| line.starts_with('#'));
    let anchor = |heading: &str| {
        let title = heading.trim_start_matches('#').trim().to_lowercase();
        let kept = title.chars().filter(|c| c.is_alphanumeric() || [' ', '-', '_'].contains(c));
        kept.collect::<String>().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

fn links(text: &str) -> Vec<String> {
    let prose = prose(text);
    let targets = prose.split("](").skip(1);
    let targets = targets.filter_map(|rest| rest.split_once(')'));
    targets.map(|(target, _)| target.to_owned()).collect()
}

#[test]
fn every_link_target_and_anchor_exists() -> Result<()> {
    let mut followed = 0;
    for page in pages()? {
        let text = std::fs::read_to_string(&page)?;
        for link in links(&text) {
            if link.contains("://") {
                continue;
            }
            let (file, anchor) = link.split_once('#').unwrap_or((&link, ""));
            let target = match file {
                "" => page.clone(),
                file => page.parent().context("a directory")?.join(file),
            };
            ensure!(target.exists(), "{}: {link} leads nowhere", page.display());
            if !anchor.is_empty() {
                let headings = anchors(&std::fs::read_to_string(&target)?);
                ensure!(
                    headings.contains(anchor),
                    "{}: {link}, but there are only {headings:?}",
                    page.display()
                );
            }
            followed += 1;
        }
    }
    ensure!(followed > 60, "only {followed} links were found");
    Ok(())
}

#[test]
fn every_path_mentioned_in_a_page_exists() -> Result<()> {
    let mut named = 0;
    for page in pages()? {
        let text = prose(&std::fs::read_to_string(&page)?);
        let quoted = text.split('`').skip(1).step_by(2);
        let is_path = |span: &&str| {
            FOLDERS.iter().any(|folder| span.starts_with(folder))
                && span.chars().all(|c| c.is_ascii_alphanumeric() || "_./-".contains(c))
        };
        for path in quoted.filter(is_path) {
            ensure!(repository().join(path).exists(), "{}: there is no {path}", page.display());
            named += 1;
        }
    }
    ensure!(named > 100, "only {named} files are named");
    Ok(())
}

/// Returns the pages in the given folders of `docs`, relative to `docs`. An empty name selects all
/// pages.
fn pages_in(folders: &[&str]) -> Result<Vec<String>> {
    let docs = repository().join("docs");
    let relative = |page: &PathBuf| Some(page.strip_prefix(&docs).ok()?.to_str()?.to_owned());
    let mut found: Vec<String> = pages()?.iter().filter_map(relative).collect();
    found.retain(|page| folders.iter().any(|folder| page.starts_with(folder)));
    ensure!(!found.is_empty(), "no pages in {folders:?}");
    Ok(found)
}

#[test]
fn every_page_is_two_links_from_the_readme() -> Result<()> {
    let readme = links(&read("README.md")?);
    ensure!(readme.iter().any(|link| link == "docs/README.md"));
    let index = read("docs/README.md")?;
    let linked = links(&index);
    for page in pages_in(&[""])? {
        let is_linked = page == "README.md" || linked.contains(&page);
        ensure!(is_linked, "the index does not link {page}");
    }
    Ok(())
}

#[test]
fn path_to_a_public_pool_has_at_most_six_pages_and_4000_words() -> Result<()> {
    let index = read("docs/README.md")?;
    let table = index.split("\n\n").find(|part| part.starts_with('|')).context("no table")?;
    let path = links(table);
    ensure!(path.len() <= 6 && path[0] == "setup/install.md", "{path:?}");
    let mut words = 0;
    for page in path {
        words += read(&format!("docs/{page}"))?.split_whitespace().count();
    }
    ensure!(words <= 4_000, "{words} words");
    Ok(())
}

#[test]
fn every_guide_and_runbook_is_a_help_topic() -> Result<()> {
    let embedded = raftpool_bin::embedded();
    for page in pages_in(&["concepts.md", "mining/", "setup/", "operations/", "features/"])? {
        let text = read(&format!("docs/{page}"))?;
        let is_embedded = embedded.manual.iter().any(|topic| topic.text == text);
        ensure!(is_embedded, "add {page} to node/bin/src/manual.rs");
    }
    for file in files_under(&repository().join("ops/runbooks"), |_| false)? {
        let is_embedded = embedded.runbooks.iter().any(|runbook| file.ends_with(&runbook.path));
        ensure!(is_embedded, "{} is not a topic", file.display());
    }
    Ok(())
}
