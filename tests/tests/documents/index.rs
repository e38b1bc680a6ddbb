//! Checks the manual's organisation: the index links every page, and the binary embeds the guides.

use std::path::PathBuf;

use anyhow::{Result, ensure};

use super::{links, pages, read, root};

/// Common tasks, with the section that the index must link for each.
const TASKS: [(&str, &str); 13] = [
    ("Mine XELIS with a GPU", "mining/connect.md#xelis-with-a-gpu"),
    ("Mine Monero", "mining/connect.md#monero"),
    ("Find out why a share was rejected", "mining/connect.md#rejected-shares"),
    ("Find out when you are paid", "mining/payments.md#when-you-are-paid"),
    ("Start a node", "setup/single-node.md"),
    ("Grow to three nodes", "operations/cluster.md#expand-a-single-node-to-a-cluster"),
    ("Choose hardware", "operations/sizing.md#sizing"),
    ("Upgrade", "operations/upgrading.md"),
    ("Respond to an alert", "operations/monitoring.md#alerts"),
    ("Replace a failed node", "operations/cluster.md#replace-a-failed-node"),
    ("Restore from a backup", "../ops/runbooks/recovery/RestoreFromBackup.md"),
    ("Replace a stolen wallet", "../ops/runbooks/ForeignSpend.md#fix"),
    ("Add an endpoint", "internals/recipes.md#add-an-endpoint"),
];

/// Returns the pages in the given folders of `docs`, relative to `docs`. An empty name selects all
/// pages.
fn pages_in(folders: &[&str]) -> Result<Vec<String>> {
    let docs = root().join("docs");
    let relative = |page: &PathBuf| Some(page.strip_prefix(&docs).ok()?.to_str()?.to_owned());
    let mut found: Vec<String> = pages()?.iter().filter_map(relative).collect();
    found.retain(|page| folders.iter().any(|folder| page.starts_with(folder)));
    ensure!(!found.is_empty(), "no pages in {folders:?}");
    Ok(found)
}

#[test]
fn every_page_and_common_task_is_two_links_from_the_readme() -> Result<()> {
    let readme = links(&read("README.md")?);
    ensure!(readme.iter().any(|link| link == "docs/README.md"));
    let index = read("docs/README.md")?;
    let linked = links(&index);
    for page in pages_in(&[""])? {
        let is_linked = page == "README.md" || linked.contains(&page);
        ensure!(is_linked, "the index does not link {page}");
    }
    for (task, target) in TASKS {
        let link = format!("[{task}]({target})");
        ensure!(index.contains(&link), "the index lacks {link}");
    }
    Ok(())
}

#[test]
fn every_guide_for_miners_and_operators_is_a_help_topic() -> Result<()> {
    let manual = raftpool_embedded::embedded().manual;
    for page in pages_in(&["mining/", "setup/", "operations/", "features/"])? {
        let text = read(&format!("docs/{page}"))?;
        let is_embedded = manual.iter().any(|topic| topic.text == text);
        ensure!(is_embedded, "add {page} to node/bin/src/manual.rs");
    }
    Ok(())
}

#[test]
fn miner_pages_contain_no_operator_configuration() -> Result<()> {
    for page in pages_in(&["mining/"])? {
        let text = read(&format!("docs/{page}"))?;
        for mark in ["CONFIG", "raftpool.toml", "```toml"] {
            ensure!(!text.contains(mark), "{page} contains {mark}");
        }
    }
    Ok(())
}
