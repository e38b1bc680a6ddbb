//! What everybody may know of fee tiers, referrals and bonuses.

use axum::extract::State;
use raftpool_ledger::incentives::{Bonus, BonusPart, Credit};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::asking::Answer;
use crate::app::App;
use crate::dto::incentive::{
    BonusProof, BonusShare, DayCredit, MinerBonus, MinerIncentives, PastBonus, PoolIncentives,
};
use crate::dto::page::Numbered;
use crate::dto::{Page, PageBack};
use crate::parameters::places::{Named, OfBonus, OfMiner};
use crate::parameters::shared::BackInTime;
use crate::parameters::{Asked, Rows, takes};
use crate::readers::Today;
use crate::reading::At;

/// Most bonuses that one request looks at for those of a miner.
const BONUSES_LOOKED_AT_MAX: usize = 1_000;

takes! {
    /// A page of the parts of a bonus.
    BonusParts {
        /// Go on after this row: what `next_after` said.
        after: Option<u64>,
        /// Most rows of the page.
        limit: Rows,
    }
}

pub(super) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(incentives))
        .routes(routes!(bonuses))
        .routes(routes!(bonus))
        .routes(routes!(miner_incentives))
        .routes(routes!(miner_credits))
        .routes(routes!(miner_bonuses))
}

/// The fee tiers, what a referrer gets, and the bonus that is announced.
#[utoipa::path(
    get,
    path = "/api/v1/incentives",
    tag = "pool",
    responses((status = 200, description = "As of the index it names", body = At<PoolIncentives>))
)]
async fn incentives(State(app): State<App>, asked: Asked) -> Answer<PoolIncentives> {
    let now_ms = app.clock.now_ms();
    app.reader
        .read(asked.min_index, move |view| {
            Today::read(view, now_ms)?.pool()
        })
        .await
}

/// The bonuses of past periods, newest first.
#[utoipa::path(
    get,
    path = "/api/v1/bonuses",
    tag = "books",
    params(BackInTime),
    responses((status = 200, description = "As of the index it names", body = At<PageBack<PastBonus>>))
)]
async fn bonuses(State(app): State<App>, asked: Asked<BackInTime>) -> Answer<PageBack<PastBonus>> {
    let BackInTime { before, limit } = asked.by;
    app.reader
        .read(asked.min_index, move |view| {
            let rows = view.bonuses(before, limit + 1)?;
            Ok(PageBack::new(rows, limit, Bonus::number, PastBonus::from))
        })
        .await
}

/// How a bonus was shared.
///
/// Miners that want to be left out of lists are not among the parts, so that a page may have less rows
/// than its limit and still say with `next_after` where to go on.
#[utoipa::path(
    get,
    path = "/api/v1/bonuses/{day}",
    tag = "books",
    params(OfBonus, BonusParts),
    responses((status = 200, description = "As of the index it names", body = At<BonusProof>))
)]
async fn bonus(
    State(app): State<App>,
    Named(day): Named<OfBonus>,
    asked: Asked<BonusParts>,
) -> Answer<BonusProof> {
    let BonusParts { after, limit } = asked.by;
    let found = app.reader.read(asked.min_index, move |view| {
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
        Ok(Some(BonusProof {
            bonus: bonus.into(),
            parts: Page::some(view.bonus_parts(day, after, limit + 1)?, limit, number, row)?,
        }))
    });
    let unknown = || format!("no bonus has the last day {day}; /api/v1/bonuses lists them");
    found.await?.or_not_found(unknown)
}

/// The fee that a miner really pays, and what it lacks to the next tiers and to the bonus.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/incentives",
    tag = "miners",
    params(OfMiner),
    responses((status = 200, description = "As of the index it names", body = At<MinerIncentives>))
)]
async fn miner_incentives(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    asked: Asked,
) -> Answer<MinerIncentives> {
    let now_ms = app.clock.now_ms();
    app.reader
        .about_miner(asked.min_index, address, move |view, address| {
            Today::read(view, now_ms)?.miner(address)
        })
        .await
}

/// A miner's rebates and commissions by day, newest first.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/credits",
    tag = "miners",
    params(OfMiner, BackInTime),
    responses((status = 200, description = "As of the index it names", body = At<PageBack<DayCredit>>))
)]
async fn miner_credits(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    asked: Asked<BackInTime>,
) -> Answer<PageBack<DayCredit>> {
    let BackInTime { before, limit } = asked.by;
    app.reader
        .about_miner(asked.min_index, address, move |view, address| {
            let credits = view.credits(address, before, limit + 1)?;
            let day = |credit: &Credit| credit.day;
            Ok(PageBack::new(credits, limit, day, DayCredit::public))
        })
        .await
}

/// A miner's parts of bonuses, newest first.
///
/// A page looks at 1,000 bonuses at most, and says with `next_before` where to go on.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/bonuses",
    tag = "miners",
    params(OfMiner, BackInTime),
    responses((status = 200, description = "As of the index it names", body = At<PageBack<MinerBonus>>))
)]
async fn miner_bonuses(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    asked: Asked<BackInTime>,
) -> Answer<PageBack<MinerBonus>> {
    let BackInTime { before, limit } = asked.by;
    app.reader
        .about_miner(asked.min_index, address, move |view, address| {
            let read = |before, count| view.bonuses(before, count);
            PageBack::some(before, limit, BONUSES_LOOKED_AT_MAX, read, |bonus| {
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
