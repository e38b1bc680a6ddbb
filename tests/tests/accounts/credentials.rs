//! Tests a configuration that uses the wallet's password file for the mail server.

use std::io::ErrorKind;
use std::net::TcpListener;

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::TestBrowser;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{Pool, PoolOptions};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn wallet_password_is_never_sent_to_mail_server() -> Result<()> {
    let server = TcpListener::bind("127.0.0.1:0")?;
    server.set_nonblocking(true)?;
    let pool = Pool::start(PoolOptions {
        has_accounts: true,
        sections: format!(
            "[notices.mail]\nhost = \"127.0.0.1\"\nport = {}\nfrom = \"pool@pool.example\"\n\
             username = \"pool\"\npassword_file = \"wallet-password\"\n",
            server.local_addr()?.port()
        ),
        ..PoolOptions::default()
    })
    .await?;
    ensure_contains(&pool.node_log(), "notification channel disabled")?;

    let file = pool.config_file().display().to_string();
    for args in [
        &["config", "check", &file][..],
        &["doctor", &file],
        &["notice", "test", &file, "--to=miner@example.org"],
    ] {
        let output = run(args)?;
        ensure!(!output.status.success(), "{args:?} succeeded");
        let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
        ensure_contains(&printed, "the same secret as wallet.password_file")?;
    }

    let api = pool.node.addresses().context("no API")?.api;
    let mut browser = TestBrowser::register(api, "miner").await?;
    let contact = json!({"way": "mail", "to": "miner@example.org"});
    let reply = browser.send("POST", "/contacts", contact).await?;
    ensure!((400..500).contains(&reply.status), "{reply:?}");
    let connection = server.accept().map(drop).map_err(|error| error.kind());
    ensure!(connection == Err(ErrorKind::WouldBlock), "{connection:?}");
    Ok(())
}
