//! Line-based I/O that mimics real miners.

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, ReadHalf, WriteHalf};

use super::{Disconnected, READ_TIMEOUT};
use crate::Wire;

/// The read size of Boost's stream buffer (`basic_streambuf.hpp`).
const BOOST_READ_BYTES: usize = 512;

/// A line-based connection.
pub(super) struct Lines {
    reader: BufReader<ReadHalf<Box<dyn Wire>>>,
    writer: WriteHalf<Box<dyn Wire>>,
}

impl Lines {
    pub(super) fn over(wire: Box<dyn Wire>) -> Self {
        let (reader, writer) = tokio::io::split(wire);
        Self { reader: BufReader::new(reader), writer }
    }

    pub(super) async fn send(&mut self, line: &str) -> Result<(), Disconnected> {
        let line = format!("{line}\n");
        self.writer.write_all(line.as_bytes()).await.map_err(|_| Disconnected)?;
        self.writer.flush().await.map_err(|_| Disconnected)
    }

    /// Reads the next line like Boost's `read_until` with a fresh buffer, discarding any bytes read
    /// past the line. The next call may therefore return the tail of a line.
    pub(super) async fn next_with_fresh_buffer(&mut self) -> Result<String, Disconnected> {
        assert!(self.reader.buffer().is_empty(), "a miner reads in one way");
        let mut buffer = Vec::new();
        loop {
            let mut chunk = [0; BOOST_READ_BYTES];
            let read = self.reader.get_mut().read(&mut chunk);
            let read = tokio::time::timeout(READ_TIMEOUT, read).await;
            match read.expect("no line came in time") {
                Ok(0) | Err(_) => return Err(Disconnected),
                Ok(size) => buffer.extend_from_slice(&chunk[..size]),
            }
            if let Some(end) = buffer.iter().position(|byte| *byte == b'\n') {
                return Ok(String::from_utf8_lossy(&buffer[..end]).into_owned());
            }
        }
    }

    /// Returns the next line without its terminator.
    pub(super) async fn next(&mut self) -> Result<String, Disconnected> {
        let mut line = String::new();
        let read = tokio::time::timeout(READ_TIMEOUT, self.reader.read_line(&mut line)).await;
        match read.expect("no line came in time") {
            Ok(0) | Err(_) => Err(Disconnected),
            // A killed pool may leave a partial line.
            Ok(_) if !line.ends_with('\n') => Err(Disconnected),
            Ok(_) => {
                assert!(!line.ends_with("\r\n"), "{line:?}");
                line.pop();
                Ok(line)
            }
        }
    }
}
