//! Formats the subset of Markdown that the manual uses as plain text for a terminal.
//!
//! Code is never wrapped, so that it can be pasted. Links become numbered notes at the end.

use std::mem::take;
use std::path::Path;

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Options, Parser, Tag, TagEnd};
use raftpool_server::embedded::ManualPage;
use raftpool_server::terminal::formatting;

/// Formats `page` for `width` columns. A link to one of `pages` becomes the command that shows it.
pub(super) fn render(page: &ManualPage, pages: &[&ManualPage], width: usize) -> String {
    let mut links = Links { page, pages, notes: Vec::new() };
    let mut layout = Layout { width, ..Layout::default() };
    let mut note = None;
    let mut events = Parser::new_ext(page.text, Options::ENABLE_TABLES).into_offset_iter();
    while let Some((event, range)) = events.next() {
        match event {
            Event::Text(text) | Event::InlineHtml(text) => layout.inline += &text,
            Event::Code(code) => layout.inline += &format!("`{code}`"),
            Event::SoftBreak | Event::HardBreak => layout.inline.push(' '),
            Event::Start(Tag::Strong) | Event::End(TagEnd::Strong) => layout.inline += "**",
            Event::Start(Tag::Emphasis) | Event::End(TagEnd::Emphasis) => layout.inline.push('*'),
            Event::Start(Tag::Link { dest_url, .. }) => note = links.note(&dest_url),
            Event::End(TagEnd::Link) => layout.inline.extend(note.map(|it| format!("[{it}]"))),
            Event::Start(Tag::Image { .. }) => {
                events.find(|(event, _)| *event == Event::End(TagEnd::Image));
            }
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(name))) if &*name == "mermaid" => {
                events.find(|(event, _)| *event == Event::End(TagEnd::CodeBlock));
                layout.start(&Tag::Paragraph, page.text.split_at(range.start));
                layout.text += &format!("(See the diagram in {}.)\n", page.path.display());
            }
            Event::Start(block) => layout.start(&block, page.text.split_at(range.start)),
            Event::End(block) => layout.end(block),
            _ => {}
        }
    }
    let mut text = layout.text;
    if !links.notes.is_empty() {
        text.push('\n');
    }
    for (number, note) in (1..).zip(&links.notes) {
        text += &format!("[{number}] {note}\n");
    }
    text
}

/// Wraps `text` after `marker`, and indents the further lines by the marker's width.
pub(crate) fn wrap(marker: &str, text: &str, width: usize) -> String {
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

/// Arranges the blocks of a page.
#[derive(Default)]
struct Layout {
    width: usize,
    /// The finished lines.
    text: String,
    /// The content of the current block or cell.
    inline: String,
    /// The bullet or number of each open list item, or as many spaces once it has been written.
    markers: Vec<String>,
    cells: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Layout {
    /// Starts a block between the Markdown `before` and `after`, which decides spacing and numbering.
    fn start(&mut self, block: &Tag<'_>, (before, after): (&str, &str)) {
        self.end_paragraph();
        if before.trim_end_matches(' ').ends_with("\n\n") && !self.text.ends_with("\n\n") {
            self.text.push('\n');
        }
        if *block == Tag::Item {
            self.markers.extend(after.split_whitespace().next().map(|it| format!("{it} ")));
        }
    }

    fn end(&mut self, block: TagEnd) {
        match block {
            TagEnd::Heading(level) => self.text += &heading(level, &take(&mut self.inline)),
            TagEnd::CodeBlock => {
                for line in take(&mut self.inline).lines() {
                    let line = self.take_prefix() + line;
                    self.text += &format!("{}\n", line.trim_end());
                }
            }
            TagEnd::TableCell => self.cells.push(take(&mut self.inline)),
            TagEnd::TableHead | TagEnd::TableRow => self.rows.push(take(&mut self.cells)),
            TagEnd::Table => self.text += &table(&take(&mut self.rows), self.width),
            TagEnd::Item => {
                self.end_paragraph();
                self.markers.pop();
            }
            _ => self.end_paragraph(),
        }
    }

    fn end_paragraph(&mut self) {
        if !self.inline.is_empty() {
            let prefix = self.take_prefix();
            self.text += &wrap(&prefix, &take(&mut self.inline), self.width);
        }
    }

    /// Returns what precedes the next line in a list.
    fn take_prefix(&mut self) -> String {
        let prefix = self.markers.concat();
        for marker in &mut self.markers {
            *marker = " ".repeat(marker.len());
        }
        prefix
    }
}

fn heading(level: HeadingLevel, title: &str) -> String {
    let rule = match level {
        HeadingLevel::H1 => "=",
        HeadingLevel::H2 => "-",
        _ => ".",
    };
    format!("{title}\n{}\n", rule.repeat(columns(title)))
}

/// Aligns the columns if they fit, and otherwise lists each row's cells with their headers.
fn table(rows: &[Vec<String>], width: usize) -> String {
    let Some((header, body)) = rows.split_first() else { return String::new() };
    let widths = comfy_table::Table::new().add_rows(rows).column_max_content_widths();
    let rule = Vec::from_iter(widths.into_iter().map(|width| "-".repeat(width.into())));
    if rule.join("  ").len() <= width {
        return formatting::table(&[&[header.clone(), rule], body].concat());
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
