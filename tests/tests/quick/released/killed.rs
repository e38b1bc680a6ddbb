//! The current binary recovers the data directories that released nodes left in a power cut.
//!
//! The node was killed, and its state lost the writes that were never synced. The log therefore ends
//! with entries that the current binary must apply under the release's rules. Each recording also
//! has the simulated chain, and the release's export of its ledger before the loss.

mod record;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use futures_util::stream;
use openraft::RaftLogReader;
use openraft::storage::RaftStateMachine;
use raftpool_ledger::view::LedgerView;
use raftpool_store::{OfflineLedger, Store, StoreOptions, stored_identity};
use raftpool_tests::configuration;
use raftpool_tests::devnet::SimulatedNetwork;
use raftpool_tests::history::on_fatal;
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::{MINERS, PoolOptions};
use raftpool_tests::scenario::{
    PoolView, audit_payouts, credited_by_worker, find_block, hashing_options, mine_until_paid,
};
use raftpool_tests::upgrade::Release;
use serde_json::Value;
use tempfile::TempDir;

use super::export::rows;

const FIXTURE: &str = "killed.tar.gz";
const CHAIN_FILE: &str = "chain.json";
const EXPORT_FILE: &str = "export.jsonl";
/// The shares of the second miner that the release accepted, all in the unapplied entries.
const ACCEPTED: [(&str, u64); 2] = [("rig", 3), ("solo", 1)];

/// Starts the network with the chain in `directory`, and returns it with a stopped node.
async fn start_network(directory: &Path) -> Result<(SimulatedNetwork, NodeProcess)> {
    let network_arguments = vec![format!("--state-file={}", directory.join(CHAIN_FILE).display())];
    let options =
        PoolOptions { network_arguments, share_difficulty: 1, ..hashing_options().without_gap() };
    let network = SimulatedNetwork::start(directory, &options).await?;
    let config = configuration::standalone(&options, &network.addresses, network.password_file());
    let node = NodeProcess::new("node", directory, Vec::new())?;
    std::fs::write(node.config_file(), config)?;
    Ok((network, node))
}

fn extract(release: Release) -> Result<TempDir> {
    let directory = tempfile::tempdir()?;
    tar::Archive::new(release.read_fixture(FIXTURE)?.as_slice()).unpack(directory.path())?;
    Ok(directory)
}

fn open_store(data: &Path) -> Result<Store> {
    let identity = stored_identity(data)?.context("the directory is empty")?;
    Ok(Store::open(&StoreOptions::new(data, identity, on_fatal()))?)
}

/// Returns the index and the digest at the head of an export.
fn position(export: &[Value]) -> Result<(u64, &str)> {
    export[0]["index"].as_u64().zip(export[0]["digest"].as_str()).context("no position")
}

fn is_journal_row(row: &&Value) -> bool {
    row["row"] == "entry" || row["row"] == "line"
}

/// Checks that the state lacks the log's last entries, and that they lead to the release's digest.
/// A running node would pass that digest at once.
async fn check_unapplied_entries(data: &Path, export: &[Value]) -> Result<()> {
    let (index, digest) = position(export)?;
    let store = open_store(data)?;
    let applied = store.reader().status().applied_index.context("the state is empty")?;
    for kind in ["block_found", "block_orphaned", "block_settled", "payout_confirmed"] {
        let mut unapplied = export.iter().filter(|row| row["index"].as_u64() > Some(applied));
        ensure!(unapplied.any(|row| row["kind"] == kind), "no {kind} after entry {applied}");
    }
    let entries = store.log().try_get_log_entries(applied + 1..=index).await?;
    store.state().apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await?;
    store.close().await?;
    let ledger = OfflineLedger::open(data)?.context("no ledger")?;
    let replayed = hex::encode(ledger.read(|state| LedgerView::new(state).digest())?);
    ensure!(replayed == digest, "the digest at entry {index} is {replayed}, not {digest}");
    Ok(())
}

/// Checks that a node has the release's journal and shares, and that it mines and pays.
async fn check_service(directory: &Path, export: &[Value]) -> Result<()> {
    let (network, node) = &start_network(directory).await?;
    node.start(&[]).await?;
    node.wait_for_stratum().await?;
    let current = rows(&node.run_cli(&["ledger", "export"], &[])?)?;
    let mut journal = current.iter().filter(is_journal_row);
    for released in export.iter().filter(is_journal_row) {
        let row = journal.next().with_context(|| format!("{released} is missing"))?;
        let mut fields = released.as_object().into_iter().flatten();
        ensure!(fields.all(|(name, value)| row[name] == *value), "{released} is now {row}");
    }
    let credited = credited_by_worker(node, MINERS[1]).await?;
    let accepted = BTreeMap::from(ACCEPTED.map(|(worker, shares)| (worker.to_owned(), shares)));
    ensure!(credited == accepted, "{credited:?}");

    // The release left a payout open and a block maturing.
    let pool = PoolView { network, node };
    let hash = find_block(pool).await?;
    mine_until_paid(pool).await?;
    let block = node.api(&format!("/api/v1/blocks/{hash}")).await?;
    ensure!(block["status"] != "orphaned", "{block}");
    let is_payout = |row: &&Value| row["row"] == "entry" && row["kind"] == "payout_confirmed";
    let confirmed = export.iter().filter(is_payout).count() as u64;
    ensure!(audit_payouts(pool).await? >= confirmed + 2, "no new payout");
    node.run_cli(&["ledger", "verify"], &["--full"]).map(drop)
}

async fn check(release: Release) -> Result<()> {
    if let Some(program) = release.program_to_record(FIXTURE)? {
        record::record(release, &program).await?;
    }
    let (for_store, for_node) = (extract(release)?, extract(release)?);
    let export = rows(&std::fs::read_to_string(for_store.path().join(EXPORT_FILE))?)?;
    check_unapplied_entries(&for_store.path().join("data"), &export).await?;
    check_service(for_node.path(), &export).await
}

macro_rules! releases {
    ($($test:ident $release:ident;)+) => {$(
        #[tokio::test(flavor = "multi_thread")]
        async fn $test() -> Result<()> {
            check(Release::$release).await
        }
    )+};
}

releases! {
    directory_of_0_1_0_recovers_mines_and_pays First;
    directory_of_0_2_0_recovers_mines_and_pays Second;
    directory_of_0_3_0_recovers_mines_and_pays Third;
    directory_of_0_4_0_recovers_mines_and_pays Fourth;
    directory_of_0_5_0_recovers_mines_and_pays Fifth;
    directory_of_0_6_0_recovers_mines_and_pays Sixth;
    directory_of_0_7_0_recovers_mines_and_pays Seventh;
    directory_of_0_8_0_recovers_mines_and_pays Eighth;
    directory_of_0_9_0_recovers_mines_and_pays Ninth;
    directory_of_0_10_0_recovers_mines_and_pays Tenth;
    directory_of_0_11_0_recovers_mines_and_pays Previous;
}
