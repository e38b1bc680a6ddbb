//! A minimal output-based chain with a fake daemon and wallet. With `ignores_binding`, the wallet
//! picks different inputs each time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::*;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::Payout;

use super::faults::{Fault, inject_fault};
use super::rules::{Output, OutputRules, SimpleRules};

pub const STABILITY: u64 = 20;

pub fn id(number: u64) -> [u8; 32] {
    let mut id = [0; 32];
    id[..8].copy_from_slice(&number.to_be_bytes());
    id
}

/// Returns the transaction or block that created an output.
fn origin(mut output: Input) -> [u8; 32] {
    output[8] = 0;
    output
}

#[derive(Clone)]
pub struct Tx {
    pub hash: [u8; 32],
    pub inputs: Vec<Input>,
    pub transfers: Vec<(String, u64)>,
    pub fee: u64,
    /// The amounts that return to the wallet.
    change: Vec<u64>,
}

impl Tx {
    /// Returns what it takes from the wallet, including the fee.
    pub fn total(&self) -> u64 {
        self.fee + self.transfers.iter().map(|it| it.1).sum::<u64>()
    }
}

#[derive(Clone, Default)]
pub struct FakeChainState {
    pub height: u64,
    serial: u64,
    /// Unlocked outputs received from blocks.
    received: Vec<(Input, u64)>,
    received_at: BTreeMap<Input, u64>,
    /// The height at which the ledger was created. Blocks are two minutes apart.
    pub created_height: u64,
    built: Vec<Tx>,
    pub mempool: Vec<Tx>,
    pub executed: Vec<(Tx, u64)>,
    /// Daemons reject these transactions. One that is already in the mempool stays there.
    pub rejected: BTreeSet<[u8; 32]>,
    /// The daemon denies evictions.
    pub is_restricted: bool,
    /// Blocks leave out the transactions that pay this address.
    pub censored: Option<String>,
    pub ignores_binding: bool,
    /// The wallet denies that it has this output, and never selects it.
    pub withheld: Option<Input>,
    /// Payees that cause wallet failures.
    pub faults: BTreeMap<String, Fault>,
    /// Number of queries for whether an output is spent.
    pub anchor_queries: u64,
    /// The transactions whose execution was queried.
    pub polled: BTreeSet<[u8; 32]>,
    /// The wallet reports a fee that exceeds its estimate by this amount.
    pub surcharge: u64,
    /// The wallet's estimate exceeds the fee that it pays by this amount.
    pub overestimate: u64,
    /// An executed transaction that only the wallet has seen.
    pub unknown_to_daemon: Option<[u8; 32]>,
    /// The most that the wallet builds in total, counting each anchor once.
    pub limit_atomic: Option<u64>,
    /// The number of the pool's current wallet, and of the wallet that owns each output.
    pub wallet: u64,
    owners: BTreeMap<Input, u64>,
    /// The heights above which the chain was replaced, each with a number for the new blocks.
    forks: Vec<(u64, u64)>,
}

impl FakeChainState {
    pub fn receive(&mut self, amount: u64) -> [u8; 32] {
        self.serial += 1;
        self.owners.insert(id(self.serial), self.wallet);
        self.received.push((id(self.serial), amount));
        self.received_at.insert(id(self.serial), self.height);
        id(self.serial)
    }

    /// Moves a receipt into the newest block, as a reorganization can.
    pub fn move_receipt(&mut self, input: Input) {
        self.received_at.insert(input, self.height);
    }

    pub fn undo_receipt(&mut self, input: Input) {
        self.received.retain(|(other, _)| *other != input);
        self.received_at.remove(&input);
    }

    /// Replaces all blocks above `height`, however stable, with more empty ones.
    pub fn fork(&mut self, height: u64) {
        self.received_at.retain(|_, at| *at <= height);
        self.received.retain(|(input, _)| self.received_at.contains_key(input));
        self.executed.retain(|(_, at)| *at <= height);
        self.mempool.clear();
        self.serial += 1;
        self.forks.push((height, self.serial));
        self.height += 1;
    }

    /// Makes an earlier branch the longest.
    pub fn switch_to(&mut self, branch: Self) {
        self.received = branch.received;
        self.received_at = branch.received_at;
        self.executed = branch.executed;
        self.forks = branch.forks;
        self.fork(branch.height);
    }

    fn block_hash(&self, height: u64) -> [u8; 32] {
        let fork = self.forks.iter().rfind(|(above, _)| *above < height);
        let mut hash = id(height);
        hash[24..].copy_from_slice(&fork.map_or(u64::MAX, |(_, number)| *number).to_be_bytes());
        hash
    }

    /// Returns the height at which an output was created or a transaction was executed.
    pub fn height_of(&self, hash: &[u8; 32]) -> Option<u64> {
        let executed = self.executed.iter().find(|(tx, _)| tx.hash == origin(*hash));
        let received_at = self.received_at.get(hash).copied();
        received_at.or(executed.map(|(_, at)| *at))
    }

    /// Returns whether a wallet with this restore height recognizes a transaction as its own.
    fn is_seen_spending(&self, tx: &Tx, restore_height: u64) -> bool {
        let mut inputs = tx.inputs.iter();
        self.owners[&tx.hash] == self.wallet
            && inputs.any(|input| self.height_of(input) >= Some(restore_height))
    }

    /// Returns the unspent outputs that a wallet with this restore height sees. The first change
    /// output of a transaction is identified by its hash.
    pub fn outputs(&self, restore_height: u64) -> Vec<Output> {
        let mut outputs = Vec::from_iter(self.received.iter().map(|&(id, amount_atomic)| Output {
            id,
            amount_atomic,
            height: self.received_at[&id],
            is_change: false,
        }));
        for (tx, height) in &self.executed {
            for (&amount_atomic, position) in tx.change.iter().zip(0..) {
                let mut id = tx.hash;
                id[8] = position;
                outputs.push(Output { id, amount_atomic, height: *height, is_change: true });
            }
        }
        let spent = BTreeSet::from_iter(self.executed.iter().flat_map(|(tx, _)| &tx.inputs));
        outputs.retain(|it| {
            self.owners[&origin(it.id)] == self.wallet
                && it.height >= restore_height
                && !spent.contains(&it.id)
        });
        outputs
    }

    fn block_at(&self, height: u64, miner: &str) -> ChainBlock {
        ChainBlock {
            hash: self.block_hash(height),
            height,
            miner: miner.into(),
            difficulty: vec![1],
            timestamp_ms: 1_700_000_000_000 + 120_000 * height - 120_000 * self.created_height,
            ordered: Some(OrderedBlock {
                topoheight: height,
                miner_reward_atomic: 1,
                total_fees_atomic: 0,
            }),
        }
    }

    fn allowance(&self, anchor: Option<Input>) -> Option<Allowance> {
        let limit_atomic = self.limit_atomic?;
        let mut totals =
            BTreeMap::from_iter(self.built.iter().map(|tx| (tx.inputs[0], tx.total())));
        totals.retain(|other, _| Some(*other) != anchor);
        let left_atomic = limit_atomic.saturating_sub(totals.values().sum());
        Some(Allowance { limit_atomic, left_atomic })
    }

    fn is_spent(&self, input: &Input) -> bool {
        self.executed
            .iter()
            .any(|(tx, _)| tx.inputs.contains(input) && self.unknown_to_daemon != Some(tx.hash))
    }

    /// Builds a transaction by hand.
    pub fn build(&mut self, inputs: Vec<Input>, transfers: Vec<(String, u64)>) -> Option<Tx> {
        self.build_by(&SimpleRules, inputs, transfers, Vec::new())
    }

    /// `change` has the amounts of the wallet's transfers to itself, and gets the remainder.
    fn build_by(
        &mut self,
        rules: &dyn OutputRules,
        inputs: Vec<Input>,
        transfers: Vec<(String, u64)>,
        mut change: Vec<u64>,
    ) -> Option<Tx> {
        inputs.iter().try_for_each(|input| self.height_of(input).map(drop))?;
        let outputs = self.outputs(0).into_iter().filter(|it| inputs.contains(&it.id));
        let funds: u64 = outputs.map(|it| it.amount_atomic).sum();
        let fee = rules.fee_atomic(inputs.len(), transfers.len() + change.len());
        let sent: u64 = transfers.iter().map(|it| &it.1).chain(&change).sum();
        change.push(funds.checked_sub(fee + sent)?);
        self.serial += 1;
        self.owners.insert(id(self.serial), self.wallet);
        self.built.push(Tx { hash: id(self.serial), inputs, transfers, fee, change });
        self.built.last().cloned()
    }

    pub fn submit(&mut self, hash: [u8; 32]) -> SubmitStatus {
        let tx = self.built.iter().find(|tx| tx.hash == hash).unwrap().clone();
        let known = self.mempool.iter().chain(self.executed.iter().map(|(tx, _)| tx));
        let mut conflicts =
            known.filter(|other| other.inputs.iter().any(|it| tx.inputs.contains(it)));
        match conflicts.next().map(|conflict| conflict.hash) {
            Some(conflict) if conflict == hash => SubmitStatus::Accepted,
            Some(_) => SubmitStatus::SlotContested,
            None if self.rejected.contains(&hash) => SubmitStatus::Rejected,
            None if tx.inputs.iter().any(|it| self.height_of(it).is_none()) => {
                SubmitStatus::Rejected
            }
            None => {
                self.mempool.push(tx);
                SubmitStatus::Accepted
            }
        }
    }

    pub fn mine(&mut self, blocks: u64) {
        let is_left_out = |tx: &Tx| {
            self.rejected.contains(&tx.hash)
                || tx.transfers.iter().any(|it| Some(&it.0) == self.censored.as_ref())
        };
        let (left, mined): (Vec<_>, Vec<_>) = self.mempool.drain(..).partition(is_left_out);
        self.mempool = left;
        self.executed.extend(mined.into_iter().map(|tx| (tx, self.height + 1)));
        self.height += blocks;
    }
}

/// The chain, with its daemon and one of its wallets.
#[derive(Clone)]
pub struct FakeChain {
    pub state: Arc<Mutex<FakeChainState>>,
    rules: Arc<dyn OutputRules>,
    restore_height: u64,
}

impl FakeChain {
    pub fn new(rules: impl OutputRules + 'static) -> Self {
        Self { state: Arc::default(), rules: Arc::new(rules), restore_height: 0 }
    }

    /// Returns the coin of a node whose own wallet has the first restore height, and whose peers'
    /// wallets have the others.
    pub fn coin(&self, restore_heights: &[u64]) -> PayoutCoin {
        let mut wallets = restore_heights.iter().map(|&restore_height| -> Arc<dyn Wallet> {
            Arc::new(Self { restore_height, ..self.clone() })
        });
        let (wallet, peers) = (wallets.next(), Vec::from_iter(wallets));
        let peer_wallets = Arc::new(move || peers.clone());
        PayoutCoin { chain: Arc::new(self.clone()), wallet, peer_wallets }
    }

    fn with<'a, T: Send + 'a, E: Send + 'a>(
        &self,
        call: impl FnOnce(&mut FakeChainState) -> T,
    ) -> BoxFuture<'a, Result<T, E>> {
        Box::pin(std::future::ready(Ok(call(&mut self.state.lock()))))
    }
}

impl Daemon for FakeChain {
    fn name(&self) -> String {
        "daemon".into()
    }

    fn info(&self) -> BoxFuture<'_, Result<ChainInfo, DaemonError>> {
        self.with(|state| ChainInfo {
            network: self.network(),
            tip: Tip {
                topoheight: state.height,
                stable_height: state.height.saturating_sub(STABILITY),
                stable_topoheight: state.height.saturating_sub(STABILITY),
                pruned_topoheight: None,
                reward_max_atomic: u64::MAX,
            },
        })
    }

    fn block(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<ChainBlock>, DaemonError>> {
        self.with(|state| {
            let (_, reward) = state.received.iter().find(|(input, _)| *input == hash)?;
            let mut block =
                state.block_at(state.received_at[&hash], self.rules.address(state.owners[&hash]));
            block.ordered.as_mut()?.miner_reward_atomic = *reward;
            Some(block)
        })
    }

    fn ordered_blocks(
        &self,
        first: u64,
        last: u64,
    ) -> BoxFuture<'_, Result<Vec<ChainBlock>, DaemonError>> {
        self.with(|state| Vec::from_iter((first..=last).map(|at| state.block_at(at, "another"))))
    }

    fn execution(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Option<Execution>, DaemonError>> {
        self.with(|state| {
            state.polled.insert(hash);
            let at = state.height_of(&hash).filter(|_| state.unknown_to_daemon != Some(hash))?;
            Some(Execution { block_hash: state.block_hash(at), topoheight: at })
        })
    }

    fn is_pending(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<bool, DaemonError>> {
        self.with(|state| state.mempool.iter().any(|tx| tx.hash == hash))
    }
}

impl OutputSource for FakeChain {
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>> {
        self.with(|state| {
            state.anchor_queries += 1;
            state.is_spent(&input)
        })
    }
}

impl PayoutChain for FakeChain {
    fn params(&self) -> CoinParams {
        self.rules.params()
    }

    fn network(&self) -> String {
        "devnet".into()
    }

    fn pool_address(&self) -> &str {
        self.rules.address(self.state.lock().wallet)
    }

    fn unverified_fees_max_atomic(&self) -> u64 {
        0
    }

    fn slots(&self) -> Slots<'_> {
        Slots::Outputs(self)
    }

    fn daemons(&self) -> Arc<dyn Daemon> {
        Arc::new(self.clone())
    }

    fn trusted_daemons(&self) -> Vec<Arc<dyn Daemon>> {
        vec![self.daemons()]
    }

    fn untrusted_daemons(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>> {
        self.with(|state| SyncStatus {
            our_topoheight: state.height,
            best_topoheight: None,
            lacks_peers: false,
        })
    }

    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>> {
        self.with(|state| (state.submit(tx.try_into().unwrap()), "response".into()))
    }

    fn evict(&self, hash: [u8; 32]) -> Option<BoxFuture<'_, Result<(), DaemonError>>> {
        let mut state = self.state.lock();
        if state.is_restricted {
            let error =
                DaemonError { message: "the daemon is restricted".into(), is_rejection: false };
            return Some(Box::pin(std::future::ready(Err(error))));
        }
        state.mempool.retain(|tx| tx.hash != hash);
        Some(Box::pin(std::future::ready(Ok(()))))
    }

    fn check_payee(&self, _: &str) -> Result<(), String> {
        Ok(())
    }

    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        self.rules.payees_per_transaction(payees)
    }
}

impl Wallet for FakeChain {
    fn name(&self) -> String {
        format!("wallet from height {}", self.restore_height)
    }

    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        self.with(|state| self.rules.address(state.wallet).into())
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>> {
        self.with(|_| true)
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        self.with(|_| ())
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        self.with(|state| state.height)
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        self.with(|state| {
            state.outputs(self.restore_height).iter().map(|it| it.amount_atomic).sum::<u64>()
        })
    }

    fn has_history_entry(&self, entry: HistoryEntry) -> BoxFuture<'_, Result<bool, WalletError>> {
        self.with(|state| match entry.kind {
            EntryKind::Spend => (state.executed.iter()).any(|(tx, _)| {
                tx.hash == entry.hash && state.is_seen_spending(tx, self.restore_height)
            }),
            EntryKind::Reward => state.height_of(&entry.hash) >= Some(self.restore_height),
            // A real wallet is asked for the transfers at one height.
            EntryKind::Income => {
                state.height_of(&entry.hash) == Some(entry.topoheight)
                    && entry.topoheight >= self.restore_height
            }
        })
    }

    fn oldest_output(&self) -> BoxFuture<'_, Result<Option<([u8; 32], u64)>, WalletError>> {
        self.with(|state| {
            let outputs = state.outputs(self.restore_height).into_iter();
            outputs.map(|it| (origin(it.id), it.height)).min_by_key(|it| it.1)
        })
    }

    fn has_output(&self, output: Input) -> BoxFuture<'_, Result<bool, WalletError>> {
        self.with(|state| {
            state.withheld != Some(output)
                && state.outputs(self.restore_height).iter().any(|it| it.id == output)
        })
    }

    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        self.with(|_| ())
    }

    fn spends(&self, _: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>> {
        let spend = |(tx, at): &(Tx, u64)| WalletSpend {
            hash: tx.hash,
            inputs: tx.inputs.clone(),
            topoheight: *at,
            amount_atomic: tx.transfers.iter().map(|it| it.1).sum(),
            fee_atomic: tx.fee,
            ..WalletSpend::default()
        };
        self.with(|state| {
            let executed = state.executed.iter();
            let seen = executed.filter(|(tx, _)| state.is_seen_spending(tx, self.restore_height));
            Vec::from_iter(seen.map(spend))
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        let payees = transfers.iter().map(|it| it.0.clone()).collect();
        let fee_atomic =
            self.rules.fee_atomic(inputs.len(), transfers.len()) + self.state.lock().overestimate;
        Box::pin(async move { inject_fault(self, true, payees).await.map(|()| fee_atomic) })
    }

    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        _: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        let mut state = self.state.lock();
        let fee = self.rules.fee_atomic(payout.inputs.len(), payout.payees.len());
        let total = fee + payout.payees.iter().map(|it| it.transfer_atomic).sum::<u64>();
        let allowance = state.allowance(payout.inputs.first().copied());
        if let Some(allowance) = allowance.filter(|it| it.left_atomic < total) {
            let kind = WalletErrorKind::DailyLimit(allowance);
            return Box::pin(async move { Err(WalletError { kind, message: "limit".into() }) });
        }
        let surcharge = state.surcharge;
        let mut inputs = payout.inputs.clone();
        if state.ignores_binding {
            let mut others = Vec::from_iter(state.outputs(0).iter().map(|it| it.id));
            others.retain(|input| !inputs.contains(input));
            let turn = state.serial as usize % others.len();
            others.rotate_left(turn);
            inputs = others[..inputs.len()].to_vec();
        }
        let transfers = payout.payees.iter().map(|it| (it.address.clone(), it.transfer_atomic));
        let own = self.rules.own_transfers_atomic(payout, &state.outputs(0));
        let signed = state.build_by(&*self.rules, inputs, transfers.collect(), own).map(|tx| {
            SignedTransaction {
                tx_hash: tx.hash,
                bytes: tx.hash.to_vec(),
                fee_atomic: tx.fee + surcharge,
                reference_topoheight: 0,
                inputs: tx.inputs,
                coin_data: b"key".to_vec(),
            }
        });
        let payees = payout.payees.iter().map(|it| it.address.clone()).collect();
        Box::pin(async move {
            inject_fault(self, false, payees).await?;
            signed.ok_or_else(|| WalletError::other("not enough money"))
        })
    }

    fn allowance(
        &self,
        anchor: Option<Input>,
    ) -> BoxFuture<'_, Result<Option<Allowance>, WalletError>> {
        self.with(|state| state.allowance(anchor))
    }

    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        self.with(|state| {
            let mut outputs = state.outputs(0);
            outputs.retain(|it| state.withheld != Some(it.id));
            self.rules.select_inputs(request, &outputs, state.height)
        })
    }

    fn capacity<'a>(
        &'a self,
        taken: &'a BTreeSet<Input>,
    ) -> BoxFuture<'a, Result<Capacity, WalletError>> {
        self.with(|state| self.rules.capacity(&state.outputs(0), taken, state.height))
    }

    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        self.with(|state| Vec::from_iter(state.mempool.iter().flat_map(|tx| tx.inputs.clone())))
    }
}
