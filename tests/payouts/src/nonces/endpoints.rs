//! Fake daemon and wallet on top of the fake chain, with fault injection at every call.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_xelis_chain::{
    Address, BlockHeader, BoxFuture, BuiltTransaction, ChainBlock, ChainError, ChainInfo,
    ChainReader, Execution, Hash, MiningDaemon, Network, OrderedBlock, PayoutDaemon, SpentTransfer,
    SubmitBlockResponse, SubmitTransactionResponse, SyncStatus, Template, Transfer, Wallet,
    WalletSpend,
};

use super::chain::{FakeBlock, FakeChain, Tx};
use super::faults::{Fault, Method, inject_fault};
use super::fixtures::one;
use crate::{START_MS, kill};

/// The injected outcome of one call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallOutcome {
    Succeeds,
    /// The call has no effect and returns an error.
    Fails,
    /// The call takes effect, but the response is lost.
    ResponseLost,
    /// The call takes effect, but the caller crashes before receiving the response.
    CallerCrashes,
}

/// Chooses each call's outcome by method name. May also modify the fixture or unwind.
pub type CallHook = Arc<dyn Fn(&'static str) -> CallOutcome + Send + Sync>;

/// Inspects every submitted transaction before the daemon processes it.
pub type Inspector = Arc<dyn Fn(&[u8]) + Send + Sync>;

#[derive(Clone)]
pub struct FakeDaemon {
    pub chain: Arc<Mutex<FakeChain>>,
    /// The chain of a second daemon, which is only used for cross-checks.
    pub second: Option<Arc<Mutex<FakeChain>>>,
    pub call_hook: CallHook,
    pub inspector: Inspector,
}

impl FakeDaemon {
    fn call<'a, T: Send + 'a>(
        &'a self,
        method: &'static str,
        run: impl FnOnce(&mut FakeChain) -> T + Send + 'a,
    ) -> BoxFuture<'a, Result<T, ChainError>> {
        Box::pin(async move {
            let outcome = (self.call_hook)(method);
            tokio::task::yield_now().await;
            apply_outcome(outcome, method, || run(&mut self.chain.lock()))
        })
    }
}

fn apply_outcome<T>(
    outcome: CallOutcome,
    method: &'static str,
    run: impl FnOnce() -> T,
) -> Result<T, ChainError> {
    match outcome {
        CallOutcome::Succeeds => Ok(run()),
        CallOutcome::Fails => Err(ChainError::NoHealthyDaemon { problems: Vec::new() }),
        CallOutcome::CallerCrashes => {
            run();
            kill();
        }
        CallOutcome::ResponseLost => {
            run();
            Err(ChainError::TimedOut { endpoint: "fake".into(), method, timeout_ms: 1 })
        }
    }
}

impl ChainReader for FakeDaemon {
    fn name(&self) -> String {
        "fake daemon".into()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, ChainError>> {
        self.call("info", |chain| ChainInfo {
            network: if chain.is_mainnet { Network::Mainnet } else { Network::Devnet },
            height: chain.top(),
            topoheight: chain.top(),
            stable_height: chain.stable(),
            stable_topoheight: chain.stable(),
            difficulty: one(),
            top_block_hash: chain.blocks[chain.top() as usize].hash,
            block_time_target_ms: 5000,
            miner_reward_atomic: 1000,
            pruned_topoheight: chain.pruned,
            version: "fake".into(),
        })
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, ChainError>> {
        self.call("sync_status", |chain| SyncStatus {
            our_topoheight: chain.top(),
            best_topoheight: chain.peers_top,
            peers: u64::from(!chain.has_no_peers),
        })
    }

    fn block(&self, hash: Hash) -> BoxFuture<'_, Result<Option<ChainBlock>, ChainError>> {
        self.call("block", move |chain| {
            if let Some((height, miner)) = chain.unordered.get(&hash) {
                return Some(ChainBlock {
                    hash,
                    height: *height,
                    miner: miner.clone(),
                    difficulty: one(),
                    timestamp_ms: 0,
                    ordered: None,
                });
            }
            let position = chain.blocks.iter().position(|block| block.hash == hash)?;
            let topoheight = position as u64;
            Some(describe(chain.visible(topoheight)?, topoheight))
        })
    }
}

impl MiningDaemon for FakeDaemon {
    fn template<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<Template, ChainError>> {
        unimplemented!("payouts do not mine")
    }

    fn submit_block<'a>(
        &'a self,
        _: &'a BlockHeader,
    ) -> BoxFuture<'a, Result<SubmitBlockResponse, ChainError>> {
        unimplemented!("payouts do not mine")
    }
}

impl PayoutDaemon for FakeDaemon {
    fn ordered_blocks(
        &self,
        first_topoheight: u64,
        last_topoheight: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, ChainError>> {
        let read = self.call("ordered_blocks", move |chain| {
            let range = first_topoheight..=last_topoheight;
            let shown = range.clone().map(|at| Some(describe(chain.visible(at)?, at)));
            let blocks: Option<Vec<ChainBlock>> = shown.collect();
            blocks.filter(|blocks| (1..=20).contains(&blocks.len()))
        });
        Box::pin(async move {
            read.await?.ok_or_else(|| ChainError::Rpc {
                endpoint: "fake".into(),
                method: "get_blocks_range_by_topoheight",
                code: -32004,
                kind: "UNSPECIFIED".into(),
                message: "Data not found on disk".into(),
            })
        })
    }

    fn nonce<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        self.call("nonce", |chain| chain.nonce())
    }

    fn stable_nonce<'a>(&'a self, _: &'a Address) -> BoxFuture<'a, Result<u64, ChainError>> {
        self.call("stable_nonce", |chain| chain.stable_nonce())
    }

    fn submit_transaction<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<SubmitTransactionResponse, ChainError>> {
        (self.inspector)(tx);
        self.call("submit_transaction", |chain| chain.submit(tx))
    }

    fn execution(&self, tx: Hash) -> BoxFuture<'_, Result<Option<Execution>, ChainError>> {
        self.call("execution", move |chain| {
            let (block_hash, topoheight) = chain.execution(tx)?;
            chain.visible(topoheight).map(|_| Execution { block_hash, topoheight })
        })
    }

    fn is_pending(&self, tx: Hash) -> BoxFuture<'_, Result<bool, ChainError>> {
        self.call("is_pending", move |chain| chain.mempool.contains_key(&tx))
    }

    fn unhealthy_members(&self) -> Vec<(String, String)> {
        let shortfall = self.chain.lock().unavailable_daemon;
        let named = shortfall.map(|name| (name.to_owned(), "it is away".to_owned()));
        named.into_iter().collect()
    }

    fn healthy_members(&self) -> Vec<Arc<dyn PayoutDaemon>> {
        let Some(second) = &self.second else {
            return Vec::new();
        };
        let first = Self { second: None, ..self.clone() };
        // Prefix the method names, so that tests can target the second daemon's calls.
        let call_hook = first.call_hook.clone();
        let second = Self {
            chain: second.clone(),
            call_hook: Arc::new(move |method| match method {
                "info" => call_hook("second info"),
                "block" => call_hook("second block"),
                "ordered_blocks" => call_hook("second ordered_blocks"),
                other => call_hook(other),
            }),
            ..first.clone()
        };
        vec![Arc::new(first), Arc::new(second)]
    }
}

fn describe(block: &FakeBlock, topoheight: u64) -> ChainBlock {
    ChainBlock {
        hash: block.hash,
        height: block.height.unwrap_or(topoheight),
        miner: block.miner.clone(),
        difficulty: one(),
        timestamp_ms: START_MS - 61_000 * u64::from(block.is_old),
        ordered: Some(OrderedBlock {
            topoheight,
            miner_reward_atomic: block.reward,
            total_fees_atomic: block.fees,
        }),
    }
}

/// The fake wallet's state and injected faults.
#[derive(Default)]
pub struct WalletState {
    pub salt: u64,
    pub rejected_payees: BTreeSet<String>,
    /// Payees that trigger a fault.
    pub faults: BTreeMap<String, (Method, Fault)>,
    /// The method hangs for more than this number of transfers.
    pub transfers_max: Option<(Method, usize)>,
    /// If set, every build fails with this error kind.
    pub build_error: Option<&'static str>,
    /// The spendable amount, if less than the balance. Spending more fails as in the official
    /// wallet.
    pub funds: Option<u64>,
    /// Overrides the wallet's address.
    pub address: Option<String>,
    pub is_offline: bool,
    pub lag: u64,
    /// An amount subtracted from the reported balance.
    pub shortfall: u64,
    /// The balance and nonce of an abandoned branch, reported until a rescan.
    pub stale: Option<(u64, u64)>,
    /// The wallet's daemon is still on that branch, so a rescan does not help.
    pub stays_stale: bool,
    pub rescans: u32,
    /// The history lacks transactions below this topoheight.
    pub history_from: u64,
    /// It also lacks those at these topoheights, until a rescan from an earlier one.
    pub missed: Vec<u64>,
    /// Number of builds since the cache was cleared. Must never exceed one.
    pub cached: u32,
    /// Corrupts each built transaction.
    pub corrupt: Option<fn(&mut BuiltTransaction)>,
    pub builds: u32,
    /// Every call hangs.
    pub hangs: bool,
    /// An amount added to the fee estimate.
    pub extra_fee: u64,
    /// The limit in the file of the wallet's host, which a node reads when it starts.
    pub daily_limit_atomic: Option<u64>,
}

#[derive(Clone)]
pub struct FakeWallet {
    pub chain: Arc<Mutex<FakeChain>>,
    pub state: Arc<Mutex<WalletState>>,
    pub call_hook: CallHook,
}

fn spent_to((address, amount_atomic): &(String, u64)) -> SpentTransfer {
    let payee = Address::parse_payee(address, Network::Devnet).ok();
    let plain = |payee: &Address| Address::from_key(*payee.public_key(), Network::Devnet).ok();
    SpentTransfer {
        address: (payee.as_ref().and_then(plain)).map_or(address.clone(), |it| it.to_string()),
        data: payee.and_then(|payee| payee.data_json()),
        amount_atomic: *amount_atomic,
    }
}

pub const fn fee(transfers: usize) -> u64 {
    100 + 10 * transfers as u64
}

impl FakeWallet {
    fn call<'a, T: Send + 'a>(
        &'a self,
        method: &'static str,
        run: impl FnOnce(&mut WalletState, &FakeChain) -> T + Send + 'a,
    ) -> BoxFuture<'a, Result<T, ChainError>> {
        Box::pin(async move {
            let outcome = (self.call_hook)(method);
            tokio::task::yield_now().await;
            if self.state.lock().hangs {
                std::future::pending::<()>().await;
            }
            apply_outcome(outcome, method, || {
                let chain = self.chain.lock();
                run(&mut self.state.lock(), &chain)
            })
        })
    }
}

impl Wallet for FakeWallet {
    fn name(&self) -> String {
        format!("fake wallet at {:p}", Arc::as_ptr(&self.state))
    }

    fn address(&self) -> BoxFuture<'_, Result<String, ChainError>> {
        self.call("address", |state, chain| {
            state.address.clone().unwrap_or_else(|| chain.pool().as_str().to_owned())
        })
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, ChainError>> {
        self.call("is_online", |state, _| !state.is_offline)
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        self.call("reconnect", |state, _| state.is_offline = false)
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("topoheight", |state, chain| chain.top().saturating_sub(state.lag))
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("balance", |state, chain| {
            let balance = state.stale.map_or(chain.balance(), |(balance, _)| balance);
            balance.saturating_sub(state.shortfall)
        })
    }

    fn nonce(&self) -> BoxFuture<'_, Result<u64, ChainError>> {
        self.call("wallet nonce", |state, chain| {
            state.stale.map_or(chain.nonce(), |(_, nonce)| nonce)
        })
    }

    fn rescan(&self, from: u64) -> BoxFuture<'_, Result<(), ChainError>> {
        self.call("rescan", move |state, _| {
            state.missed.retain(|topoheight| *topoheight <= from);
            state.rescans += 1;
            state.stale = state.stale.filter(|_| state.stays_stale);
        })
    }

    fn spends(&self, from_nonce: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, ChainError>> {
        self.call("spends", move |state, chain| {
            let positions = chain
                .blocks
                .iter()
                .enumerate()
                .rev()
                .filter(|(_, block)| block.sender == chain.wallet);
            let executed = positions.flat_map(|(position, block)| {
                let topoheight = position as u64;
                let spend = move |tx: &Tx| WalletSpend {
                    hash: tx.hash(),
                    nonce: tx.nonce,
                    fee_atomic: tx.fee,
                    topoheight,
                    timestamp_ms: Some(block.mined_at_ms),
                    transfers: tx.transfers.iter().map(spent_to).collect(),
                    other_use: None,
                    other_use_atomic: 0,
                };
                block.executed.iter().rev().map(spend)
            });
            let known = executed.filter(|spend| {
                spend.topoheight >= state.history_from && !state.missed.contains(&spend.topoheight)
            });
            known.filter(|spend| spend.nonce >= from_nonce).collect()
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [Transfer],
    ) -> BoxFuture<'a, Result<u64, ChainError>> {
        let estimate = self.call("estimate_fee", |state, _| fee(transfers.len()) + state.extra_fee);
        Box::pin(async move {
            inject_fault(&self.state, Method::Estimate, transfers).await?;
            estimate.await
        })
    }

    fn clear_transaction_cache(&self) -> BoxFuture<'_, Result<(), ChainError>> {
        self.call("clear_transaction_cache", |state, _| state.cached = 0)
    }

    fn build<'a>(
        &'a self,
        transfers: &'a [Transfer],
        nonce: u64,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<BuiltTransaction, ChainError>> {
        let built = self.call("build", move |state, chain| {
            let rpc_error = |kind: &str, code: i64| ChainError::Rpc {
                endpoint: "fake".into(),
                method: "build_transaction",
                code,
                kind: kind.into(),
                message: "says the fake wallet".into(),
            };
            assert_eq!(state.cached, 0, "the wallet builds only after its cache was cleared");
            state.cached += 1;
            state.builds += 1;
            state.salt += 1;
            let transfers: Vec<(String, u64)> = transfers
                .iter()
                .map(|t| (t.destination.as_str().to_owned(), t.amount_atomic))
                .collect();
            if let Some(kind) = state.build_error {
                return Err(rpc_error(kind, -32004));
            }
            if transfers.is_empty() || transfers.len() > 255 {
                return Err(rpc_error("MAX_TRANSFER_COUNT_REACHED", -32004));
            }
            if transfers.iter().any(|(address, _)| state.rejected_payees.contains(address)) {
                return Err(rpc_error("INVALID_NETWORK", -32004));
            }
            let sum: u64 = transfers.iter().map(|(_, amount)| amount).sum();
            if state.funds.is_some_and(|funds| funds < sum + fee_atomic)
                || chain.lacks(sum + fee_atomic)
            {
                return Err(rpc_error("PROOF", -32004));
            }
            let reference = chain.stable();
            let tx = Tx { nonce, fee: fee_atomic, salt: state.salt, reference, transfers };
            let mut built = BuiltTransaction {
                hash: tx.hash(),
                bytes: tx.encode(),
                source: chain.pool().as_str().to_owned(),
                nonce,
                fee_atomic,
                transfers: tx.transfers,
                reference_topoheight: reference,
            };
            if let Some(corrupt) = state.corrupt {
                corrupt(&mut built);
            }
            Ok(built)
        });
        Box::pin(async move {
            inject_fault(&self.state, Method::Build, transfers).await?;
            built.await?
        })
    }
}
