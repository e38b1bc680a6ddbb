//! Payouts: reserved, signed, confirmed, released or abandoned (promise P3).
//!
//! A payout is bound to one nonce of the chain, and then it is the only open one, or to wallet outputs
//! (`inputs.rs`), and then several may be open and end in any order. Its balances are in flight
//! from the reservation on, until a variant is final on the chain or, while nothing was signed,
//! until it is released. Commands that lead to a transaction carry the proposer's term, so that
//! a deposed leader can add nothing.
//!
//! A pause stops new reservations and new variants. It never stops a confirmation: what was sent
//! may execute at any time, and the books must follow.
//!
//! The network fee is borne by the payees or by the pool, by the settings at the reservation. What
//! the pool may have to bear is set aside with the payout, as the payees' amounts are.

mod abandon;
pub(crate) mod approval;
mod confirm;
mod day;
pub(crate) mod fee_budget;
pub(crate) mod inputs;
mod late;
pub(crate) mod moved;
mod open;
mod pause;
mod reconcile;
pub(crate) mod recovery;
mod release;
mod reservation;
mod sign;
pub(crate) mod verify;
pub(crate) mod view;
pub(crate) mod wallet_history;

pub(crate) use abandon::abandon;
pub(crate) use approval::{approve, reject};
pub(crate) use confirm::confirm;
pub(crate) use open::check_term;
pub(crate) use pause::{pause, pause_for};
pub(crate) use reconcile::reconcile;
pub(crate) use release::release;
pub(crate) use reservation::make_reservation;
pub(crate) use sign::sign;
