//! `raftpool help` shows the whole manual.

use anyhow::{Result, ensure};
use raftpool_tests::command::run_cli;

use crate::quick::documents::prose;

#[test]
fn help_lists_and_wraps_every_page_and_runbook() -> Result<()> {
    let index = run_cli(&["help"])?;
    let embedded = raftpool_bin::embedded();
    for page in embedded.manual.iter().chain(&embedded.runbooks) {
        let topic = page.topic;
        ensure!(index.split([' ', ',', '\n']).any(|word| word == topic), "{topic}: {index}");
        let shown = run_cli(&["help", topic])?;
        let title = page.text.lines().next().and_then(|line| line.strip_prefix("# "));
        ensure!(shown.lines().next() == title, "a command shadows {topic}: {shown}");
        let blocks = String::from_iter(page.text.split("```").skip(1).step_by(2));
        for line in shown.lines().filter(|line| line.chars().count() > 80) {
            let outside_code = String::from_iter(line.split('`').step_by(2));
            let is_unbreakable = outside_code.split_whitespace().count() <= 2;
            ensure!(is_unbreakable || blocks.contains(line), "{topic} is not wrapped: {line}");
        }
        for code in prose(page.text).split('`').skip(1).step_by(2) {
            ensure!(shown.contains(&code.replace("\\|", "|")), "{topic} lacks `{code}`");
        }
    }
    Ok(())
}
