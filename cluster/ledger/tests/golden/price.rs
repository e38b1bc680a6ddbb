//! A report, a jump that an operator accepts, and a manual price that is cleared.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Price, PriceAction, SetPrice};

/// Requires command version 8.
pub fn scenario() -> Vec<Body> {
    let set = |action: PriceAction, price_nano, set_at_ms| {
        Body::SetPrice(SetPrice {
            action: action.into(),
            price: Some(Price {
                currency: "USD".into(),
                price_nano,
                set_at_ms,
                expires_at_ms: set_at_ms + 1_800_000,
            }),
            reason: "golden".into(),
        })
    };
    vec![
        set(PriceAction::Report, 50_000_000, 1),
        set(PriceAction::Report, 90_000_000, 2),
        set(PriceAction::Accept, 90_000_000, 2),
        set(PriceAction::Override, 70_000_000, 3),
        set(PriceAction::Clear, 0, 0),
    ]
}
