//! Lets a node live through weeks in minutes, at mainnet's difficulty.
//!
//! For each duration that arrives on a socket, the node trusts its clock file, runs the duties that
//! become due, and then responds. Its shares are large, and a cheap hash decides which are blocks.

use std::io;

use raftpool_server::node::TestHooks;
use raftpool_server::system::trust_shifted_clock;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};

/// Path of the socket.
pub const SOCKET_VARIABLE: &str = "RAFTPOOL_TEST_TIME_LAPSE_SOCKET";

/// Returns whether a share is a block, given the first byte of its block hash.
pub fn is_block(first_byte: u8) -> bool {
    first_byte < 16
}

pub(super) fn install(socket: &str, hooks: &mut TestHooks) -> io::Result<()> {
    hooks.configure_mining = Some(|config| {
        config.limits.window_shares_min = 16;
        config.mock_hash = Some(mock_hash);
    });
    // An earlier process leaves its socket behind.
    let _ = std::fs::remove_file(socket);
    let listener = UnixListener::bind(socket)?;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            if let Err(error) = serve(stream).await {
                tracing::warn!(%error, "cannot skip time");
            }
        }
    });
    Ok(())
}

/// A XELIS share's fingerprint is the start of its block hash.
fn mock_hash(fingerprint: u128) -> [u8; 32] {
    if is_block(fingerprint.to_be_bytes()[0]) { [0; 32] } else { [0xff; 32] }
}

async fn serve(mut stream: UnixStream) -> io::Result<()> {
    let duration_ms = stream.read_u64().await?;
    trust_shifted_clock();
    raftpool_leader::time::skip(duration_ms).await;
    stream.write_u8(0).await
}
