//! Formats the subset of Markdown that the manual uses as plain text for a terminal.
//!
//! Code is never wrapped, so that it can be pasted. Links become numbered notes at the end.

use std::iter::{from_fn, once};
use std::path::Path;

use raftpool_server::embedded::ManualPage;

/// Formats `page` for `width` columns. A link to one of `pages` becomes the command that shows it.
pub(super) fn render(page: &ManualPage, pages: &[&ManualPage], width: usize) -> String {
    let mut links = Links { page, pages, notes: Vec::new() };
    let mut text = String::new();
    let mut lines = page.text.lines().peekable();
    while let Some(line) = lines.next() {
        match kind(line) {
            Line::Blank if text.ends_with("\n\n") => {}
            Line::Blank => text.push('\n'),
            Line::Heading => text += &heading(line),
            Line::Fence => {
                let code = lines.by_ref().take_while(|line| kind(line) != Line::Fence);
                let code = String::from_iter(code.map(|line| format!("{line}\n")));
                if line.ends_with("mermaid") {
                    text += &format!("(See the diagram in {}.)\n", page.path.display());
                } else {
                    text += &code;
                }
            }
            Line::Row => {
                let rest = from_fn(|| lines.next_if(|line| kind(line) == Line::Row));
                // The second row only separates the header from the body.
                let rows = once(line).chain(rest.skip(1)).map(|row| cells(&links.plain(row)));
                text += &table(&Vec::from_iter(rows), width);
            }
            Line::Item | Line::Text => {
                let (marker, first) = split_marker(line);
                let rest = from_fn(|| lines.next_if(|line| kind(line) == Line::Text));
                let parts = once(first).chain(rest).map(|line| line.trim_start_matches([' ', '>']));
                text += &wrap(marker, &links.plain(&Vec::from_iter(parts).join(" ")), width);
            }
        }
    }
    if !links.notes.is_empty() {
        text.push('\n');
    }
    for (number, note) in (1..).zip(&links.notes) {
        text += &format!("[{number}] {note}\n");
    }
    text
}

/// Wraps `text` after `marker`, and indents the further lines by the marker's width.
pub(super) fn wrap(marker: &str, text: &str, width: usize) -> String {
    let mut is_code = false;
    let words = text.split(|character| {
        is_code ^= character == '`';
        character == ' ' && !is_code
    });
    let indent = columns(marker);
    let mut lines: Vec<String> = Vec::new();
    for word in words.filter(|word| !word.is_empty()) {
        match lines.last_mut() {
            Some(line) if indent + columns(line) + columns(word) < width => {
                line.push(' ');
                line.push_str(word);
            }
            _ => lines.push(word.to_owned()),
        }
    }
    format!("{marker}{}\n", lines.join(&format!("\n{:indent$}", "")))
}

#[derive(PartialEq)]
enum Line {
    /// An empty line, or a picture.
    Blank,
    Heading,
    Fence,
    Row,
    Item,
    Text,
}

fn kind(line: &str) -> Line {
    match line.trim_start() {
        line if line.is_empty() || line.starts_with("![") => Line::Blank,
        line if line.starts_with('#') => Line::Heading,
        line if line.starts_with("```") => Line::Fence,
        line if line.starts_with('|') => Line::Row,
        line if split_marker(line).0.is_empty() => Line::Text,
        _ => Line::Item,
    }
}

/// Splits a line after its indentation and its bullet or number, if it has one.
fn split_marker(line: &str) -> (&str, &str) {
    let text = line.trim_start();
    let numbered = text.trim_start_matches(|c: char| c.is_ascii_digit()).strip_prefix(". ");
    let rest = text.strip_prefix("- ").or(numbered).unwrap_or(text);
    line.split_at(line.len() - rest.len())
}

fn heading(line: &str) -> String {
    let (level, title) = line.split_once(' ').unwrap_or(("", line));
    let rule = match level {
        "#" => "=",
        "##" => "-",
        _ => ".",
    };
    format!("{title}\n{}\n", rule.repeat(columns(title)))
}

fn cells(row: &str) -> Vec<String> {
    let mut previous = ' ';
    let cells = row.trim().trim_matches('|').split(|character| {
        let is_border = character == '|' && previous != '\\';
        previous = character;
        is_border
    });
    cells.map(|cell| cell.trim().replace("\\|", "|")).collect()
}

/// Aligns the columns if they fit, and otherwise lists each row's cells with their headers.
fn table(rows: &[Vec<String>], width: usize) -> String {
    let Some((header, body)) = rows.split_first() else { return String::new() };
    let widths = Vec::from_iter((0..header.len()).map(|column| {
        let cells = rows.iter().filter_map(|row| row.get(column));
        cells.map(|cell| columns(cell)).max().unwrap_or(0)
    }));
    let align = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths).map(|(cell, &width)| format!("{cell:width$}  "));
        format!("{}\n", String::from_iter(cells).trim_end())
    };
    let rule = align(&widths.iter().map(|width| "-".repeat(*width)).collect());
    if columns(rule.trim_end()) <= width {
        return [align(header), rule].into_iter().chain(body.iter().map(align)).collect();
    }
    let records = body.iter().map(|row| {
        let cells = header.iter().zip(row).filter(|(_, cell)| !cell.is_empty());
        String::from_iter(cells.enumerate().map(|(index, (name, cell))| {
            let marker = if index == 0 { "- " } else { "  " };
            wrap(marker, format!("{name}: {cell}").trim_start_matches(": "), width)
        }))
    });
    Vec::from_iter(records).join("\n")
}

fn columns(text: &str) -> usize {
    text.chars().count()
}

/// Collects the targets of one page's links.
struct Links<'a> {
    page: &'a ManualPage,
    pages: &'a [&'a ManualPage],
    notes: Vec<String>,
}

impl Links<'_> {
    /// Replaces each link with its label and the number of its note.
    fn plain(&mut self, mut rest: &str) -> String {
        let mut text = String::new();
        while let Some((before, after)) = rest.split_once("](")
            && let Some((target, after)) = after.split_once(')')
            && let Some(start) = label_start(before)
        {
            text += &before[..start];
            text += &before[start + 1..];
            if let Some(number) = self.note(target) {
                text += &format!("[{number}]");
            }
            rest = after;
        }
        text + rest
    }

    /// Returns the number of the note for `target`, or `None` if it is on this page.
    fn note(&mut self, target: &str) -> Option<usize> {
        let file = target.split('#').next().filter(|file| !file.is_empty())?;
        let mut path = self.page.path.parent()?.to_owned();
        for part in Path::new(file) {
            if part == ".." {
                path.pop();
            } else {
                path.push(part);
            }
        }
        let note = match self.pages.iter().find(|page| page.path == path) {
            Some(page) => format!("raftpool help {}", page.topic),
            None if target.contains("://") => target.to_owned(),
            None => path.display().to_string(),
        };
        let index = self.notes.iter().position(|known| *known == note).unwrap_or_else(|| {
            self.notes.push(note);
            self.notes.len() - 1
        });
        Some(index + 1)
    }
}

/// Finds the bracket that opens the label with which `text` ends; a label can contain brackets.
fn label_start(text: &str) -> Option<usize> {
    let mut depth = 1;
    text.rfind(|character| {
        depth += i32::from(character == ']') - i32::from(character == '[');
        depth == 0
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &'static str, width: usize) -> String {
        let page = ManualPage { topic: "a", path: "docs/setup/a.md".into(), summary: "", text };
        let runbook = ManualPage { topic: "B", path: "ops/B.md".into(), ..page };
        render(&page, &[&runbook], width)
    }

    #[test]
    fn prose_is_wrapped_and_code_is_not() {
        let text = "# Title\n\nOne.\nTwo three four five.\n\n![A picture](a.png)\n\n\
                    1. Run `raftpool payout status` now.\n   Then:\n   ```sh\n   # a b c d e f g h\n   ```\n\
                    2. Wait.\n";
        let expected = "Title\n=====\n\nOne. Two three\nfour five.\n\n\
                        1. Run\n   `raftpool payout status`\n   now. Then:\n   # a b c d e f g h\n\
                        2. Wait.\n";
        assert_eq!(shown(text, 14), expected);
    }

    #[test]
    fn table_becomes_a_list_if_it_does_not_fit() {
        let text = "| Key | Meaning |\n|---|---|\n| a\\|b | Either one |\n| other | |\n";
        let aligned = "Key    Meaning\n-----  ----------\na|b    Either one\nother\n";
        assert_eq!(shown(text, 17), aligned);
        assert_eq!(shown(text, 16), "- Key: a|b\n  Meaning:\n  Either one\n\n- Key: other\n");
    }

    #[test]
    fn links_lead_to_commands_files_or_urls() {
        let text = "[`[x]`](../../ops/B.md#fix) [y](../c.md) [z](#z) [B](../../ops/B.md) \
                    ([w](https://w.example/#w))";
        let expected = "`[x]`[1] y[2] z B[1] (w[3])\n\n\
                        [1] raftpool help B\n[2] docs/c.md\n[3] https://w.example/#w\n";
        assert_eq!(shown(text, 80), expected);
    }
}
