//! Reports how much memory a node has allocated and not freed.

use std::io::Write;
use std::os::unix::net::UnixListener;
use std::path::Path;

use anyhow::{Context, Result};
use tokio::io::AsyncReadExt;
use tokio::net::UnixStream;

/// Path of the socket that the node creates.
pub const SOCKET_VARIABLE: &str = "RAFTPOOL_TEST_HEAP_SOCKET";

/// Sends a new measurement to each client of the socket, if the environment names one.
pub fn serve(allocated_bytes: fn() -> u64) {
    let Some(socket) = std::env::var_os(SOCKET_VARIABLE) else { return };
    let listener = UnixListener::bind(socket).expect("the test names an unused path");
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            // The client reports a missing response.
            let _ = client.write_all(&allocated_bytes().to_be_bytes());
        }
    });
}

/// Requests a measurement. Fails unless a running `raftpool-under-test` serves the socket.
pub async fn allocated_kib(socket: &Path) -> Result<u64> {
    let mut stream = UnixStream::connect(socket)
        .await
        .context("cannot measure the heap: expected a running raftpool-under-test")?;
    Ok(stream.read_u64().await? >> 10)
}
