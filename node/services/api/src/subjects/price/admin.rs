//! Showing and changing the coin's price.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{self, PriceAction, SetPrice};
use raftpool_ledger::price::{JUMP_PERCENT_MAX, format_price, is_jump};

use super::types::{Price, PriceChange, PriceRequest, PriceStatus};
use crate::foundation::admin::{Admin, AdminResult, Authored, Changed, change_requests};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::{At, Problem, QueryParams, problem};

change_requests!(PriceRequest);

pub(crate) async fn show(admin: Admin, params: QueryParams) -> AdminResult<At<PriceStatus>> {
    // Catch up with the leader, if there is one.
    admin.source().await;
    let now_ms = admin.now_ms();
    admin
        .reader
        .read(params.min_index, move |view| {
            let prices = view.prices()?;
            Ok(PriceStatus {
                current: view.current_price(now_ms)?.map(Price::from),
                feed: prices.feed.map(Price::from),
                held: prices.held.map(Price::from),
                manual: prices.manual.map(Price::from),
            })
        })
        .await
}

pub(crate) async fn change(
    admin: Admin,
    Authored(author, request): Authored<PriceRequest>,
) -> AdminResult<Changed> {
    let confirmation =
        if author.is_panel() { "confirm it" } else { "repeat the command with --confirm" };
    let _lock = admin.lock_changes().await?;
    let (action, price) = match request.change {
        PriceChange::Set { currency, price_nano, lifetime_ms, is_confirmed } => {
            let set_at_ms = admin.now_ms();
            let price = Price {
                currency,
                price_nano,
                set_at_ms,
                expires_at_ms: set_at_ms.saturating_add(lifetime_ms),
            };
            if !is_confirmed {
                check_plausible(&admin, price.clone().into(), confirmation).await?;
            }
            (PriceAction::Override, Some(price))
        }
        PriceChange::Accept(price) => (PriceAction::Accept, Some(price)),
        PriceChange::Clear => (PriceAction::Clear, None),
    };
    let body = Body::SetPrice(SetPrice {
        action: action.into(),
        price: price.map(Into::into),
        reason: request.reason,
    });
    admin.propose(&author, ChangeKind::from(action), body).await
}

/// Sales cannot be undone, so a mistyped price must not take effect for even a moment.
async fn check_plausible(
    admin: &Admin,
    price: command::Price,
    confirmation: &str,
) -> AdminResult<()> {
    let (currency, now_ms) = (price.currency.clone(), price.set_at_ms);
    let reader = &admin.reader;
    let read = reader.read(None, move |view| view.reference_price(&currency, now_ms));
    let Some(reference) = read.await?.value else {
        return Ok(());
    };
    let problem = if reference.currency != price.currency {
        "cannot be compared with".to_owned()
    } else if is_jump(reference.price_nano, price.price_nano) {
        format!("is more than {JUMP_PERCENT_MAX}% from")
    } else {
        return Ok(());
    };
    let detail = format!(
        "cannot set the price: {} {problem} the last known price, {}; gateways buy balances at this \
         price, so check it, and then {confirmation}",
        format_price(&price),
        format_price(&reference),
    );
    Err(Problem::new(problem::BAD_BODY, detail).with_parameter("is_confirmed"))
}
