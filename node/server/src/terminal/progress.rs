//! A progress bar for long commands, drawn on standard error and only if that is a terminal.

use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

/// Keeps the elapsed time moving between updates.
const TICK_INTERVAL: Duration = Duration::from_millis(250);

/// A bar that is erased when it is dropped. Drop it before printing the command's result.
pub struct Progress(ProgressBar);

impl Progress {
    /// Creates a bar for `total` bytes.
    pub fn bytes(action: &str, total: u64) -> Self {
        let template = "{msg} [{wide_bar}] {bytes}/{total_bytes}, {eta} left";
        Self::new(action, total, template)
    }

    /// Creates a bar for `total` items, such as records.
    pub fn items(action: &str, total: u64) -> Self {
        let template = "{msg} [{wide_bar}] {human_pos}/{human_len}, {eta} left";
        Self::new(action, total, template)
    }

    /// Creates a spinner for work of unknown length.
    pub fn waiting(action: &str) -> Self {
        Self::new(action, 0, "{spinner} {msg}, {elapsed}")
    }

    fn new(action: &str, total: u64, template: &str) -> Self {
        let style = ProgressStyle::with_template(template);
        let style = style.unwrap_or_else(|_| ProgressStyle::default_bar());
        let bar = ProgressBar::new(total)
            .with_style(style.progress_chars("=> "))
            .with_message(action.to_owned());
        if !bar.is_hidden() {
            bar.enable_steady_tick(TICK_INTERVAL);
        }
        Self(bar)
    }

    pub fn advance(&self, amount: u64) {
        self.0.inc(amount);
    }

    pub fn set(&self, done: u64, total: u64) {
        self.0.set_length(total);
        self.0.set_position(done);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}
