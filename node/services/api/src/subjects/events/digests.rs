//! Digests of what pages show, by subject.
//!
//! A digest covers whole responses or records, so a new field is covered without a change here. The
//! digests of a public scope cover only public data, so their changes reveal nothing else.

use std::fmt::Debug;
use std::hash::{DefaultHasher, Hash, Hasher};

use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::CredentialKind;
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use super::types::Subject;
use crate::audit::incident_types::Incident;
use crate::gateways::sale_types::MinerSale;
use crate::miners::types::MinerDetail;
use crate::payouts::types::MinerPayout;
use crate::workers::totals::TotalsReader;

/// Number of the newest audit entries among which a new incident is noticed.
const AUDITS_MAX: usize = 20;
/// Number of an account's newest notifications whose delivery is followed.
const NOTIFICATIONS_MAX: usize = 5;

/// The figures of a miner that change with every share or block. A `miner` event or a timer of the
/// page follows them. Only whether they are null is part of the digest.
const MOVING_FIGURES: [&str; 18] = [
    "/balance_atomic",
    "/earned_atomic",
    "/estimated_day_atomic",
    "/fee_margin_atomic",
    "/hashrates",
    "/history",
    "/if_block_now_atomic",
    "/immature_atomic",
    "/last_share_at_ms",
    "/luck",
    "/round_effort",
    "/shares",
    "/waiting/payable_atomic",
    "/window_share",
    "/work",
    "/workers/hashrate",
    "/workers/index",
    "/workers/rejects",
];

/// Whose data a digest covers.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Scope {
    Pool,
    Miner(String),
    /// The account of the credential with this hash.
    Account([u8; 32]),
    /// The addresses of that account.
    Addresses([u8; 32]),
}

pub(super) type Digests = Vec<(Subject, u64)>;

impl Scope {
    /// Returns the digests, and the number of miners or accounts that they cover.
    pub(super) fn read(
        &self,
        view: &LedgerView<'_>,
        farms: &TotalsReader,
    ) -> Result<(Digests, usize), StateError> {
        let addresses = match self {
            Self::Pool => return Ok((of_pool(view)?, 0)),
            Self::Account(hash) => {
                return Ok((vec![(Subject::Account, of_account(view, hash)?)], 1));
            }
            Self::Miner(address) => vec![address.clone()],
            Self::Addresses(hash) => visible_addresses(view, hash)?,
        };
        let miners = addresses.iter().map(|address| of_miner(view, farms, address));
        let miners = miners.collect::<Result<Vec<_>, _>>()?;
        Ok((vec![(Subject::Miner, digest(&miners))], addresses.len().max(1)))
    }
}

/// Digests are compared only within one process.
pub(super) fn digest(value: &impl Debug) -> u64 {
    let mut hasher = DefaultHasher::new();
    format!("{value:?}").hash(&mut hasher);
    hasher.finish()
}

fn of_pool(view: &LedgerView<'_>) -> Result<Digests, StateError> {
    let mut coins = Vec::new();
    for coin in view.coins()? {
        let closure = view.in_coin(coin.params.id, |view| view.closure())?;
        coins.push((coin.name, closure.map(|it| (it.is_finished(), it.reason))));
    }
    // The default coin's settings also govern accounts. Every change of settings is an incident.
    let shared = view.in_coin(CoinId::DEFAULT, |view| view.settings())?;
    let mut digests = vec![
        (Subject::Branding, digest(&(view.branding()?, view.branding_terms()?))),
        (Subject::Coins, digest(&coins)),
        (Subject::Settings, digest(&(view.settings()?, shared, view.payouts_paused()?))),
    ];
    let incident = view.audits(None, AUDITS_MAX)?.into_iter().find_map(Incident::of);
    digests.extend(incident.map(|incident| (Subject::Incidents, incident.index)));
    Ok(digests)
}

fn of_miner(view: &LedgerView<'_>, farms: &TotalsReader, address: &str) -> Result<u64, StateError> {
    let Some(detail) = MinerDetail::read(view, address, farms, None)? else {
        return Ok(0);
    };
    // Earnings raise both amounts, so any other change of the balance changes the difference.
    let spent_atomic = detail.miner.earned_atomic.0.wrapping_sub(detail.miner.balance_atomic.0);
    let mut detail = json!(detail);
    for pointer in MOVING_FIGURES {
        if let Some(figure) = detail.pointer_mut(pointer) {
            *figure = Value::Bool(figure.is_null());
        }
    }
    let payout = view.miner_payout_outlines(&[address], None, 1)?.first().map(MinerPayout::from);
    let sale = view.miner_sales(address, None, 1)?.pop().map(MinerSale::from);
    Ok(digest(&(spent_atomic, json!([detail, payout, sale]))))
}

/// Every command of an account records its time in the account's record, whatever else it writes.
fn of_account(view: &LedgerView<'_>, hash: &[u8; 32]) -> Result<u64, StateError> {
    let Some((user, credential)) = view.authenticate(hash, view.time_ms()?)? else {
        return Ok(0);
    };
    // The holder of a link must not learn when the owner is active.
    Ok(match (credential.kind(), &credential.limit) {
        (CredentialKind::ReadLink, Some(_)) => 1,
        (CredentialKind::ReadLink, None) => digest(&(&user.addresses, view.groups(user.id)?)),
        _ => digest(&(&user, view.user_notifications(user.id, None, NOTIFICATIONS_MAX)?)),
    })
}

/// A link that is limited to a group shows no address.
fn visible_addresses(view: &LedgerView<'_>, hash: &[u8; 32]) -> Result<Vec<String>, StateError> {
    let Some((user, credential)) = view.authenticate(hash, view.time_ms()?)? else {
        return Ok(Vec::new());
    };
    let limit = credential.limit.as_ref();
    let addresses = addresses_in(&user, view.coin_id())
        .filter(|it| limit.is_none_or(|limit| limit.group_id == 0 && limit.miner == it.miner));
    Ok(addresses.map(|it| it.miner.clone()).collect())
}
