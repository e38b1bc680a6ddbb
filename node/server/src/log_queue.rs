//! Keeps a node running while nobody reads its standard error.
//!
//! A write to a full pipe, socket or terminal blocks, so lines go through a bounded queue and a
//! thread of their own. A regular file is written directly, so that a crash loses no line.

use std::backtrace::Backtrace;
use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use rustix::fs::{FileType, fstat};

/// Maximum size of the queued lines. Further lines are dropped and counted.
const QUEUED_BYTES_MAX: usize = 4 << 20;
/// How long an exiting process waits for the reader.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

static QUEUE: OnceLock<Arc<LogQueue>> = OnceLock::new();

/// Standard error, through the queue once [`install`] has started it. Each write is kept or dropped
/// as a whole.
pub(crate) struct Stderr;

impl Write for Stderr {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match QUEUE.get() {
            Some(queue) => queue.push(bytes),
            None => io::stderr().write_all(bytes)?,
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Starts the queue, unless standard error is a regular file. Fails if no thread can be started.
pub fn install() -> io::Result<()> {
    let kind = fstat(io::stderr()).map(|status| FileType::from_raw_mode(status.st_mode));
    if kind == Ok(FileType::RegularFile) {
        return Ok(());
    }
    let report = |lines: u64| tracing::warn!(lines, "dropped log lines that were not read in time");
    let queue = LogQueue::start(io::stderr(), report)?;
    QUEUE.get_or_init(|| queue);
    // The default hook writes directly, and would block the panicking thread.
    std::panic::set_hook(Box::new(|panic| {
        eprintln!("{panic}\n{}", Backtrace::capture());
        if std::thread::current().name() == Some("main") {
            flush();
        }
    }));
    Ok(())
}

/// Waits briefly until the queued lines are written. Call it before the process exits.
pub fn flush() {
    if let Some(queue) = QUEUE.get() {
        queue.flush(FLUSH_TIMEOUT);
    }
}

#[derive(Default)]
struct LogQueue {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    lines: VecDeque<Vec<u8>>,
    /// Includes the line that is being written.
    queued_bytes: usize,
    dropped_lines: u64,
}

impl LogQueue {
    /// `report` receives the number of dropped lines once the reader has caught up.
    fn start(
        mut output: impl Write + Send + 'static,
        report: impl Fn(u64) + Send + 'static,
    ) -> io::Result<Arc<Self>> {
        let queue = Arc::new(Self::default());
        let shared = queue.clone();
        std::thread::Builder::new().name("log".into()).spawn(move || {
            loop {
                if let dropped @ 1.. = shared.write_next(&mut output) {
                    report(dropped);
                }
            }
        })?;
        Ok(queue)
    }

    fn push(&self, line: &[u8]) {
        let mut state = self.state.lock();
        if state.queued_bytes + line.len() > QUEUED_BYTES_MAX {
            state.dropped_lines += 1;
            return;
        }
        state.queued_bytes += line.len();
        state.lines.push_back(line.to_vec());
        self.changed.notify_all();
    }

    /// Waits for a line and writes it. Returns the number of dropped lines to report now.
    fn write_next(&self, output: &mut impl Write) -> u64 {
        let mut state = self.state.lock();
        self.changed.wait_while(&mut state, |state| state.lines.is_empty());
        let line = state.lines.pop_front().unwrap_or_default();
        drop(state);
        // There is nowhere to report a failure.
        let _ = output.write_all(&line);
        let mut state = self.state.lock();
        state.queued_bytes -= line.len();
        if !state.lines.is_empty() {
            return 0;
        }
        self.changed.notify_all();
        std::mem::take(&mut state.dropped_lines)
    }

    fn flush(&self, timeout: Duration) {
        let mut state = self.state.lock();
        self.changed.wait_while_for(&mut state, |state| state.queued_bytes > 0, timeout);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn unread_lines_are_kept_in_order_up_to_the_limit_and_then_counted() {
        const LINE_BYTES: usize = QUEUED_BYTES_MAX / 2;
        let (mut reader, writer) = io::pipe().unwrap();
        let (sender, reports) = mpsc::channel();
        let queue = LogQueue::start(writer, move |lines| sender.send(lines).unwrap()).unwrap();
        for number in 0..5 {
            queue.push(&vec![number; LINE_BYTES]);
        }
        queue.flush(Duration::from_millis(1));

        let mut line = vec![9; LINE_BYTES];
        for number in 0..2 {
            reader.read_exact(&mut line).unwrap();
            assert!(line.iter().all(|byte| *byte == number));
        }
        assert_eq!(reports.recv(), Ok(3));
        queue.push(&[7]);
        reader.read_exact(&mut line[..1]).unwrap();
        assert_eq!(line[0], 7);
    }
}
