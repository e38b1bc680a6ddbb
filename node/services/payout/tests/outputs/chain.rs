//! A minimal output-based chain with a fake daemon and wallet. With `ignores_binding`, the wallet
//! picks different inputs each time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_coin_traits::payout::*;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::{CoinId, CoinParams, Currency};
use raftpool_ledger::view::Payout;

use super::isolation::{Fault, inject_fault};

pub(super) const STABILITY: u64 = 20;
const ADDRESSES: [&str; 2] = ["pool", "new-pool"];
pub(super) const PARAMS: CoinParams = CoinParams {
    id: CoinId::new(2),
    currency: Currency::new("OUT", 12).unwrap(),
    payees_max: 3,
    open_payouts_max: 4,
    ..CoinParams::DEFAULT
};

pub(super) fn id(number: u64) -> [u8; 32] {
    let mut id = [0; 32];
    id[..8].copy_from_slice(&number.to_be_bytes());
    id
}

#[derive(Clone)]
pub(super) struct Tx {
    pub(super) hash: [u8; 32],
    pub(super) inputs: Vec<Input>,
    pub(super) transfers: Vec<(String, u64)>,
    pub(super) fee: u64,
    change: u64,
}

#[derive(Clone, Default)]
pub(super) struct FakeChainState {
    pub(super) height: u64,
    serial: u64,
    /// Unlocked outputs received from blocks.
    received: Vec<(Input, u64)>,
    received_at: BTreeMap<Input, u64>,
    /// The height at which the ledger was created. Blocks are two minutes apart.
    pub(super) created_height: u64,
    built: Vec<Tx>,
    pub(super) mempool: Vec<Tx>,
    pub(super) executed: Vec<(Tx, u64)>,
    /// Daemons reject these transactions. One that is already in the mempool stays there.
    pub(super) rejected: BTreeSet<[u8; 32]>,
    /// The daemon denies evictions.
    pub(super) is_restricted: bool,
    /// Blocks leave out the transactions that pay this address.
    pub(super) censored: Option<String>,
    pub(super) ignores_binding: bool,
    /// The wallet denies that it has this output, and never selects it.
    pub(super) withheld: Option<Input>,
    /// Payees that cause wallet failures.
    pub(super) faults: BTreeMap<String, Fault>,
    /// Number of queries for whether an output is spent.
    pub(super) anchor_queries: u64,
    /// The wallet reports a fee that exceeds its estimate by this amount.
    pub(super) surcharge: u64,
    /// The number of the pool's current wallet, and of the wallet that owns each output.
    pub(super) wallet: u64,
    owners: BTreeMap<Input, u64>,
    /// The heights above which the chain was replaced, each with a number for the new blocks.
    forks: Vec<(u64, u64)>,
}

impl FakeChainState {
    pub(super) fn receive(&mut self, amount: u64) -> [u8; 32] {
        self.serial += 1;
        self.owners.insert(id(self.serial), self.wallet);
        self.received.push((id(self.serial), amount));
        self.received_at.insert(id(self.serial), self.height);
        id(self.serial)
    }

    pub(super) fn undo_receipt(&mut self, input: Input) {
        self.received.retain(|(other, _)| *other != input);
        self.received_at.remove(&input);
    }

    /// Replaces all blocks above `height`, however stable, with more empty ones.
    pub(super) fn fork(&mut self, height: u64) {
        self.received_at.retain(|_, at| *at <= height);
        self.received.retain(|(input, _)| self.received_at.contains_key(input));
        self.executed.retain(|(_, at)| *at <= height);
        self.mempool.clear();
        self.serial += 1;
        self.forks.push((height, self.serial));
        self.height += 1;
    }

    /// Makes an earlier branch the longest.
    pub(super) fn switch_to(&mut self, branch: Self) {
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
    pub(super) fn height_of(&self, hash: &[u8; 32]) -> Option<u64> {
        let executed = self.executed.iter().find(|(tx, _)| tx.hash == *hash);
        let received_at = self.received_at.get(hash).copied();
        received_at.or(executed.map(|(_, at)| *at))
    }

    /// Returns whether a wallet with this restore height recognizes a transaction as its own.
    fn is_seen_spending(&self, tx: &Tx, restore_height: u64) -> bool {
        let mut inputs = tx.inputs.iter();
        self.owners[&tx.hash] == self.wallet
            && inputs.any(|input| self.height_of(input) >= Some(restore_height))
    }

    /// Returns the unspent outputs visible to a wallet with this restore height, with their amounts
    /// and heights.
    fn outputs_since(&self, restore_height: u64) -> Vec<(Input, u64, u64)> {
        let with_height = |(input, amount)| Some((input, amount, self.height_of(&input)?));
        let all = self.outputs(0).into_iter().filter_map(with_height);
        all.filter(|(_, _, at)| *at >= restore_height).collect()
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

    fn is_spent(&self, input: &Input) -> bool {
        self.executed.iter().any(|(tx, _)| tx.inputs.contains(input))
    }

    /// Returns the unspent outputs that are at least `age` blocks old. A change output is
    /// identified by its transaction's hash.
    pub(super) fn outputs(&self, age: u64) -> Vec<(Input, u64)> {
        let old = self.executed.iter().filter(|(_, at)| at + age <= self.height);
        let all = self.received.iter().copied().chain(old.map(|(tx, _)| (tx.hash, tx.change)));
        all.filter(|(input, _)| self.owners[input] == self.wallet && !self.is_spent(input))
            .collect()
    }

    pub(super) fn build(
        &mut self,
        inputs: Vec<Input>,
        transfers: Vec<(String, u64)>,
    ) -> Option<Tx> {
        inputs.iter().try_for_each(|input| self.height_of(input).map(drop))?;
        let outputs = self.outputs(0).into_iter().filter(|(it, _)| inputs.contains(it));
        let funds: u64 = outputs.map(|(_, amount)| amount).sum();
        let fee = fee_of(&inputs);
        let change = funds.checked_sub(fee + transfers.iter().map(|it| it.1).sum::<u64>())?;
        self.serial += 1;
        self.owners.insert(id(self.serial), self.wallet);
        self.built.push(Tx { hash: id(self.serial), inputs, transfers, fee, change });
        self.built.last().cloned()
    }

    pub(super) fn submit(&mut self, hash: [u8; 32]) -> SubmitStatus {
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

    pub(super) fn mine(&mut self, blocks: u64) {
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

fn fee_of(inputs: &[Input]) -> u64 {
    100 + 50 * inputs.len().max(1) as u64
}

/// The chain, and the restore height of the wallet.
#[derive(Clone, Default)]
pub(super) struct FakeChain(pub(super) Arc<Mutex<FakeChainState>>, pub(super) u64);

impl FakeChain {
    fn with<'a, T: Send + 'a, E: Send + 'a>(
        &self,
        call: impl FnOnce(&mut FakeChainState) -> T,
    ) -> BoxFuture<'a, Result<T, E>> {
        Box::pin(std::future::ready(Ok(call(&mut self.0.lock()))))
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
                state.block_at(state.received_at[&hash], ADDRESSES[state.owners[&hash] as usize]);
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
            let at = state.height_of(&hash)?;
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
        PARAMS
    }

    fn network(&self) -> String {
        "devnet".into()
    }

    fn pool_address(&self) -> &str {
        ADDRESSES[self.0.lock().wallet as usize]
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
        let mut state = self.0.lock();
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
        let shared = payees.iter().take_while(|it| !it.0.starts_with("alone"));
        shared.count().max(1)
    }
}

impl Wallet for FakeChain {
    fn name(&self) -> String {
        format!("wallet from height {}", self.1)
    }

    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        self.with(|state| ADDRESSES[state.wallet as usize].into())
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
        self.with(|state| state.outputs_since(self.1).iter().map(|it| it.1).sum::<u64>())
    }

    fn has_history_entry(&self, entry: HistoryEntry) -> BoxFuture<'_, Result<bool, WalletError>> {
        self.with(|state| match entry.kind {
            EntryKind::Spend => (state.executed.iter())
                .any(|(tx, _)| tx.hash == entry.hash && state.is_seen_spending(tx, self.1)),
            EntryKind::Reward | EntryKind::Income => state.height_of(&entry.hash) >= Some(self.1),
        })
    }

    fn oldest_output(&self) -> BoxFuture<'_, Result<Option<([u8; 32], u64)>, WalletError>> {
        self.with(|state| {
            let outputs = state.outputs_since(self.1).into_iter();
            outputs.map(|it| (it.0, it.2)).min_by_key(|it| it.1)
        })
    }

    fn has_output(&self, output: Input) -> BoxFuture<'_, Result<bool, WalletError>> {
        self.with(|state| {
            state.withheld != Some(output)
                && state.outputs_since(self.1).iter().any(|it| it.0 == output)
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
            let seen = executed.filter(|(tx, _)| state.is_seen_spending(tx, self.1));
            Vec::from_iter(seen.map(spend))
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        let payees = transfers.iter().map(|it| it.0.clone()).collect();
        Box::pin(async move { inject_fault(self, true, payees).await.map(|()| fee_of(inputs)) })
    }

    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        _: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        let mut state = self.0.lock();
        let surcharge = state.surcharge;
        let mut inputs = payout.inputs.clone();
        if state.ignores_binding {
            let mut others = Vec::from_iter(state.outputs(0).iter().map(|it| it.0));
            others.retain(|input| !inputs.contains(input));
            let turn = state.serial as usize % others.len();
            others.rotate_left(turn);
            inputs = others[..inputs.len()].to_vec();
        }
        let transfers = payout.payees.iter().map(|it| (it.address.clone(), it.transfer_atomic));
        let signed = state.build(inputs, transfers.collect()).map(|tx| SignedTransaction {
            tx_hash: tx.hash,
            bytes: tx.hash.to_vec(),
            fee_atomic: tx.fee + surcharge,
            reference_topoheight: 0,
            inputs: tx.inputs,
            coin_data: b"key".to_vec(),
        });
        let payees = payout.payees.iter().map(|it| it.address.clone()).collect();
        Box::pin(async move {
            inject_fault(self, false, payees).await?;
            signed.ok_or_else(|| WalletError::other("not enough money"))
        })
    }

    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        self.with(|state| {
            let mut outputs = state.outputs(STABILITY);
            outputs.retain(|it| state.withheld != Some(it.0));
            request.largest_first(outputs, 8)
        })
    }

    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        self.with(|state| Vec::from_iter(state.mempool.iter().flat_map(|tx| tx.inputs.clone())))
    }
}
