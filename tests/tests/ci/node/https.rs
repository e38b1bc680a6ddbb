//! The API's built-in TLS on a real node: the certificate is reloaded while the node serves
//! requests, and problems with it are reported before they affect clients.

use std::fs::{Permissions, set_permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_tests::processes::{DEADLINE, Pool, PoolOptions, executable};
use raftpool_tests::{tls, wait};
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

const EXPIRES: &str = "raftpool_api_certificate_expires_timestamp_seconds";
const FAULTS: &str = "raftpool_api_certificate_faults";

async fn connect(pool: &Pool) -> Result<TlsStream<TcpStream>> {
    let api = pool.node.addresses().context("no API")?.api;
    tls::handshake(TcpStream::connect(api).await?, pool.directory()).await
}

/// Requests `/livez` on a persistent connection and expects status 200.
async fn check_livez(stream: &mut TlsStream<TcpStream>) -> Result<()> {
    let request = format!("GET /livez HTTP/1.1\r\nHost: {}\r\n\r\n", tls::NAME);
    stream.write_all(request.as_bytes()).await?;
    let mut response = [0; 1_024];
    let read = tokio::time::timeout(DEADLINE, stream.read(&mut response)).await??;
    let response = String::from_utf8_lossy(&response[..read]);
    ensure!(response.starts_with("HTTP/1.1 200 "), "{response}");
    Ok(())
}

fn findings(pool: &Pool, variable: (&str, &str)) -> Result<String> {
    let mut command = Command::new(executable()?);
    let command = command.args(["doctor", "--output", "json"]);
    let output = command.arg(pool.config_file()).envs([variable]).output()?;
    let findings: Vec<Value> = serde_json::from_slice(&output.stdout)?;
    let tls_findings = findings.iter().filter(|finding| finding["subject"] == "api.tls");
    Ok(tls_findings.map(Value::to_string).collect())
}

fn write_certificate(directory: &Path) -> Result<()> {
    tls::write_certificate(directory)?;
    let [_, key] = tls::paths(directory);
    set_permissions(key, Permissions::from_mode(0o600))?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn certificate_is_reloaded_and_its_problems_are_reported() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    ensure!(pool.node.metric(EXPIRES).await? == 0.0);
    ensure!(connect(&pool).await.is_err(), "TLS without a certificate");
    ensure!(pool.stop_node().await, "the node did not stop cleanly");

    write_certificate(pool.directory())?;
    let [certificate, key] = tls::paths(pool.directory());
    let section = format!("{{ certificate = {certificate:?}, key = {key:?} }}");
    let variable = ("RAFTPOOL__API__TLS", section.as_str());
    pool.start_node(&[variable]).await?;
    let mut old = connect(&pool).await?;
    check_livez(&mut old).await?;
    ensure!(pool.node.metric(EXPIRES).await? > 0.0);
    ensure!(pool.node.metric(FAULTS).await? == 0.0);

    write_certificate(pool.directory())?;
    let renewed = wait::until("the new certificate is in use", DEADLINE, || async {
        Ok(connect(&pool).await.ok())
    });
    check_livez(&mut renewed.await?).await?;
    check_livez(&mut old).await?;

    let elsewhere = tempfile::tempdir()?;
    write_certificate(elsewhere.path())?;
    let [_, foreign] = tls::paths(elsewhere.path());
    std::fs::copy(foreign, &key)?;
    pool.node.wait_for_metric(FAULTS, |value| value > 0.0).await?;
    check_livez(&mut connect(&pool).await?).await?;
    let found = findings(&pool, variable)?;
    ensure!(found.contains("does not match the certificate"), "{found}");
    Ok(())
}
