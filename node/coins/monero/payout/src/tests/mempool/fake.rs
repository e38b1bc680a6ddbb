//! A daemon and a wallet behind their RPC interfaces. The wallet marks outputs as a real one does,
//! before or from 0.18.4.4 on, but cannot sign.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::wallet::code;
use raftpool_monero_chain::{Daemon, Hash, Network, Transport, TransportError, Wallet};
use serde_json::{Value, json};

/// The height of the first block after the wallet's funding.
const START_HEIGHT: u64 = 100;
/// The amount of each of [`State::small`].
pub(super) const SMALL_ATOMIC: u64 = 10_000_000_000;

/// A transaction with one input. Its number is also that of its change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Transaction {
    pub(super) number: u8,
    pub(super) input: u8,
    pub(super) change_atomic: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    Unspent,
    /// Spent at height 0, as for a mempool transaction.
    Withheld,
    Spent,
}

struct Output {
    amount_atomic: u64,
    height: u64,
    mark: Mark,
    is_frozen: bool,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) follows_mempool: bool,
    /// Whether the wallet denies `rescan_spent`.
    pub(super) distrusts_daemon: bool,
    /// Whether the daemon hides its mempool from the pool, but not from the wallet.
    pub(super) hides_mempool: bool,
    pub(super) mempool: Vec<Transaction>,
    /// The blocks since [`START_HEIGHT`].
    blocks: Vec<Vec<Transaction>>,
    scanned_blocks: usize,
    outputs: BTreeMap<u8, Output>,
    /// The mempool transactions that the wallet has seen, and whether each has failed.
    unconfirmed: Vec<(Transaction, bool)>,
    /// The outputs that the latest build could spend.
    pub(super) offered: Vec<u8>,
    pub(super) full_listings: usize,
    /// Further outputs, which have the number 0 and are never spent, and whether each is frozen.
    pub(super) small: Vec<bool>,
    /// The methods that the wallet was called with.
    pub(super) calls: Vec<String>,
}

impl State {
    pub(super) fn mine(&mut self) {
        self.blocks.push(std::mem::take(&mut self.mempool));
    }

    /// Replaces the newest block with two empty ones.
    pub(super) fn reorganize(&mut self) {
        self.refresh();
        let undone = self.blocks.pop().unwrap_or_default();
        for transaction in &undone {
            self.outputs.remove(&transaction.number);
            self.mempool.retain(|other| other.input != transaction.number);
            self.mark(transaction.input, Mark::Unspent);
            self.outputs.entry(transaction.input).and_modify(|output| output.is_frozen = false);
        }
        self.mempool.extend(undone);
        self.blocks.extend([Vec::new(), Vec::new()]);
        self.scanned_blocks = self.blocks.len();
    }

    pub(super) fn refresh(&mut self) {
        while let Some(block) = self.blocks.get(self.scanned_blocks).cloned() {
            self.scanned_blocks += 1;
            for transaction in block {
                self.unconfirmed.retain(|(other, _)| *other != transaction);
                self.mark(transaction.input, Mark::Spent);
                self.receive(transaction.number, transaction.change_atomic, self.scanned_height());
            }
        }
        for transaction in self.mempool.clone() {
            if self.follows_mempool && self.unconfirmed.iter().all(|(it, _)| *it != transaction) {
                self.unconfirmed.push((transaction, false));
                self.mark(transaction.input, Mark::Withheld);
            }
        }
    }

    /// Lets the wallet give up on its pending transactions.
    pub(super) fn time_out(&mut self) {
        for (transaction, has_failed) in std::mem::take(&mut self.unconfirmed) {
            if !has_failed {
                self.mark(transaction.input, Mark::Unspent);
            }
            self.unconfirmed.push((transaction, true));
        }
    }

    /// Returns the outputs that no block up to the wallet's height spends.
    pub(super) fn unspent(&self) -> BTreeSet<u8> {
        let scanned = self.blocks[..self.scanned_blocks].concat();
        let numbers = self.outputs.keys().copied();
        numbers.filter(|number| scanned.iter().all(|it| it.input != *number)).collect()
    }

    /// Returns the daemon's `spent_status` of an output.
    pub(super) fn status(&self, number: u8) -> u8 {
        let spends = |block: &Vec<Transaction>| block.iter().any(|it| it.input == number);
        if self.blocks.iter().any(spends) { 1 } else { 2 * u8::from(spends(&self.mempool)) }
    }

    pub(super) fn frozen_outputs(&self) -> usize {
        let flags = self.outputs.values().map(|it| it.is_frozen).chain(self.small.iter().copied());
        flags.filter(|is_frozen| *is_frozen).count()
    }

    fn thawed_small_outputs(&self) -> usize {
        self.small.iter().filter(|is_frozen| !**is_frozen).count()
    }

    fn receive(&mut self, number: u8, amount_atomic: u64, height: u64) {
        let output = Output { amount_atomic, height, mark: Mark::Unspent, is_frozen: false };
        self.outputs.insert(number, output);
    }

    fn mark(&mut self, number: u8, mark: Mark) {
        self.outputs.entry(number).and_modify(|output| output.mark = mark);
    }

    fn scanned_height(&self) -> u64 {
        START_HEIGHT + self.scanned_blocks as u64
    }

    fn respond_as_daemon(&self, method: &str, params: &Value) -> Value {
        let numbers =
            |name: &str| Vec::from_iter(params[name].as_array().unwrap().iter().map(number));
        let mut result = match method {
            "get_info" => json!({
                "nettype": "fakechain", "synchronized": true, "wide_difficulty": "0x1",
                "height": START_HEIGHT + self.blocks.len() as u64 + 1,
                "top_block_hash": Hash([u8::try_from(self.blocks.len()).unwrap(); 32]),
                "incoming_connections_count": 0, "outgoing_connections_count": 0,
            }),
            "get_fee_estimate" => json!({"fee": 20_000, "quantization_mask": 10_000}),
            "/is_key_image_spent" => {
                let statuses = numbers("key_images").into_iter().map(|it| self.status(it));
                let shown = statuses.map(|it| if self.hides_mempool { it % 2 } else { it });
                json!({"spent_status": Vec::from_iter(shown)})
            }
            "/get_transactions" => {
                let is_pending = |id: &u8| self.mempool.iter().any(|it| it.number == *id);
                let (found, missed): (Vec<_>, Vec<_>) =
                    numbers("txs_hashes").into_iter().partition(is_pending);
                let entry = |id| json!({"tx_hash": Hash([id; 32]), "in_pool": true});
                json!({
                    "txs": Vec::from_iter(found.into_iter().map(entry)),
                    "missed_tx": Vec::from_iter(missed.into_iter().map(|id| Hash([id; 32]))),
                })
            }
            _ => panic!("unexpected call {method}"),
        };
        result["status"] = json!("OK");
        if method.starts_with('/') { result } else { json!({"result": result}) }
    }

    fn respond_as_wallet(&mut self, method: &str, params: &Value) -> Value {
        let error = |code: i64| json!({"error": {"code": code, "message": "denied"}});
        let mut result = json!({});
        self.calls.push(method.to_owned());
        match method {
            "describe_transfer" => {}
            "get_address" => result["address"] = pool_keys()["pool"].take(),
            "query_key" => result["key"] = pool_keys()["view_key"].take(),
            "get_height" => result["height"] = json!(self.scanned_height() + 1),
            "refresh" => self.refresh(),
            "incoming_transfers" => {
                result["transfers"] = self.list(params["transfer_type"] == "all")
            }
            "get_transfers" => result = self.transfers(params),
            "get_balance" => {
                let counted = self.outputs.values().filter(|it| it.mark != Mark::Spent);
                let amounts = counted.filter(|it| !it.is_frozen).map(|it| it.amount_atomic);
                let small_atomic = self.thawed_small_outputs() as u64 * SMALL_ATOMIC;
                result["balance"] = json!(amounts.sum::<u64>() + small_atomic);
            }
            "freeze" | "thaw" => {
                let Hash(bytes) = params["key_image"].as_str().unwrap().parse::<Hash>().unwrap();
                let flag = match bytes {
                    [0, high, low, ..] => {
                        self.small.get_mut(usize::from(u16::from_be_bytes([high, low])))
                    }
                    [number, ..] => self.outputs.get_mut(&number).map(|it| &mut it.is_frozen),
                };
                let Some(flag) = flag else {
                    return error(-1);
                };
                *flag = method == "freeze";
            }
            "rescan_spent" if self.distrusts_daemon => return error(-1),
            "rescan_spent" => self.rescan_spent(),
            "transfer" => {
                let usable = self.outputs.iter().filter(|(_, it)| it.mark == Mark::Unspent);
                self.offered = usable.filter(|(_, it)| !it.is_frozen).map(|(n, _)| *n).collect();
                self.offered.extend(vec![0; self.thawed_small_outputs()]);
                return error(code::NO_DAEMON_CONNECTION);
            }
            _ => panic!("unexpected call {method}"),
        }
        json!({"result": result})
    }

    fn rescan_spent(&mut self) {
        for number in Vec::from_iter(self.outputs.keys().copied()) {
            match (self.status(number), self.outputs[&number].mark) {
                (0, _) => self.mark(number, Mark::Unspent),
                (_, Mark::Unspent) => self.mark(number, Mark::Withheld),
                _ => {}
            }
        }
    }

    fn list(&mut self, is_full: bool) -> Value {
        self.full_listings += usize::from(is_full);
        let listed = self.outputs.iter().filter(|(_, it)| is_full || it.mark == Mark::Unspent);
        let entry = |id: [u8; 32], amount_atomic: u64, height: u64, is_frozen: bool| {
            let id = hex::encode(id);
            json!({
                "key_image": id, "tx_hash": id, "amount": amount_atomic, "block_height": height,
                "unlocked": true, "frozen": is_frozen,
            })
        };
        let listed =
            listed.map(|(n, it)| entry([*n; 32], it.amount_atomic, it.height, it.is_frozen));
        let small = self.small.iter().zip(0_u16..).map(|(is_frozen, index)| {
            let mut id = [0; 32];
            id[1..3].copy_from_slice(&index.to_be_bytes());
            entry(id, SMALL_ATOMIC, 2, *is_frozen)
        });
        Value::from_iter(listed.chain(small))
    }

    /// The history has the funding, but no mined payouts.
    fn transfers(&self, params: &Value) -> Value {
        let unconfirmed = |is_failed| {
            let selected = self.unconfirmed.iter().filter(move |(_, it)| *it == is_failed);
            Value::from_iter(selected.map(|(it, _)| json!({"txid": Hash([it.number; 32])})))
        };
        let funding = self.outputs.iter().filter(|(_, it)| params["max_height"] == it.height);
        let incoming = Value::from_iter(funding.map(|(number, output)| {
            json!({
                "txid": Hash([*number; 32]), "type": "in", "height": output.height,
                "amount": output.amount_atomic, "fee": 0,
            })
        }));
        json!({"in": incoming, "pending": unconfirmed(false), "failed": unconfirmed(true)})
    }
}

/// Both programs. The outputs are numbered from 1, and each key image and ID repeats one number.
#[derive(Clone, Default)]
pub(super) struct FakeMonero(Arc<Mutex<State>>);

impl FakeMonero {
    pub(super) fn new(follows_mempool: bool, amounts_atomic: &[u64]) -> Self {
        let mut state = State { follows_mempool, ..State::default() };
        for (number, amount_atomic) in (1..).zip(amounts_atomic) {
            state.receive(number, *amount_atomic, 1);
        }
        Self(Arc::new(Mutex::new(state)))
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    pub(super) fn daemon(&self) -> Daemon {
        Daemon::new(Arc::new(Program { monero: self.clone(), is_wallet: false }))
    }

    pub(super) fn wallet(&self) -> Wallet {
        Wallet::new(Arc::new(Program { monero: self.clone(), is_wallet: true }), Network::Regtest)
    }
}

struct Program {
    monero: FakeMonero,
    is_wallet: bool,
}

impl Transport for Program {
    fn name(&self) -> &str {
        "fake"
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        let request: Value = serde_json::from_slice(&body).unwrap();
        let (method, params) = match request["method"].as_str() {
            Some(method) => (method, &request["params"]),
            None => (path, &request),
        };
        let mut state = self.monero.state();
        let response = if self.is_wallet {
            state.respond_as_wallet(method, params)
        } else {
            state.respond_as_daemon(method, params)
        };
        Box::pin(std::future::ready(Ok(response.to_string().into())))
    }
}

fn pool_keys() -> Value {
    serde_json::from_str(include_str!("../../../../chain/testdata/payments.json")).unwrap()
}

fn number(value: &Value) -> u8 {
    value.as_str().unwrap().parse::<Hash>().unwrap().0[0]
}
