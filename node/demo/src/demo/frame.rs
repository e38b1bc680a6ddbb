//! Fits the demo's screen into a terminal.

use raftpool_server::terminal::formatting::sanitize;

/// Limits the events on a tall terminal, where they would otherwise dominate the screen.
pub(super) const EVENT_ROWS_MAX: usize = 12;

/// The size of a terminal, in characters.
#[derive(Debug, Clone, Copy)]
pub(super) struct Size {
    pub(super) columns: usize,
    pub(super) rows: usize,
}

impl Size {
    pub(super) const STANDARD: Self = Self { columns: 80, rows: 24 };

    /// Returns the size of the terminal on standard output, or 80x24 if it reports none.
    pub(super) fn from_terminal() -> Self {
        match rustix::termios::tcgetwinsize(std::io::stdout()) {
            Ok(size) if size.ws_col > 1 && size.ws_row > 1 => {
                Self { columns: size.ws_col.into(), rows: size.ws_row.into() }
            }
            _ => Self::STANDARD,
        }
    }

    /// Returns an upper bound on the rows that a line occupies. Wrapping is left to the terminal,
    /// so that long links stay intact.
    fn rows_needed(self, line: &str) -> usize {
        let visible = without_styles(line);
        if visible.is_ascii() {
            return visible.len().div_ceil(self.columns).max(1);
        }
        // A non-ASCII character may be two columns wide, which can leave the last column empty.
        let widths = visible.chars().map(|it| if it.is_ascii() { 1 } else { 2 });
        widths.sum::<usize>().div_ceil(self.columns - 1)
    }
}

/// An ANSI text style.
#[derive(Clone, Copy)]
pub(super) enum Style {
    Bold = 1,
    Dim = 2,
    Red = 31,
    Green = 32,
    Yellow = 33,
    Cyan = 36,
}

impl Style {
    pub(super) fn apply(self, text: &str) -> String {
        format!("\x1b[{}m{text}\x1b[0m", self as u8)
    }
}

/// Removes the escape sequences added by [`Style::apply`].
pub(super) fn without_styles(text: &str) -> String {
    let mut parts = text.split('\x1b');
    let first = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.split_once('m').map_or("", |(_, text)| text));
    std::iter::once(first).chain(rest).collect()
}

/// Renders as much of `header` as fits, followed by the newest `events` that fit. The last row
/// stays empty for the cursor, so the terminal never scrolls.
pub(super) fn fit(header: Vec<String>, events: &[String], size: Size) -> String {
    let mut free_rows = size.rows - 1;
    let mut lines = take_rows(header.into_iter(), &mut free_rows, size);
    free_rows = free_rows.min(EVENT_ROWS_MAX);
    // Truncate an event that exceeds the available rows, or it would hide the earlier events too.
    let rows_max = free_rows;
    let newest_first = events.iter().rev().map(|event| {
        let mut event = sanitize(event);
        while size.rows_needed(&event) > rows_max && event.pop().is_some() {}
        event
    });
    let newest_first = take_rows(newest_first, &mut free_rows, size);
    lines.extend(newest_first.into_iter().rev());
    lines.iter().flat_map(|line| [line, "\n"]).collect()
}

fn take_rows(lines: impl Iterator<Item = String>, free: &mut usize, size: Size) -> Vec<String> {
    let fitting = lines.take_while(|line| {
        let left = free.checked_sub(size.rows_needed(line));
        *free = left.unwrap_or(0);
        left.is_some()
    });
    fitting.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: Size = Size { columns: 10, rows: 5 };

    fn fitted(header: &[&str], events: &[&str]) -> String {
        let owned = |lines: &[&str]| Vec::from_iter(lines.iter().map(ToString::to_string));
        fit(owned(header), &owned(events), SMALL)
    }

    #[test]
    fn newest_events_fill_rows_below_header() {
        assert_eq!(fitted(&["url"], &["1", "2", "3", "4"]), "url\n2\n3\n4\n");
        assert_eq!(fitted(&["1", "2", "3", "4", "5"], &["a"]), "1\n2\n3\n4\n");
    }

    #[test]
    fn row_count_includes_wrapping_and_wide_chars_but_not_styles() {
        let url = Style::Cyan.apply("0123456789");
        let expected = format!("{url}\n2\n0123456789a\n");
        assert_eq!(fitted(&[&url], &["1", "2", "0123456789a"]), expected);
        let wide = "地下室地下室";
        assert_eq!(fitted(&["url"], &["1", "2", wide]), format!("url\n2\n{wide}\n"));
    }

    #[test]
    fn events_are_truncated_and_sanitized() {
        let cut = format!("url\n{}\n", "x".repeat(30));
        assert_eq!(fitted(&["url"], &[&"x".repeat(500)]), cut);
        assert_eq!(fitted(&["url"], &["a\nb\x1b[H"]), "url\na b [H\n");
    }
}
