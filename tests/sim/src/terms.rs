//! The operator's changes to what shares earn. Each one is also recorded for the model.

use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{self, Account, SetMinerPreferences, Settings};
use raftpool_ledger::testing::{change_settings, move_funds};
use tokio::time::sleep;

use crate::faults::any;
use crate::model::{Bounds, Scheme, Terms};
use crate::node::PPLNS_FEE_BPS;
use crate::operator::{self, REASON, TASK_SECONDS};
use crate::runtime::{note, now_ms};
use crate::world::World;

/// The time within which a change in a node's ledger reaches the jobs that its miners receive.
const PROPAGATION: Duration = Duration::from_millis(2_500);
/// A floor that no reserve reaches.
const HIGH_FLOOR_ATOMIC: u64 = 100_000_000_000_000;

/// Funds the reserve and sets the first terms, before anybody mines.
pub async fn open_pool(world: &World) {
    let deposit = move_funds(Account::Deposits, Account::Reserve, world.chain.capital_atomic);
    operator::command(world, deposit).await;
    let has_sample = async || world.view(|view| view.network_fees())?;
    world.until("the network's fees are sampled", TASK_SECONDS, has_sample).await;
    let mut terms = Terms {
        fees_bps: [PPLNS_FEE_BPS; 4],
        withdrawn: None,
        default: Scheme::Pplns,
        preferences: vec![None; world.miners.len()],
        window_milli: 2_000,
        is_reserve_exhausted: false,
        in_effect_ms: Bounds::default(),
    };
    if world.setup.mixes_schemes {
        terms.fees_bps = random_fees();
        terms.default = any(&Scheme::ALL);
    }
    let body = settings_for(world, &terms).await;
    apply(world, terms, body).await;
}

/// Changes one setting or preference, and waits until every new job has it.
pub async fn change(world: &World) {
    let mut terms = current(world);
    match rand::random_range(0..6) {
        0 => terms.fees_bps = random_fees(),
        1 => terms.window_milli = rand::random_range(1_000..=3_000),
        2 => {
            terms.default = any(&Scheme::ALL);
            // The pool would release a miner whose login names a withdrawn scheme.
            let mut needed = vec![Scheme::Pplns, terms.default];
            needed.extend(world.miners.iter().filter_map(|miner| miner.login_scheme));
            terms.withdrawn = Some(any(&Scheme::ALL)).filter(|it| !needed.contains(it));
        }
        _ => return change_preference(world).await,
    }
    let body = settings_for(world, &terms).await;
    apply(world, terms, body).await;
}

/// Moves the reserve's floor above its balance, or back. Shares for earlier jobs may be rejected.
pub async fn set_reserve_exhausted(world: &World, is_reserve_exhausted: bool) {
    let terms = Terms { is_reserve_exhausted, ..current(world) };
    let body = settings_for(world, &terms).await;
    apply(world, terms, body).await;
}

pub fn ledger_scheme(scheme: Scheme) -> command::Scheme {
    match scheme {
        Scheme::Pplns => command::Scheme::Pplns,
        Scheme::Solo => command::Scheme::Solo,
        Scheme::Pps => command::Scheme::Pps,
        Scheme::Fpps => command::Scheme::Fpps,
    }
}

async fn change_preference(world: &World) {
    let mut terms = current(world);
    let miner = any(&world.miners);
    let scheme = Some(any(&Scheme::ALL)).filter(|it| Some(*it) != terms.withdrawn);
    terms.preferences[miner.home] = scheme;
    let body = Body::SetMinerPreferences(SetMinerPreferences {
        miner: miner.address.clone(),
        scheme: scheme.map(ledger_scheme).unwrap_or_default().into(),
        reason: REASON.to_owned(),
        ..Default::default()
    });
    apply(world, terms, body).await;
}

async fn apply(world: &World, mut terms: Terms, body: Body) {
    terms.in_effect_ms = Bounds::at_least(now_ms());
    note(format_args!("{terms:?}"));
    world.history.lock().terms.push(terms);
    operator::command(world, body).await;
    let indexes = || world.processes().into_iter().map(|process| process.applied_index());
    let index = indexes().max();
    // A node that is cut off keeps the earlier terms until its fault ends.
    while indexes().min() < index {
        sleep(Duration::from_millis(100)).await;
    }
    sleep(PROPAGATION).await;
    if let [.., previous, _] = &mut world.history.lock().terms[..] {
        previous.in_effect_ms.max = now_ms();
    }
}

async fn settings_for(world: &World, terms: &Terms) -> Body {
    let read = async || world.view(|view| view.settings())?;
    let settings = world.until("the pool has settings", TASK_SECONDS, read).await;
    let [pplns_fee_bps, solo_fee_bps, pps_fee_bps, fpps_fee_bps] = terms.fees_bps;
    change_settings(Settings {
        pplns_fee_bps,
        solo_fee_bps,
        pps_fee_bps,
        fpps_fee_bps,
        solo_offered: terms.withdrawn != Some(Scheme::Solo),
        pps_offered: terms.withdrawn != Some(Scheme::Pps),
        fpps_offered: terms.withdrawn != Some(Scheme::Fpps),
        default_scheme: ledger_scheme(terms.default).into(),
        pplns_window_milli: terms.window_milli,
        reserve_floor_atomic: if terms.is_reserve_exhausted { HIGH_FLOOR_ATOMIC } else { 0 },
        // The donation comes out of the fee, so it must not affect any miner.
        donation_bps: any(&[0, 1_000]),
        ..settings
    })
}

fn current(world: &World) -> Terms {
    world.history.lock().terms.last().expect("the pool was opened").clone()
}

fn random_fees() -> [u32; 4] {
    Scheme::ALL.map(|_| rand::random_range(100..1_000))
}
