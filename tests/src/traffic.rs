//! The kernel's count of the bytes that nodes exchange.

use std::collections::HashMap;
use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};

/// The IPv4 and TCP headers of a segment, with timestamps.
const HEADER_BYTES: f64 = 52.0;

/// The bytes of each connection so far, in both directions and with headers.
pub struct Traffic(HashMap<String, f64>);

impl Traffic {
    /// Reads the counters of the open connections to `listeners`.
    pub async fn read(listeners: &[SocketAddr]) -> Result<Self> {
        let listeners = Vec::from_iter(listeners.iter().map(|address| format!("src {address}")));
        let mut command = tokio::process::Command::new("ss");
        command.args(["-tinHO", "state", "established", &listeners.join(" or ")]);
        let output = command.output().await.context("run `ss`, which is part of iproute2")?;
        ensure!(output.status.success(), "ss: {}", String::from_utf8_lossy(&output.stderr));
        let connection = |line: &str| {
            let count = |name| {
                let value = line.split_whitespace().find_map(|field| field.strip_prefix(name));
                value.and_then(|value| value.parse().ok()).unwrap_or(0.0)
            };
            let headers = HEADER_BYTES * (count("segs_out:") + count("segs_in:"));
            let ends = line.split_whitespace().skip(2).take(2).collect();
            (ends, count("bytes_sent:") + count("bytes_received:") + headers)
        };
        Ok(Self(String::from_utf8(output.stdout)?.lines().map(connection).collect()))
    }

    /// Returns the bytes since `start`, on the connections that are still open.
    pub fn bytes_since(&self, start: &Self) -> f64 {
        let sent = |(connection, bytes)| bytes - start.0.get(connection).unwrap_or(&0.0);
        self.0.iter().map(sent).sum()
    }
}
