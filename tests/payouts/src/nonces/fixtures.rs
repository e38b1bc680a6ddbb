//! Shared test addresses, settings and utilities.

use std::collections::BTreeMap;
use std::str::FromStr;

use parking_lot::Mutex;
use raftpool_ledger::command::{Scheme, Settings};
use raftpool_xelis_chain::{Address, Network};

/// Parses "1" as `T`. Used to create a difficulty.
pub fn one<T: FromStr>() -> T {
    "1".parse().unwrap_or_else(|_| panic!("1 parses"))
}

/// Derives a valid devnet address deterministically from `number`.
pub fn address(number: u64) -> Address {
    // The search takes longer than most steps of a payout.
    static KNOWN: Mutex<BTreeMap<u64, Address>> = Mutex::new(BTreeMap::new());
    KNOWN.lock().entry(number).or_insert_with(|| find_address(number)).clone()
}

fn find_address(number: u64) -> Address {
    let valid = |attempt: u64| {
        let mut hasher = blake3::Hasher::new();
        hasher.update(&number.to_be_bytes()).update(&attempt.to_be_bytes());
        Address::from_key(*hasher.finalize().as_bytes(), Network::Devnet).ok()
    };
    (0..10_000).find_map(valid).expect("about one key in sixteen is a valid point")
}

pub fn pool() -> Address {
    address(0)
}

pub fn miner(number: u64) -> String {
    address(number).as_str().to_owned()
}

/// The payout threshold in [`settings`].
pub const THRESHOLD: u64 = 100_000;

pub fn settings() -> Settings {
    Settings {
        network: "devnet".into(),
        pool_address: pool().as_str().into(),
        pplns_fee_bps: 0,
        solo_fee_bps: 0,
        pplns_window_milli: 2000,
        pplns_offered: true,
        solo_offered: true,
        default_scheme: Scheme::Pplns.into(),
        payout_threshold_atomic: THRESHOLD,
        payout_interval_ms: 1000,
        payout_payees_max: 255,
        ..Settings::default()
    }
}
