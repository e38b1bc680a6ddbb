//! A wall clock with an offset read from a file, so that tests can advance time, for example past
//! midnight.
//!
//! The file is read on every clock access, so all processes that share it jump at the same moment.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context;

/// Colon-separated paths of files, each with an offset in milliseconds that is added to the system
/// time.
pub const CLOCK_FILE_VARIABLE: &str = "RAFTPOOL_TEST_CLOCK_FILE";

/// Applies the clock files to this whole process, if the variable is set.
pub fn shift_clock() {
    if std::env::var_os(CLOCK_FILE_VARIABLE).is_some() {
        raftpool::system::shift_clock(|now_ms| match offset_ms() {
            Ok(offset_ms) => now_ms.saturating_add_signed(offset_ms),
            // Abort, because a panic would only end the task that read the clock.
            Err(error) => {
                eprintln!("raftpool: the file of {CLOCK_FILE_VARIABLE}: {error}");
                std::process::abort()
            }
        });
    }
}

fn offset_ms() -> anyhow::Result<i64> {
    let files = std::env::var(CLOCK_FILE_VARIABLE)?;
    let offsets = std::env::split_paths(&files).map(|file| match std::fs::read_to_string(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(0),
        text => Ok(text?.trim().parse::<i64>()?),
    });
    offsets.sum()
}

/// Writes the offset to a clock file.
pub fn write_clock_file(file: &Path, offset_ms: i64) -> anyhow::Result<()> {
    let new = file.with_extension("new");
    std::fs::write(&new, offset_ms.to_string()).context("write the clock file")?;
    // Rename into place, so that no process reads a partial file.
    std::fs::rename(&new, file).context("place the clock file")
}
