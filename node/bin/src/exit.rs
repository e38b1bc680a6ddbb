//! Ends the process without running static destructors.
//!
//! RocksDB's destructors require that no other thread is inside it, but a command does not wait for
//! blocking work such as a backup, a scrub or a verification. That work survives a kill at any point,
//! so it may simply end with the process.

use std::io::Write;
use std::panic::{UnwindSafe, catch_unwind};
use std::process::ExitCode;

/// Rust's own exit code after a panic in `main`.
const EXIT_PANIC: u8 = 101;

/// Runs `command`, and exits with its code.
#[expect(unsafe_code)]
pub(crate) fn after(command: impl FnOnce() -> ExitCode + UnwindSafe) -> ! {
    let code = catch_unwind(command).ok();
    // `ExitCode` can be compared, but not converted to a number.
    let number = (0..=u8::MAX).find(|number| Some(ExitCode::from(*number)) == code);
    // Only a panic leaves output behind, and the exit code already reports a failure then.
    let _ = std::io::stdout().flush();
    // SAFETY: `_exit` takes no pointer, and runs no other code of this process.
    unsafe { libc::_exit(number.unwrap_or(EXIT_PANIC).into()) }
}
