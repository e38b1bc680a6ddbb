//! Tests automatic certificate issuance against Let's Encrypt's test server.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::free_address;
use raftpool_tests::acme::AcmeServer;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, Member};
use raftpool_tests::files::files_containing;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, Pool, PoolOptions, tail};
use raftpool_tests::{tls, wait};
use serde_json::Value;
use tokio::net::TcpStream;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;

const VARIABLE: &str = "RAFTPOOL__API__TLS";
const FAULTS: &str = "raftpool_api_certificate_faults";

/// Returns a node's stored certificate and key.
fn stored_pem(data_directory: &Path) -> Option<String> {
    std::fs::read_to_string(data_directory.join("api-certificate.pem")).ok()
}

/// Returns whether a node serves the certificate in `pem` to a client that trusts its issuer.
async fn serves_certificate(node: &NodeProcess, pem: &str) -> Result<bool> {
    let directory = tempfile::tempdir()?;
    let [trusted, _] = tls::paths(directory.path());
    let (_, issuer) = pem.split_once("-----END CERTIFICATE-----").context("no certificate")?;
    std::fs::write(trusted, issuer)?;
    let api = node.addresses().context("it does not run")?.api;
    let stream = TcpStream::connect(api).await?;
    let Ok(stream) = tls::handshake(stream, directory.path()).await else {
        return Ok(false);
    };
    let shown = stream.get_ref().1.peer_certificates();
    let shown = shown.and_then(|chain| chain.first());
    Ok(shown == Some(&CertificateDer::from_pem_slice(pem.as_bytes())?))
}

/// Returns the certificate that all members store and serve without faults, or `None` if there is
/// none yet.
async fn shared_certificate(members: &[&Member]) -> Result<Option<String>> {
    let mut pems = members.iter().map(|member| stored_pem(&member.data_directory()));
    let first = pems.next().flatten();
    let Some(pem) = first.filter(|first| pems.all(|other| other.as_ref() == Some(first))) else {
        return Ok(None);
    };
    for member in members {
        let is_shown = serves_certificate(&member.process, &pem).await?;
        if !is_shown || member.process.metric(FAULTS).await? > 0.0 {
            return Ok(None);
        }
    }
    Ok(Some(pem))
}

/// Returns distinctive parts of a node's certificate key and account key, skipping the prefix
/// common to all such keys.
fn keys_of(data_directory: &Path) -> Result<[String; 2]> {
    let pem = stored_pem(data_directory).context("no certificate")?;
    let (_, key) = pem.split_once("PRIVATE KEY-----\n").context("no key")?;
    let account = std::fs::read(data_directory.join("api-account.json"))?;
    let account: Value = serde_json::from_slice(&account)?;
    let account = account["credentials"]["key_pkcs8"].as_str();
    let keys = [key, account.context("no key of an account")?];
    Ok(keys.map(|key| key[48..64].to_owned()))
}

fn check_secrets(pool: &ClusterPool, members: &[&Member]) -> Result<()> {
    let data_directory = members[0].data_directory();
    let names = ["api-certificate.pem", "api-account.json"];
    for (key, name) in keys_of(&data_directory)?.iter().zip(names) {
        let found = files_containing(pool.root(), key)?;
        let is_expected = found.len() == members.len()
            && found.iter().all(|file| file.ends_with(&format!("/{name}")));
        ensure!(is_expected, "the key of {name} is in {found:?}");
        for member in members {
            let found = member.data_directory().join(name).metadata()?;
            ensure!(found.permissions().mode() & 0o777 == 0o600, "{name}");
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn nodes_share_one_certificate_and_next_leader_renews_it() -> Result<()> {
    let options = ClusterOptions {
        // A stalled process must not cause an election.
        election_timeout_ms: 1_500,
        ..ClusterOptions::plain()
    };
    let pool = ClusterPool::start(options).await?;
    let authority = AcmeServer::start(None).await?;
    let section = format!("{{ acme = {{ {} }} }}", authority.section(&[tls::NAME]));
    // Each node keeps its address across restarts, because the CA connects to the addresses behind
    // the name.
    let mut hosts = BTreeMap::new();
    for member in pool.members() {
        hosts.insert(member.id, free_address());
    }
    let start = async |member: &Member| {
        let listen = format!("\"{}\"", hosts[&member.id]);
        let variables = [(VARIABLE, section.as_str()), ("RAFTPOOL__API__LISTEN", listen.as_str())];
        member.process.start(&variables).await
    };
    // Restart the leader last, so that the others can respond to the challenge when an order
    // starts.
    let leader = pool.leader().await?;
    let mut members = pool.members();
    members.sort_by_key(|member| member.id == leader);
    let mut validated = Vec::new();
    for member in &members {
        ensure!(member.process.stop().await, "a node did not stop cleanly");
        start(member).await?;
        // If an order started while this node was down, the node lacks the account and cannot
        // respond to the challenge.
        let mut directories = members.iter().map(|member| member.data_directory());
        let has_order_begun = directories.any(|data| data.join("api-account.json").exists());
        if validated.is_empty() || !has_order_begun {
            validated.push(hosts[&member.id]);
            authority.set_validation_hosts(validated.clone());
        }
        // Wait for readiness, not health: the cluster is degraded until the certificate arrives.
        member.process.wait_for_probe("/readyz", 200).await?;
    }
    let message = || {
        let logs = members.iter().map(|member| tail(&member.process.log(), 20));
        logs.collect::<Vec<_>>().join("\n") + &authority.log()
    };
    let all: Vec<&Member> = members.iter().map(AsRef::as_ref).collect();
    let got = wait::until("all have a certificate", DEADLINE, || shared_certificate(&all));
    got.await.with_context(message)?;
    check_secrets(&pool, &all)?;

    let leader = pool.leader().await?;
    let (lost, survivors): (Vec<&Member>, _) =
        all.iter().copied().partition(|member| member.id == leader);
    lost[0].process.kill().await;
    authority.set_validation_hosts(survivors.iter().map(|member| hosts[&member.id]).collect());
    let old = stored_pem(&survivors[0].data_directory());
    // Renewal is due 50 s after issuance; ordering and distribution take up to 10 s more.
    let renewed = wait::until("the next leader renews it", 2 * DEADLINE, || async {
        let certificate = shared_certificate(&survivors).await?;
        Ok(certificate.filter(|new| old.as_ref() != Some(new)))
    });
    renewed.await.with_context(message)?;

    start(lost[0]).await?;
    let returned =
        wait::until("the lost one has it as well", DEADLINE, || shared_certificate(&all));
    returned.await.map(drop).with_context(message)
}

#[tokio::test(flavor = "multi_thread")]
async fn built_in_name_server_passes_dns_challenge() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let dns = free_address();
    let authority = AcmeServer::start(Some(dns)).await?;
    let names = ["pool.example", "*.pool.example"];
    let section = authority.section(&names);
    let section = format!("{{ acme = {{ {section}, challenge = \"dns\" }} }}");
    let variables = [
        (VARIABLE, section.as_str()),
        ("RAFTPOOL__DNS__LISTEN", &format!("\"{dns}\"")),
        ("RAFTPOOL__DNS__ZONE", "pool.example"),
        ("RAFTPOOL__DNS__NAME_SERVERS", "node-1.pool.example"),
    ];
    pool.start_node(&variables).await?;
    let data = pool.directory().join("data");
    let pem = wait::until("there is a certificate", DEADLINE, || async { Ok(stored_pem(&data)) });
    let pem = pem.await.with_context(|| pool.node_log() + &authority.log())?;
    wait::until_true("the node shows it", || serves_certificate(&pool.node, &pem)).await
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_validation_is_reported_and_plain_http_keeps_working() -> Result<()> {
    let mut pool = Pool::start(PoolOptions::default()).await?;
    pool.stop_node().await;
    let authority = AcmeServer::start(None).await?;
    authority.set_validation_hosts(vec![free_address()]);
    let section = format!("{{ acme = {{ {} }} }}", authority.section(&[tls::NAME]));
    pool.start_node(&[(VARIABLE, &section)]).await?;
    let message = "domain validation failed";
    wait::until_true("the node logs why it has no certificate", || async {
        Ok(pool.node_log().contains(message))
    })
    .await
    .with_context(|| pool.node_log() + &authority.log())?;
    ensure!(pool.node.metric(FAULTS).await? > 0.0);
    let api = pool.node.addresses().context("it does not run")?.api;
    let http = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
    let http = http.build()?;
    let page = http.get(format!("http://{api}/"));
    let page = page.header("host", tls::NAME).header("accept", "text/html");
    ensure!(page.send().await?.status() == 200, "there is no HTTPS to go to");

    // The challenge path responds to valid tokens and exposes nothing else.
    let fetch = async |token: &str| {
        let url = format!("http://{api}/.well-known/acme-challenge/{token}");
        anyhow::Ok(http.get(url).send().await?)
    };
    let response = fetch("a-Question_1").await?.text().await?;
    ensure!(response.starts_with("a-Question_1."), "{response}");
    for other in ["..%2Fapi-account.json", "api-account.json", "%3Cb%3E"] {
        ensure!(fetch(other).await?.status() == 404, "{other}");
    }
    Ok(())
}
