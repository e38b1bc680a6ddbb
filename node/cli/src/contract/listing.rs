//! Lists that are printed page by page, so that their memory does not grow with the pool.

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

use raftpool_server::terminal::output::{self, Output};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Report, is_json};

/// Whether standard output has the start of a JSON list, which the result or the error must end.
static IS_OPEN: AtomicBool = AtomicBool::new(false);

/// The `items` of a command's result. The fields of its report follow them in the same JSON object,
/// and so does the error if a later page fails.
#[derive(Debug)]
pub(crate) struct Listing {
    count: usize,
}

impl Listing {
    /// Starts the command's only list.
    pub(crate) fn begin() -> Self {
        if is_json() {
            IS_OPEN.store(true, Ordering::Relaxed);
            write("{\"items\": [");
        }
        Self { count: 0 }
    }

    /// Prints a page. `describe` returns its text, and is told whether it is the first, which needs
    /// the headings. Returns whether anybody still reads the output.
    pub(crate) fn page<T: Serialize>(
        &mut self,
        items: &[T],
        describe: impl FnOnce(bool) -> String,
    ) -> bool {
        if is_json() {
            let lines = items.iter().zip(self.count..).map(|(item, position)| {
                format!("{}\n  {}", if position == 0 { "" } else { "," }, json!(item))
            });
            write(&String::from_iter(lines));
        } else if !items.is_empty() {
            print!("{}", describe(self.count == 0));
        }
        self.count += items.len();
        !output::is_closed()
    }

    /// Returns the number of items printed so far.
    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// Ends the command, with `if_empty` as the text of an empty list.
    pub(crate) fn finish(self, if_empty: &str) -> Report {
        Report::new(if self.count == 0 { if_empty } else { "" }, json!({}))
    }
}

/// Prints the command's JSON value, or adds its fields to the list that has begun.
pub(super) fn print_json(value: &Value) {
    if !IS_OPEN.swap(false, Ordering::Relaxed) {
        return write(&format!("{value:#}\n"));
    }
    let fields = value.as_object().into_iter().flatten();
    let fields = fields.map(|(name, value)| format!(", {}: {value}", json!(name)));
    write(&format!("\n]{}}}\n", String::from_iter(fields)));
}

fn write(text: &str) {
    // The error is recorded, and reported by `output::finish`.
    let _ = Output.write_all(text.as_bytes());
}
