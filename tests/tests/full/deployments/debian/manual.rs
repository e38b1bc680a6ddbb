//! Extracts commands and configuration from the manual.

use anyhow::{Context, Result, ensure};

/// A fenced code block.
pub struct Block {
    /// The text after the opening fence, such as `sh node-2`.
    pub info: String,
    pub lines: Vec<String>,
}

/// Returns the code blocks between a heading and the next one, except those that show output.
pub fn blocks(text: &str, heading: &str) -> Result<Vec<Block>> {
    let (_, rest) = text.split_once(&format!("# {heading}\n")).context("no such heading")?;
    blocks_in(rest.split("\n#").next().unwrap_or_default()).context(heading.to_owned())
}

/// Returns all code blocks of a text, except those that show output.
pub fn blocks_in(text: &str) -> Result<Vec<Block>> {
    let text = text.replace("\\\n", "");
    let mut blocks = Vec::from_iter(text.split("```").skip(1).step_by(2).map(|block| {
        let mut lines = block.trim_end().lines().map(|line| line.trim().to_owned());
        Block { info: lines.next().unwrap_or_default(), lines: lines.collect() }
    }));
    blocks.retain(|block| block.info != "text");
    ensure!(!blocks.is_empty(), "no code blocks");
    Ok(blocks)
}

/// Returns the command that a message advises, in backticks or on a line of its own.
pub fn advice<'a>(message: &'a str, start: &str) -> Result<&'a str> {
    let mut parts = message.split(['`', '\n']).map(str::trim);
    parts.find(|part| part.starts_with(start)).with_context(|| format!("no `{start}`: {message}"))
}
