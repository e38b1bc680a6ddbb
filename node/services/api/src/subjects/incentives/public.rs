//! Public endpoints for fee tiers, referrals and bonuses.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::incentives::{Bonus, BonusPart, Credit};

use super::readers::IncentivesReader;
use super::types::{
    BonusProof, BonusShare, DayCredit, MinerBonus, MinerIncentives, PastBonus, PoolIncentives,
    ReferralCodeStatus,
};
use crate::foundation::dto::page::Numbered;
use crate::foundation::dto::{Page, PageBack};
use crate::foundation::{
    ApiResult, App, NewestFirst, OfBonus, OfMiner, OfReferralCode, PathParams, QueryParams, Rows,
    query_params,
};
use crate::miners::stats::MinerStatsCache;

/// Maximum number of bonuses that one request scans for a miner.
const BONUS_SCAN_MAX: usize = 1_000;

query_params! {
    /// A page of a bonus's distribution.
    BonusParams {
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

pub(crate) async fn incentives(app: App, query: QueryParams) -> ApiResult<PoolIncentives> {
    let now_ms = app.clock.now_ms();
    app.reader.read(query.min_index, move |view| IncentivesReader::read(view, now_ms)?.pool()).await
}

pub(crate) async fn referral_code_status(
    app: App,
    PathParams(code): PathParams<OfReferralCode>,
    query: QueryParams,
) -> ApiResult<ReferralCodeStatus> {
    app.reader
        .read(query.min_index, move |view| {
            let is_valid = view.is_referral_code_valid(&code)?;
            Ok(ReferralCodeStatus { is_valid, applies_at_login: is_valid })
        })
        .await
}

pub(crate) async fn bonuses(
    app: App,
    query: QueryParams<NewestFirst>,
) -> ApiResult<PageBack<PastBonus>> {
    let NewestFirst { before, limit } = query.params;
    app.reader
        .read(query.min_index, move |view| {
            let rows = view.bonuses(before, limit + 1)?;
            let is_hidden = view.are_miners_hidden()?;
            Ok(PageBack::new(rows, limit, Bonus::number, |it| public_bonus(it, is_hidden)))
        })
        .await
}

pub(crate) async fn bonus(
    app: App,
    PathParams(day): PathParams<OfBonus>,
    query: QueryParams<BonusParams>,
) -> ApiResult<BonusProof> {
    let BonusParams { after, limit } = query.params;
    let found = app.reader.read(query.min_index, move |view| {
        let Some(bonus) = view.bonus(day)? else {
            return Ok(None);
        };
        let number = |part: &BonusPart| part.miner_number.to_string();
        let row = |part: BonusPart| {
            let is_shown = !view.is_hidden(&part.miner)?;
            Ok(is_shown.then(|| BonusShare {
                miner: part.miner,
                work: part.work.into(),
                amount_atomic: part.amount_atomic.into(),
            }))
        };
        let is_hidden = view.are_miners_hidden()?;
        let parts = if is_hidden { Vec::new() } else { view.bonus_parts(day, after, limit + 1)? };
        Ok(Some(BonusProof {
            bonus: public_bonus(bonus, is_hidden),
            parts: Page::filtered(parts, limit, number, row)?,
        }))
    });
    let unknown = || format!("no bonus period ends on day {day}; see /api/v1/bonuses");
    found.await?.or_not_found(unknown)
}

/// A pool that hides its miners does not say whether one address got the whole bonus.
fn public_bonus(bonus: Bonus, are_miners_hidden: bool) -> PastBonus {
    let bonus = PastBonus::from(bonus);
    if are_miners_hidden {
        PastBonus { shared_work: None, addresses: None, ..bonus }
    } else {
        bonus
    }
}

pub(crate) async fn miner_incentives(
    app: App,
    State(stats): State<Arc<MinerStatsCache>>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams,
) -> ApiResult<MinerIncentives> {
    let (now_ms, totals) = (app.clock.now_ms(), stats.farms(app.offline_after()));
    app.reader
        .read_miner(query.min_index, address, move |view, address| {
            let scheme = totals.read(view, address)?.schemes.main;
            IncentivesReader::read(view, now_ms)?.miner(address, scheme)
        })
        .await
}

pub(crate) async fn miner_credits(
    app: App,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<NewestFirst>,
) -> ApiResult<PageBack<DayCredit>> {
    let NewestFirst { before, limit } = query.params;
    app.reader
        .read_miner(query.min_index, address, move |view, address| {
            let credits = view.credits(address, before, limit + 1)?;
            let day = |credit: &Credit| credit.day;
            Ok(PageBack::new(credits, limit, day, DayCredit::public))
        })
        .await
}

pub(crate) async fn miner_bonuses(
    app: App,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<NewestFirst>,
) -> ApiResult<PageBack<MinerBonus>> {
    let NewestFirst { before, limit } = query.params;
    app.reader
        .read_miner(query.min_index, address, move |view, address| {
            let read = |before, count| view.bonuses(before, count);
            PageBack::filtered(before, limit, BONUS_SCAN_MAX, read, |bonus| {
                let part = view.bonus_part(bonus.period.last_day, address)?;
                Ok(part.map(|part| MinerBonus {
                    bonus: bonus.into(),
                    work: part.work.into(),
                    amount_atomic: part.amount_atomic.into(),
                }))
            })
        })
        .await
}
