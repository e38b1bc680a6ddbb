//! `raftpool cluster join`

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, anyhow, bail};
use clap::Args;
use raftpool::config::{CERTIFICATES_DIRECTORY, Config, HostConfig};
use raftpool::invitation::{Admission, Invitation, JoinError, JoinRequest, JoinResponse};
use raftpool::owner::ensure_owner;
use raftpool::service;
use raftpool_api::dto::cluster::MemberChange;
use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_raft::certificates::NodeKey;
use raftpool_raft::{Enrollment, EnrollmentError, Inviter, PeerAddress};
use raftpool_store::stored_identity;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::time::{Instant, sleep};

use crate::command::{TestHooksLoader, run};

/// How long to retry while the inviting node is unreachable, which covers its restart.
const CONNECT_PATIENCE: Duration = Duration::from_secs(10);
/// How long to repeat a request that may have used the invitation.
const REQUEST_PATIENCE: Duration = Duration::from_secs(120);
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Which cluster to join, and how this host differs from the inviting one.
#[derive(Debug, Args)]
pub(crate) struct JoinArgs {
    /// Configuration file to create; an existing one is kept as FILE.old
    config: PathBuf,
    /// An invitation from `raftpool cluster invite`
    invitation: String,
    /// Address at which the other nodes reach this node; defaults to this host's IP address and the
    /// inviting node's port
    #[arg(long, value_name = "HOST:PORT")]
    address: Option<String>,
    /// URL of this host's daemon, if it differs from the inviting node's; repeat for several
    #[arg(long, value_name = "URL", value_parser = url)]
    daemon: Vec<String>,
    /// RPC URL of this host's wallet, if it differs from the inviting node's
    #[arg(long, value_name = "URL", value_parser = url)]
    wallet: Option<String>,
    /// Only write the files; the node joins when you start it
    #[arg(long)]
    no_start: bool,
}

pub(super) fn execute(
    args: &JoinArgs,
    runtime: &Runtime,
    load_hooks: TestHooksLoader,
) -> anyhow::Result<ExitCode> {
    let config = runtime.block_on(enroll(args))?;
    if args.no_start {
        println!("start the node to finish joining");
        return Ok(ExitCode::SUCCESS);
    }
    let client = AdminClient::new(&config, &args.config)?;
    let unfinished = || {
        format!(
            "node {} is configured but not running; correct {} and start the node, which then \
             finishes joining",
            config.raw.node.id,
            args.config.display()
        )
    };
    if service::is_config(&args.config) {
        service::systemctl(&["enable", "--now"]).with_context(unfinished)?;
        runtime.block_on(follow(&client)).with_context(unfinished)?;
        return Ok(ExitCode::SUCCESS);
    }
    runtime.spawn(async move {
        // The admin socket opens only once the node below has started.
        while follow(&client).await.is_err() {
            sleep(RETRY_DELAY).await;
        }
    });
    run::execute(&run::RunArgs::new(args.config.clone()), load_hooks).with_context(unfinished)
}

/// Prints the node's progress until it has joined.
async fn follow(client: &AdminClient) -> anyhow::Result<()> {
    client.change_members(MemberChange::JoinStatus, |text| println!("{text}")).await
}

/// Redeems the invitation and writes the node's files. Everything that can be checked is checked
/// first, because the invitation works only once.
async fn enroll(args: &JoinArgs) -> anyhow::Result<Config> {
    let Invitation { inviter, secret } = args.invitation.parse()?;
    let mut host = HostConfig::read(&args.config)?;
    check_host(&args.config, &host.data_directory())?;
    let cannot_join = || format!("cannot join through {}", inviter.address);
    let default_address = connect(&inviter).await.with_context(cannot_join)?.default_address()?;
    let address = args.address.as_deref().or(host.address());
    let address = address.map_or_else(|| default_address.to_string(), str::to_owned);
    address.parse::<PeerAddress>()?;
    host.set_address(&address);
    if !args.daemon.is_empty() {
        host.set("daemon", "urls", args.daemon.clone());
    }
    if let Some(wallet) = &args.wallet {
        host.set("wallet", "url", wallet.as_str());
    }
    // The inviting node connects to it, to verify the address.
    let listen = host.listen().unwrap_or_default();
    let listener = TcpListener::bind(listen).await;
    let _listener = listener.with_context(|| format!("cannot listen for peers on {listen}"))?;
    let key = NodeKey::generate()?;
    let request = JoinRequest {
        secret,
        nonce: rand::random(),
        public_key: key.public_key(),
        address: address.clone(),
        command_version: COMMAND_VERSION,
    };
    let admission = redeem(&inviter, &request).await.with_context(cannot_join)?;
    let node_id = admission.node_id;
    let config = install(args, &host, &key, &admission).with_context(|| {
        format!(
            "cannot configure node {node_id}; on a member, run `raftpool cluster remove CONFIG \
             {node_id}` and create another invitation"
        )
    })?;
    println!("created {} for node {node_id} at {address}", args.config.display());
    warn_of_shared_daemons(args, &config);
    Ok(config)
}

fn check_host(file: &Path, data_directory: &Path) -> anyhow::Result<()> {
    if let Some(identity) = stored_identity(data_directory)? {
        bail!(
            "{} contains the ledger of node {}, and a joining node must start empty: stop that \
             node and move the directory away",
            data_directory.display(),
            identity.node_id
        );
    }
    if !service::is_config(file) {
        ensure_owner(data_directory)?;
    }
    let certificates = file.with_file_name(CERTIFICATES_DIRECTORY);
    let existing = certificates.exists().then_some(certificates.as_path());
    for directory in existing.into_iter().chain([raftpool_base::durable::parent(file)]) {
        tempfile::tempfile_in(directory)
            .with_context(|| format!("cannot write to {}", directory.display()))?;
    }
    Ok(())
}

async fn connect(inviter: &Inviter) -> anyhow::Result<Enrollment> {
    let deadline = Instant::now() + CONNECT_PATIENCE;
    loop {
        match inviter.connect().await {
            Err(EnrollmentError::Unreachable(_)) if Instant::now() < deadline => {}
            Err(EnrollmentError::Unreachable(reason)) => bail!(
                "{reason}; check the firewall, and restart the inviting node if it was standalone"
            ),
            connected => return Ok(connected?),
        }
        sleep(RETRY_DELAY).await;
    }
}

async fn redeem(inviter: &Inviter, request: &JoinRequest) -> anyhow::Result<Admission> {
    let request = serde_json::to_vec(request)?;
    let deadline = Instant::now() + REQUEST_PATIENCE;
    loop {
        let failure = match async { inviter.connect().await?.request(&request).await }.await {
            Ok(response) => match serde_json::from_slice::<JoinResponse>(&response)? {
                Ok(admission) => return Ok(admission),
                Err(JoinError::Rejected(reason)) => bail!(reason),
                Err(JoinError::Unavailable(reason)) => anyhow!(reason),
            },
            Err(error) => error.into(),
        };
        if Instant::now() >= deadline {
            return Err(failure);
        }
        sleep(RETRY_DELAY).await;
    }
}

fn install(
    args: &JoinArgs,
    host: &HostConfig,
    key: &NodeKey,
    admission: &Admission,
) -> anyhow::Result<Config> {
    let member = admission.config.for_host(host, admission.node_id, &admission.peers)?;
    let user = host.prepare()?;
    let certificates = args.config.with_file_name(CERTIFICATES_DIRECTORY);
    user.create_directory(&certificates)?;
    let authority_key = admission.authority_key.as_deref();
    key.install(&certificates, &admission.certificate, &admission.authority, authority_key)?;
    member.write_files(&user)?;
    user.replace_config(&args.config, &member.text)?;
    Ok(member.config)
}

/// The leader would count a daemon that two nodes share as two independent opinions.
fn warn_of_shared_daemons(args: &JoinArgs, config: &Config) {
    let is_local = |url: &String| {
        let url = reqwest::Url::parse(url).ok();
        let host = url.as_ref().and_then(reqwest::Url::host_str).unwrap_or_default();
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    };
    let inherited = config.coins().into_iter().skip(usize::from(!args.daemon.is_empty()));
    for coin in inherited.filter(|coin| !coin.sections.daemon.urls.iter().all(is_local)) {
        let key = coin.key("daemon.urls");
        eprintln!("warning: {key} names the inviting node's daemon; give every node its own");
    }
}

fn url(text: &str) -> Result<String, String> {
    match reqwest::Url::parse(text) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(text.to_owned()),
        _ => Err("expected a URL such as http://127.0.0.1:8080".to_owned()),
    }
}
