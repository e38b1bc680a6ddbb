//! Tests the daily limit of a wallet's host against a leader that forges the ledger and withholds what
//! was signed.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::UNIX_EPOCH;

use anyhow::Result;
use parking_lot::Mutex;
use raftpool_coin_traits::payout::{
    Allowance, DailyLimit, SigningRecord, WalletError, WalletErrorKind,
};
use raftpool_ledger::Clock;
use raftpool_ledger::testing::{reserve_inputs, sample_payee};
use raftpool_monero_chain::regtest::{BLOCKS_FOR_RINGS, RegtestDaemon, RegtestWallet, address};
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::{
    Daemon, DaemonSet, Hash, KeyImage, Network, Transport, TransportError, Wallet,
};
use serde_json::{Value, json};

use super::XMR;
use super::ledger::Ledger;
use super::lending::Lender;
use crate::limit::{Limiter, Release};
use crate::link::{BuildOrder, BuiltTransaction, Call, WalletLink};
use crate::{LocalWallet, Priority, WalletServer};

const DAY_MS: u64 = 86_400_000;
const LIMIT: u64 = 5 * XMR;

/// What outlives a node's process: the host's clock and its record.
#[derive(Default)]
struct Host {
    now_ms: AtomicU64,
    record: Mutex<Option<Vec<u8>>>,
    is_disk_full: bool,
}

impl Host {
    fn at(now_ms: u64) -> Arc<Self> {
        Arc::new(Self { now_ms: now_ms.into(), ..Self::default() })
    }

    fn limit(self: &Arc<Self>) -> DailyLimit {
        DailyLimit { limit_atomic: LIMIT, clock: self.clone() }
    }
}

impl Clock for Host {
    fn now_ms(&self) -> u64 {
        self.now_ms.load(SeqCst)
    }
}

impl SigningRecord for Host {
    fn name(&self) -> String {
        "the record".into()
    }

    fn read(&self) -> io::Result<Option<Vec<u8>>> {
        Ok(self.record.lock().clone())
    }

    fn replace(&self, content: &[u8]) -> io::Result<()> {
        if self.is_disk_full {
            return Err(io::ErrorKind::StorageFull.into());
        }
        *self.record.lock() = Some(content.to_vec());
        Ok(())
    }
}

/// Records payouts of 2 XMR with separate inputs. The second one also pays the pool itself, to spend
/// its anchor.
async fn forge(ledger: &Ledger, wallet: &Wallet) -> Result<[BuildOrder; 3]> {
    let outputs = wallet.unspent_outputs().await?.into_iter();
    let mut inputs = outputs.filter(|it| it.is_unlocked).map(|it| it.key_image.0.to_vec());
    for (id, count) in [(1, 1), (2, 2), (3, 1)] {
        ledger.credit(&address(id), 3 * XMR);
        let payee = sample_payee(address(id).as_str(), 2 * XMR + XMR / 10, 2 * XMR);
        ledger.apply(reserve_inputs(id, vec![payee], inputs.by_ref().take(count).collect()));
    }
    let open = ledger.open_payouts();
    Ok([0, 1, 2].map(|index| BuildOrder::from_payout(&open[index], Priority::Low)))
}

async fn sign(link: &WalletLink, order: &BuildOrder) -> Result<BuiltTransaction, WalletError> {
    link.call(Call::Build(order.clone())).await
}

/// Returns what was left when the order was rejected for the limit.
async fn left_at_rejection(link: &WalletLink, order: &BuildOrder) -> u64 {
    match sign(link, order).await.map(|built| built.id) {
        Err(WalletError { kind: WalletErrorKind::DailyLimit(allowance), .. }) => {
            allowance.left_atomic
        }
        other => panic!("not rejected for the limit: {other:?}"),
    }
}

#[tokio::test]
#[ignore = "needs Monero"]
async fn real_wallet_signs_one_limit_a_day_despite_withholding_restarts_and_a_second_signer()
-> Result<()> {
    let directory = tempfile::tempdir()?;
    let chain = RegtestDaemon::start(&directory.path().join("daemon")).await?;
    let wallet = RegtestWallet::start(&directory.path().join("wallet"), &chain).await?;
    chain.generate(1, &address(0)).await?;
    chain.generate(BLOCKS_FOR_RINGS, wallet.address()).await?;
    let (ledger, client) = (Ledger::new(wallet.address()), wallet.client());
    client.refresh().await?;
    let funds = async || {
        let outputs = client.unspent_outputs().await?;
        anyhow::Ok(outputs.iter().map(|output| output.amount_atomic).sum::<u64>())
    };
    let before = funds().await?;
    let [first, second, third] = forge(&ledger, client).await?;
    let daemons = DaemonSet::new(Network::Regtest, vec![chain.client().clone()]);
    daemons.poll().await;
    let start = |host: &Arc<Host>, limit| {
        let local = LocalWallet::new(client.clone(), daemons.clone());
        let server = WalletServer::new(local.with_limit(limit, host.clone()), ledger.cluster());
        WalletLink::Peer(2, Arc::new(Lender(1, server)))
    };
    let now_ms = u64::try_from(UNIX_EPOCH.elapsed()?.as_millis())?;
    let (host, other_host) = (Host::at(now_ms), Host::at(now_ms));

    let link = start(&host, Some(host.limit()));
    sign(&link, &first).await?;
    let withheld = sign(&link, &second).await?;
    let restarted = start(&host, Some(host.limit()));
    sign(&restarted, &first).await?;
    let left_before = left_at_rejection(&restarted, &third).await;
    restarted.call::<()>(Call::Probe(third.clone())).await?;

    // Another host's variant of the first payout executes.
    let other = start(&other_host, Some(other_host.limit()));
    for built in [sign(&other, &first).await?, withheld] {
        chain.client().send_raw_transaction(&hex::decode(built.blob)?).await?;
        chain.wait_until_relayed(built.id).await?;
        // A current wallet then knows it before its block.
        client.refresh().await?;
    }
    chain.generate(1, &address(0)).await?;
    client.refresh().await?;
    let left = LIMIT - (before - funds().await?);
    let new_host = Host::at(now_ms);
    assert_eq!(left_at_rejection(&start(&new_host, Some(new_host.limit())), &third).await, left);
    // Each payout counts once, with the highest of its fees.
    let allowance: Allowance = restarted.call(Call::Allowance(None)).await?;
    let expected = left - XMR / 1_000..=left.min(left_before);
    assert!(expected.contains(&allowance.left_atomic), "{allowance:?}, expected {expected:?}");

    sign(&start(&host, None), &third).await?;
    host.now_ms.fetch_add(DAY_MS + 3_600_000, SeqCst);
    sign(&restarted, &third).await?;
    Ok(())
}

const NOW_MS: u64 = 1_000 * DAY_MS;
const HEIGHT: u64 = 1_000_000;

/// A wallet and its daemon.
#[derive(Default)]
struct Programs {
    /// The height, time and amount of each outgoing transaction. Its fee is 1.
    history: Mutex<Vec<(u64, u64, u64)>>,
    wallet_lag: u64,
    failing_method: &'static str,
}

impl Transport for Programs {
    fn name(&self) -> &str {
        "fake"
    }

    fn post<'a>(&'a self, _: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        let request: Value = serde_json::from_slice(&body).unwrap();
        let result = match request["method"].as_str().unwrap() {
            method if method == self.failing_method => {
                return Box::pin(async { Err(TransportError::Denied) });
            }
            "get_info" => json!({
                "status": "OK", "nettype": "fakechain", "height": HEIGHT + 1, "synchronized": true,
                "top_block_hash": Hash([1; 32]), "wide_difficulty": "0x1",
                "incoming_connections_count": 0, "outgoing_connections_count": 0,
            }),
            "get_height" => json!({"height": HEIGHT + 1 - self.wallet_lag}),
            "get_address" => json!({"address": address(0).as_str()}),
            "get_transfers" => {
                let above = request["params"]["min_height"].as_u64().unwrap();
                let history = self.history.lock().clone().into_iter();
                let out = history.filter(|it| it.0 > above).map(|(height, time_ms, amount)| {
                    json!({
                        "txid": Hash([0; 32]), "type": "out", "height": height,
                        "timestamp": time_ms / 1_000, "amount": amount, "fee": 1,
                    })
                });
                json!({"out": Vec::from_iter(out)})
            }
            _ => json!({}),
        };
        Box::pin(async move { Ok(json!({"result": result}).to_string().into()) })
    }
}

async fn limiter(programs: &Arc<Programs>, host: &Arc<Host>) -> Limiter {
    let daemons = DaemonSet::new(Network::Regtest, vec![Daemon::new(programs.clone())]);
    daemons.poll().await;
    let client = Wallet::new(programs.clone(), Network::Regtest);
    Limiter { client, daemons, limit: host.limit(), record: host.clone() }
}

fn release(anchor: u8, amount_atomic: u64, fee_atomic: u64) -> Release {
    Release { anchor: KeyImage([anchor; 32]), amount_atomic, fee_atomic }
}

#[tokio::test]
async fn each_anchor_and_each_transaction_of_the_last_day_counts_once() -> Result<()> {
    let (programs, host) = (Arc::<Programs>::default(), Host::at(NOW_MS));
    let limiter = limiter(&programs, &host).await;
    let used = async || LIMIT - limiter.allowance(None).await.unwrap().left_atomic;
    // However many blocks the day had.
    programs.history.lock().extend([(1, NOW_MS - DAY_MS, 7), (2, NOW_MS - DAY_MS + 1_000, 100)]);
    assert_eq!(used().await, 101);
    for (anchor, amount, fee) in [(1, 500, 1), (1, 100, 3), (2, 100, 1), (3, 100, 1)] {
        limiter.admit(release(anchor, amount, fee)).await?;
    }
    assert_eq!(used().await, 101 + 501 + 101 + 101);
    programs.history.lock().push((HEIGHT + 1, NOW_MS + 5_000, 100));
    assert_eq!(used().await, 101 + 501 + 101 + 101, "it is one of the three");
    assert!(limiter.admit(release(4, LIMIT - 804, 1)).await.is_err());
    limiter.admit(release(4, LIMIT - 805, 1)).await?;
    host.now_ms.fetch_add(DAY_MS, SeqCst);
    assert_eq!(used().await, 101, "it counts from its execution");
    Ok(())
}

#[tokio::test]
async fn nothing_is_released_while_the_history_or_the_record_is_unknown() {
    let damaged = Host { record: Mutex::new(Some(b"[{".to_vec())), ..Host::default() };
    let failing = |failing_method| Programs { failing_method, ..Programs::default() };
    for (programs, host, is_released) in [
        (Programs { wallet_lag: 2, ..Programs::default() }, Host::default(), true),
        (Programs { wallet_lag: 3, ..Programs::default() }, Host::default(), false),
        (failing("refresh"), Host::default(), false),
        (failing("get_transfers"), Host::default(), false),
        (Programs::default(), damaged, false),
        (Programs::default(), Host { is_disk_full: true, ..Host::default() }, false),
    ] {
        let limiter = limiter(&Arc::new(programs), &Arc::new(host)).await;
        let kind = limiter.admit(release(1, 1, 1)).await.err().map(|error| error.kind);
        assert_eq!(kind, (!is_released).then_some(WalletErrorKind::Unreachable));
    }
}
