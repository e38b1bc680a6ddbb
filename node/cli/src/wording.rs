//! Today's terms for the released names that the API uses.

use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::payouts::types::PayoutSummary;

pub(crate) fn payout_status(payout: &PayoutSummary) -> &str {
    match payout.status.as_str() {
        "released" => "cancelled",
        status => status,
    }
}

pub(crate) fn change_name(change: &ChangeByHand) -> String {
    match change.change.as_str() {
        "payout_released" => "payout cancelled".into(),
        "address_not_held" => "hold removed".into(),
        "factors_removed" => "2FA reset".into(),
        "factors_changed" => "2FA changed".into(),
        name => name.replace('_', " "),
    }
}
