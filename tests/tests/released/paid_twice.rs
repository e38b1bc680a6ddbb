//! A data directory in which 0.2.0 paid a payout twice, and the matching simulated chain.
//!
//! `runbooks::abandoned` has the steps that cause and repair the double payment.

use std::path::Path;

use anyhow::{Result, ensure};
use raftpool_server::process::Process;
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{DEADLINE, executable};
use raftpool_tests::scenario::hashing_options;
use raftpool_tests::upgrade::Release;
use tempfile::TempDir;

const RELEASE: Release = Release::Second;
const FIXTURE: &str = "paid-twice.tar.gz";
const CHAIN_FILE: &str = "chain.json";

pub(crate) struct PaidTwice {
    chain: Process,
    pub(crate) network: SimulatedNetwork,
    pub(crate) directory: TempDir,
}

impl PaidTwice {
    /// Reproduces the double payment with the 0.2.0 binary.
    pub(crate) async fn live(program: &Path) -> Result<Self> {
        let pool = Self::start(tempfile::tempdir()?).await?;
        pool.pay_twice(program).await?;
        Ok(pool)
    }

    /// Restores the recorded result of [`Self::live`].
    pub(crate) async fn recorded() -> Result<Self> {
        if let Some(program) = RELEASE.program_to_record(FIXTURE)? {
            Self::live(&program).await?.save().await?;
        }
        let directory = tempfile::tempdir()?;
        tar::Archive::new(RELEASE.read_fixture(FIXTURE)?.as_slice()).unpack(directory.path())?;
        Self::start(directory).await
    }

    /// Returns a stopped node for the data directory.
    pub(crate) fn node(&self) -> Result<NodeProcess> {
        NodeProcess::new("node", self.directory.path(), Vec::new())
    }

    async fn start(directory: TempDir) -> Result<Self> {
        let (options, at) = (hashing_options(), |name| directory.path().join(name));
        // `SimulatedNetwork` keeps no state file, so point it at a process that does.
        let mut network = SimulatedNetwork::start(directory.path(), &options).await?;
        let password_file = network.password_file().display();
        let arguments = [
            "devnet".into(),
            "--daemon-port=0".into(),
            "--wallet-port=0".into(),
            "--control-port=0".into(),
            "--foreign-block-every-ms=0".into(),
            format!("--difficulty={}", options.network_difficulty),
            format!("--stable-depth={}", options.stable_depth),
            format!("--wallet-password-file={password_file}"),
            format!("--state-file={}", at(CHAIN_FILE).display()),
            format!("--addresses-file={}", at("addresses.json").display()),
        ];
        let mut chain = Process::start("chain", &executable()?, &arguments, &[], &at("chain.log"))?;
        network.addresses = chain.addresses(&at("addresses.json"), DEADLINE).await?;
        let config =
            configuration::standalone(&options, &network.addresses, network.password_file());
        let pool = Self { chain, network, directory };
        std::fs::write(pool.node()?.config_file(), config)?;
        Ok(pool)
    }

    async fn save(mut self) -> Result<()> {
        let status = self.chain.stop(DEADLINE).await;
        ensure!(status.is_some_and(|status| status.success()), "{status:?}");
        let mut archive = tar::Builder::new(Vec::new());
        let mut paths = vec![Path::new("data").to_owned(), CHAIN_FILE.into()];
        while let Some(path) = paths.pop() {
            let source = self.directory.path().join(&path);
            // RocksDB's text logs are large and never read.
            if path.ends_with("LOG") {
                continue;
            }
            archive.append_path_with_name(&source, &path)?;
            if source.is_dir() {
                for entry in std::fs::read_dir(source)? {
                    paths.push(path.join(entry?.file_name()));
                }
            }
        }
        RELEASE.write_fixture(FIXTURE, &archive.into_inner()?)
    }
}
