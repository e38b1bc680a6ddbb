//! Runs the daemon, the wallet and the miner with the options that the guides and their services
//! give them.

use std::collections::BTreeMap;
use std::fs::File;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, bail, ensure};
use raftpool_testkit::{copy_all, free_address};
use raftpool_tests::processes::DEADLINE;
use raftpool_tests::{files, wait};
use raftpool_xelis_chain::{Hash, Network, WalletClient};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::process::{Child, Command};

use super::calls::Rpc;

pub(super) const RPC_USERNAME: &str = "pool";
pub(super) const RPC_PASSWORD: &str = "RPC_PASSWORD";

const DAEMON: &str = "xelis_daemon";
const WALLET: &str = "xelis_wallet";
const MINER: &str = "xelis_miner";

pub(super) async fn print_versions() -> Result<()> {
    for program in [DAEMON, WALLET, MINER] {
        let output = Command::new(program).arg("--version").output().await;
        let output = output.with_context(|| format!("cannot run {program} from the PATH"))?;
        ensure!(output.status.success(), "{program} --version: {output:?}");
        println!("{}", String::from_utf8_lossy(&output.stdout).trim());
    }
    Ok(())
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProofOfWork {
    Verified,
    Skipped,
}

/// The other daemon of a chain. A private chain has no seed nodes.
#[derive(Clone, Copy)]
pub(super) enum Peer {
    /// The daemon neither dials nor accepts one.
    None,
    /// The daemon accepts one, and dials none.
    Incoming,
    Outgoing(SocketAddr),
}

pub(super) struct Daemon {
    pub(super) rpc: Rpc,
    /// Where the daemon listens for its peer.
    pub(super) p2p: SocketAddr,
    process: Process,
}

impl Daemon {
    /// Starts a daemon without a peer, on the chain in `directory` or on a new one.
    pub(super) async fn start(directory: &Path) -> Result<Self> {
        let (rpc, p2p) = (Rpc::reserve()?, free_address());
        let process = Self::serve(directory, &rpc, p2p, ProofOfWork::Skipped, Peer::None).await?;
        Ok(Self { rpc, p2p, process })
    }

    pub(super) async fn restart(&mut self, work: ProofOfWork, peer: Peer) -> Result<()> {
        self.process.stop().await?;
        self.process =
            Self::serve(&self.process.directory, &self.rpc, self.p2p, work, peer).await?;
        Ok(())
    }

    /// Copies the chain, whose first block is random, and then awaits the daemon of that copy.
    pub(super) async fn share_chain(&mut self, directory: &Path) -> Result<()> {
        self.process.stop().await?;
        let (own, work) = (&self.process.directory, ProofOfWork::Skipped);
        copy_all(own, directory)?;
        self.process = Self::serve(own, &self.rpc, self.p2p, work, Peer::Incoming).await?;
        Ok(())
    }

    async fn serve(
        directory: &Path,
        rpc: &Rpc,
        p2p: SocketAddr,
        work: ProofOfWork,
        peer: Peer,
    ) -> Result<Process> {
        let options = Options::read("ops/examples/xelis-daemon.service", "ExecStart=")?
            .with("network", "devnet")
            .with("dir-path", "./")
            .with("rpc-bind-address", rpc.address)
            .with("p2p-bind-address", p2p);
        let mut options = match peer {
            // Nothing listens there.
            Peer::None => options.with("exclusive-nodes", free_address()),
            Peer::Incoming => options.with("p2p-max-outgoing-peers", 0),
            Peer::Outgoing(address) => options.with("exclusive-nodes", address),
        };
        if work == ProofOfWork::Skipped {
            options = options.with("skip-pow-verification", "");
        }
        Process::spawn(DAEMON, directory, &options)?.wait_for(rpc).await
    }
}

/// The official miner. It mines until it is dropped.
pub(super) struct Miner(Process);

impl Miner {
    pub(super) fn start(root: &Path, pool: SocketAddr, address: &str) -> Result<Self> {
        let options = Options::read("docs/mining/connect.md", "xelis_miner --")?
            .with("daemon-address", format!("ws://{pool}"))
            .with("miner-address", address)
            .with("num-threads", 1)
            .with("disable-interactive-mode", "");
        Process::spawn(MINER, &root.join("miner"), &options).map(Self)
    }

    pub(super) fn describe(&self) -> String {
        self.0.describe()
    }
}

pub(super) struct Wallet {
    pub(super) rpc: Rpc,
    pub(super) address: String,
    /// The pool's own client. A wallet can stay offline after its daemon restarts, so this one
    /// reconnects those that no node watches.
    pub(super) client: WalletClient,
    process: Process,
}

impl Wallet {
    /// Starts a wallet, with a new seed unless its database exists.
    pub(super) async fn create(root: &Path, name: &str, daemon: &Daemon) -> Result<Self> {
        let (rpc, directory) = (Rpc::reserve()?, root.join(format!("wallet-{name}")));
        let options = Options::read("docs/setup/single-node.md", "--generate-config-template")?
            .with("network", "devnet")
            .with("wallet-path", "database")
            .with("config-file", "pool.json")
            .with("daemon-address", daemon.rpc.url())
            .with("rpc-bind-address", rpc.address)
            .with("precomputed-tables-path", "../")
            // The full tables take minutes to compute, and small amounts do not need them.
            .with("precomputed-tables-l1", 18);
        let mut generator = Process::spawn(WALLET, &directory, &options)?;
        ensure!(generator.child.wait().await?.success(), "{}", generator.describe());
        let process = Self::serve(&directory, &rpc).await?;
        let address = rpc.call("get_address", Value::Null).await?.get("")?;
        let client =
            WalletClient::new(&rpc.url(), RPC_USERNAME, RPC_PASSWORD, Network::Devnet, DEADLINE)?
                .with_daemons(&[daemon.rpc.url()]);
        Ok(Self { rpc, address, client, process })
    }

    /// Keeps a copy of the database, which has only the key as long as the wallet is new.
    pub(super) async fn save_database(&mut self) -> Result<()> {
        self.restart_with_copy("database", "saved").await
    }

    /// Starts another wallet from the saved database, and so with the same key.
    pub(super) async fn duplicate(&self, root: &Path, name: &str, daemon: &Daemon) -> Result<Self> {
        let database = root.join(format!("wallet-{name}/database"));
        copy_all(&self.process.directory.join("saved"), &database)?;
        Self::create(root, name, daemon).await
    }

    /// Returns to the saved database. Like a wallet that was recovered from its seed, this one must
    /// then read its history from the chain.
    pub(super) async fn restore_database(&mut self) -> Result<()> {
        self.restart_with_copy("saved", "database").await
    }

    pub(super) async fn wait_for_balance(&self, expected_atomic: u64) -> Result<()> {
        wait::until_ok("the wallet has the expected balance", || async {
            let params = json!({"asset": Hash([0; 32])});
            self.rpc.call("get_balance", params).await?.check("", expected_atomic)
        })
        .await
    }

    async fn restart_with_copy(&mut self, from: &str, to: &str) -> Result<()> {
        self.process.stop().await?;
        let directory = &self.process.directory;
        let (from, to) = (directory.join(from), directory.join(to));
        if to.exists() {
            std::fs::remove_dir_all(&to)?;
        }
        copy_all(&from, &to)?;
        self.process = Self::serve(directory, &self.rpc).await?;
        Ok(())
    }

    async fn serve(directory: &Path, rpc: &Rpc) -> Result<Process> {
        let options = Options::read("ops/examples/xelis-wallet.service", "ExecStart=")?
            .with("config-file", "pool.json");
        Process::spawn(WALLET, directory, &options)?.wait_for(rpc).await
    }
}

/// The values of a command's options by name. A switch has an empty value.
struct Options(BTreeMap<String, String>);

impl Options {
    /// Reads the command that contains `marker` from a file of the repository.
    fn read(file: &str, marker: &str) -> Result<Self> {
        let text = files::read(file)?.replace("\\\n", " ");
        let options = text
            .lines()
            .find(|line| line.contains(marker))
            .with_context(|| format!("{file} has no command with `{marker}`"))?
            .split(" --")
            .skip(1)
            .map(|option| option.split_once([' ', '=']).unwrap_or((option, "")))
            .map(|(name, value)| (name.to_owned(), value.trim().to_owned()))
            .collect();
        Ok(Self(options))
    }

    fn with(mut self, name: &str, value: impl ToString) -> Self {
        self.0.insert(name.to_owned(), value.to_string());
        self
    }

    fn arguments(&self) -> impl Iterator<Item = String> {
        self.0
            .iter()
            .flat_map(|(name, value)| [format!("--{name}"), value.clone()])
            .filter(|argument| !argument.is_empty())
    }
}

/// A program with its own working directory. It is killed when this is dropped.
struct Process {
    child: Child,
    directory: PathBuf,
    log: PathBuf,
}

impl Process {
    fn spawn(program: &str, directory: &Path, options: &Options) -> Result<Self> {
        std::fs::create_dir_all(directory)?;
        let log = directory.join(format!("{program}.log"));
        let output = File::options().create(true).append(true).open(&log)?;
        let child = Command::new(program)
            .args(options.arguments())
            .current_dir(directory)
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output)
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("cannot start {program}"))?;
        Ok(Self { child, directory: directory.to_owned(), log })
    }

    async fn wait_for(mut self, rpc: &Rpc) -> Result<Self> {
        let listening = wait::until("the program responds", 3 * DEADLINE, || async {
            rpc.call("get_version", Value::Null).await.map(Some)
        });
        tokio::select! {
            response = listening => response.with_context(|| self.describe()).map(|_| self),
            status = self.child.wait() => bail!("{}; {}", status?, self.describe()),
        }
    }

    /// Sends the signal of the example services, on which both programs close their databases.
    async fn stop(&mut self) -> Result<()> {
        let id = self.child.id().with_context(|| self.describe())?;
        kill_process(Pid::from_raw(i32::try_from(id)?).context("a process ID")?, Signal::INT)?;
        // A wallet that has just started can hang while it closes. Its service would kill it too.
        if tokio::time::timeout(DEADLINE, self.child.wait()).await.is_err() {
            self.child.kill().await?;
        }
        Ok(())
    }

    fn describe(&self) -> String {
        let text = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines = Vec::from_iter(text.lines());
        let last = lines[lines.len().saturating_sub(12)..].join("\n");
        format!("{} ends with:\n{last}", self.log.display())
    }
}
