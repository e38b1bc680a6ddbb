//! Tests that the secrets of users and operators appear in nothing that the nodes write.

use std::io::{ErrorKind, Read};
use std::net::TcpListener;
use std::ops::ControlFlow;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use flate2::read::GzDecoder;
use raftpool_ledger::state::Direction;
use raftpool_ledger::{StateError, StateRead};
use raftpool_store::{OfflineLedger, list_backups, verify_backup};
use raftpool_tests::account::{KEY_FILE, PASSWORD, TestBrowser};
use raftpool_tests::cluster::Member;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::files::files_under;
use raftpool_tests::processes::{MINERS, Pool, PoolOptions};
use raftpool_tests::scenario::{PoolView, find_block, mine_until_paid};
use serde_json::{Value, json};

use crate::fixtures::accounts::{TotpApp, api, panel, text, three_nodes};
use crate::fixtures::mail::{MailServer, RELAY_PASSWORD};

const NAME: &str = "in-plain-sight";
const MAILBOX: &str = "hidden.mailbox@mail.example";
/// The server rejects this address and quotes it in its response.
const REJECTED_MAILBOX: &str = "nobody.hidden@mail.example";
const WRONG_PASSWORD: &str = "the password of another site";

#[tokio::test(flavor = "multi_thread")]
async fn secrets_and_contacts_never_appear_in_node_output() -> Result<()> {
    let mut server = MailServer::start().await?;
    let backup = "[backup]\ndirectory = \"backups\"\nafter_payouts = false\n";
    let pool = three_nodes(server.sections() + backup).await?;
    let member = pool.member(1)?;
    let (network, node) = (&pool.network, &member.process);
    network.produce_blocks(2).await?;
    let mut browser = TestBrowser::register(api(node)?, NAME).await?;
    let mut secrets = submit_secrets(&mut browser, &mut server, &member).await?;
    let keys = std::fs::read_to_string(pool.root().join(KEY_FILE))?;
    let key = keys.trim().rsplit(':').next().context("a key")?;
    let key = key.split(' ').next().context("its digits")?;
    secrets.0.extend([key.into(), hex::decode(key)?]);

    find_block(PoolView { network, node }).await?;
    let address = format!("/addresses/{}", MINERS[0]);
    browser.send("PUT", &address, Value::Null).await?.expect(204)?;
    mine_until_paid(PoolView { network, node }).await?;
    server.mail(MAILBOX, " XEL").await?;

    let own = browser.get("/export").await?.expect(200)?.to_string();
    secrets.check_absent("the account's export", own.as_bytes(), NAME)?;
    let export = node.run_cli(&["ledger", "export"], &[])?;
    secrets.check_absent("the export", export.as_bytes(), MINERS[0])?;
    secrets.check_absent("the archive", &support_archive(&member)?, "relay-user")?;
    for member in pool.members() {
        // Reading an account forces the node's ledger to catch up.
        browser.with_node(api(&member.process)?).get("").await?.expect(200)?;
    }
    node.retry_cli(&["backup", "create"], &[]).await?;
    for member in pool.members() {
        ensure!(member.process.stop().await, "it did not stop cleanly");
        let log = member.process.log();
        secrets.check_absent("the log", log.as_bytes(), "node is listening")?;
        secrets.check_absent("a node's files", &files(member.directory())?, NAME)?;
        let ledger = OfflineLedger::open(&member.data_directory())?.context("no ledger")?;
        secrets.check_absent("the ledger", &ledger.read(records)?, NAME)?;
    }
    let mut backed_up = Vec::new();
    for backup in list_backups(&member.directory().join("backups"))? {
        backed_up.extend(verify_backup(&backup.path, records)?.1);
    }
    secrets.check_absent("the backups", &backed_up, NAME)
}

/// Submits one secret of each kind, including through requests that fail.
async fn submit_secrets(
    client: &mut TestBrowser,
    server: &mut MailServer,
    member: &Member,
) -> Result<Secrets> {
    let known = [PASSWORD, WRONG_PASSWORD, RELAY_PASSWORD, MAILBOX, REJECTED_MAILBOX];
    let mut texts = Vec::from(known.map(str::to_owned));
    server.confirm(client, MAILBOX).await?;
    let rejected = json!({"way": "mail", "to": REJECTED_MAILBOX});
    let added = client.send("POST", "/contacts", rejected).await?.expect(201)?;
    ensure!(added["sending"]["result"] == "failed", "{added}");
    for path in ["/tokens", "/links"] {
        let created = client.send("POST", path, json!({"label": "garage"})).await?;
        texts.push(text(&created.expect(201)?["secret"])?);
    }
    let app = TotpApp::set_up(client).await?;
    let mut other = TestBrowser::new(client.node);
    other.log_in(NAME, WRONG_PASSWORD).await?.expect_error("login_wrong")?;
    let body = json!({"name": NAME, "password": PASSWORD, "code": app.recovery_codes[0]});
    other.send("POST", "/session", body).await?.expect(201)?;
    other.send("POST", "/reset-mail", json!({"name": NAME})).await?.expect(202)?;
    let mail_text = text(&server.mail(MAILBOX, "/account/reset#").await?["text"])?;
    let mut tokens = mail_text.split_whitespace();
    let (_, reset) = tokens.find_map(|token| token.split_once("/reset#")).context("no link")?;

    let created = member.process.run_cli(&["account", "create"], &["boss", "--role", "owner"])?;
    let mut owner = TestBrowser::new(panel(&member.process)?);
    owner.log_in("boss", created.trim()).await?.expect(201)?;
    for browser in [&*client, &other, &owner] {
        texts.push(browser.cookie.split_once('=').context("a cookie")?.1.into());
    }
    texts.extend([reset.into(), created.trim().into(), app.secret_base32]);
    texts.extend(app.recovery_codes.iter().map(|code| code.replace('-', "")));
    texts.extend(app.recovery_codes);
    let texts = texts.into_iter().map(String::into_bytes);
    Ok(Secrets(texts.chain([app.secret]).collect()))
}

struct Secrets(Vec<Vec<u8>>);

impl Secrets {
    /// Checks that `content` contains no secret, ignoring case. `control` is a non-secret that must
    /// be present, to prove that the search works.
    fn check_absent(&self, location: &str, content: &[u8], control: &str) -> Result<()> {
        // Map each byte to a character, because string search is much faster than byte search.
        let letters = |bytes: &[u8]| -> String {
            bytes.iter().map(|byte| char::from(byte.to_ascii_lowercase())).collect()
        };
        let content = letters(content);
        ensure!(content.contains(control), "not even `{control}` is in {location}");
        for secret in self.0.iter().map(|secret| letters(secret)) {
            ensure!(!content.contains(&secret), "{secret:?} is in {location}");
        }
        Ok(())
    }
}

/// Returns all keys and values of the state, which are compressed on disk.
fn records(state: &dyn StateRead) -> Result<Vec<u8>, StateError> {
    let mut all = Vec::new();
    state.scan(&[], &[u8::MAX; 8], Direction::Ascending, &mut |key, value| {
        all.extend([key, value].concat());
        ControlFlow::Continue(())
    })?;
    Ok(all)
}

fn files(directory: &Path) -> Result<Vec<u8>> {
    let contents = files_under(directory, |_| false)?.into_iter().map(std::fs::read);
    Ok(contents.collect::<Result<Vec<_>, _>>()?.concat())
}

/// Returns an unpacked support dump of a log that has leaked the relay's password.
fn support_archive(member: &Member) -> Result<Vec<u8>> {
    let directory = tempfile::tempdir()?;
    let [log, archive] =
        ["log", "archive"].map(|name| directory.path().join(name).display().to_string());
    std::fs::write(&log, member.process.log() + RELAY_PASSWORD)?;
    member.process.run_cli(&["support-dump"], &["--log", &log, "--output", &archive])?;
    let mut unpacked = Vec::new();
    GzDecoder::new(std::fs::File::open(archive)?).read_to_end(&mut unpacked)?;
    Ok(unpacked)
}

#[tokio::test(flavor = "multi_thread")]
async fn wallet_password_is_never_sent_to_mail_server() -> Result<()> {
    let server = TcpListener::bind("127.0.0.1:0")?;
    server.set_nonblocking(true)?;
    let pool = Pool::start(PoolOptions {
        has_accounts: true,
        sections: format!(
            "[notifications.mail]\nhost = \"127.0.0.1\"\nport = {}\nfrom = \"pool@pool.example\"\n\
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
        &["notification", "test", &file, "--to=miner@example.org"],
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
