//! Tests a configuration that uses the wallet's password file for the mail server.

use std::io::ErrorKind;
use std::net::TcpListener;

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::Visitor;
use raftpool_tests::command::{holds, run};
use raftpool_tests::processes::{Pool, PoolOptions};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn the_wallet_password_never_reaches_the_mail_server_and_the_node_still_runs() -> Result<()> {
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
    holds(&pool.node_log(), "notification channel disabled")?;

    let file = pool.config_file().display().to_string();
    for words in [
        &["config", "check", &file][..],
        &["doctor", &file],
        &["notice", "test", &file, "--to=miner@example.org"],
    ] {
        let output = run(words)?;
        ensure!(!output.status.success(), "{words:?} succeeded");
        let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
        holds(&printed, "the same secret as wallet.password_file")?;
    }

    let api = pool.node.addresses().context("no API")?.api;
    let mut visitor = Visitor::register(api, "miner").await?;
    let contact = json!({"way": "mail", "to": "miner@example.org"});
    let reply = visitor.send("POST", "/contacts", contact).await?;
    ensure!((400..500).contains(&reply.status), "{reply:?}");
    let connection = server.accept().map(drop).map_err(|error| error.kind());
    ensure!(connection == Err(ErrorKind::WouldBlock), "{connection:?}");
    Ok(())
}
