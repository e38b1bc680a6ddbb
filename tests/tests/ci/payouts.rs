//! Earnings and their payment.

mod coins;
mod credits;
mod faults;
mod ledger;
mod rules;
