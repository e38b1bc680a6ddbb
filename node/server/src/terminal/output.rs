//! Command output that tolerates a closed pipe.
//!
//! The standard `print!` panics when the reader closes the pipe, as `head` and `less` do. These
//! macros replace it in this crate and in those that import it with `#[macro_use]`. After the pipe
//! closes, output is discarded, the command still completes its work, and commands that run
//! indefinitely exit (`closed`).

use std::fmt::Arguments;
use std::io::{self, ErrorKind, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

use tokio::sync::watch;

/// The first error from writing to standard output.
static FIRST_ERROR: OnceLock<io::Error> = OnceLock::new();
/// Whether the reader of standard output has closed it.
static CLOSED: OnceLock<watch::Sender<bool>> = OnceLock::new();
/// Whether standard output is reserved for a JSON value.
static IS_DIVERTED: AtomicBool = AtomicBool::new(false);
/// The `raftpool` commands that the output has named.
static SUGGESTED: Mutex<Vec<String>> = Mutex::new(Vec::new());
const SUGGESTED_MAX: usize = 100;

/// Prints to standard output.
#[macro_export]
macro_rules! print {
    ($($text:tt)*) => { $crate::terminal::output::print(format_args!($($text)*)) };
}

/// Prints a line to standard output.
#[macro_export]
macro_rules! println {
    () => { $crate::terminal::output::print(format_args!("\n")) };
    ($($text:tt)*) => { $crate::terminal::output::print(format_args!("{}\n", format_args!($($text)*))) };
}

/// Prints a line to standard error.
#[macro_export]
macro_rules! eprintln {
    ($($text:tt)*) => { $crate::terminal::output::print_error(format_args!($($text)*)) };
}

/// Sends all that the macros print to standard error. Only [`Output`] then writes standard output.
pub fn divert_messages() {
    IS_DIVERTED.store(true, Ordering::Relaxed);
}

pub fn print(text: Arguments<'_>) {
    if IS_DIVERTED.load(Ordering::Relaxed) {
        write_error(text.to_string());
    } else if FIRST_ERROR.get().is_none() {
        // The error is recorded, and reported by `finish`.
        let _ = Output.write_all(remember_commands(text.to_string()).as_bytes());
    }
}

/// Prints a line to standard error.
pub fn print_error(text: Arguments<'_>) {
    write_error(format!("{text}\n"));
}

/// Ignores errors, because there is nowhere to report them.
fn write_error(text: String) {
    let _ = crate::log_queue::Stderr.write_all(remember_commands(text).as_bytes());
}

/// Returns the commands that were printed in backticks or on a line of their own.
pub fn suggested_commands() -> Vec<String> {
    SUGGESTED.lock().map(|commands| commands.clone()).unwrap_or_default()
}

fn remember_commands(text: String) -> String {
    if let Ok(mut commands) = SUGGESTED.lock() {
        let parts = text.split(['`', '\n']).map(str::trim);
        let found = parts.filter(|part| part.starts_with("raftpool ")).map(str::to_owned);
        let room = SUGGESTED_MAX - commands.len();
        commands.extend(found.take(room));
    }
    text
}

/// Standard output, for streaming writers.
pub struct Output;

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        record_error(io::stdout().write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        record_error(io::stdout().flush())
    }
}

fn record_error<T>(result: io::Result<T>) -> io::Result<T> {
    result.map_err(|error| {
        let kind = error.kind();
        if kind == ErrorKind::Interrupted {
            // The caller retries.
            return error;
        }
        if kind == ErrorKind::BrokenPipe {
            closed_sender().send_replace(true);
        }
        // Only the first error is informative.
        let _ = FIRST_ERROR.set(error);
        kind.into()
    })
}

fn closed_sender() -> &'static watch::Sender<bool> {
    CLOSED.get_or_init(|| watch::Sender::new(false))
}

/// Returns whether the reader of standard output has closed it.
pub fn is_closed() -> bool {
    *closed_sender().borrow()
}

/// Waits until the reader of standard output has closed it. This is detected only on a write.
pub(crate) async fn closed() {
    // The sender is never dropped.
    let _ = closed_sender().subscribe().wait_for(|is_closed| *is_closed).await;
}

/// Flushes standard output.
///
/// # Errors
/// Fails if any write failed for a reason other than a closed pipe, such as a full disk.
pub fn finish() -> io::Result<()> {
    let _ = Output.flush();
    match FIRST_ERROR.get() {
        Some(error) if error.kind() != ErrorKind::BrokenPipe => {
            Err(io::Error::new(error.kind(), error.to_string()))
        }
        _ => Ok(()),
    }
}
