//! The payout lifecycle: reserved, signed, then confirmed, released or abandoned (guarantee P3).
//!
//! A payout is bound either to a nonce, in which case it is the only open payout unless others are
//! reopened (`differences/lost_payout.rs`), or to wallet outputs (`inputs.rs`), in which case
//! several may be open and may end in any order. Its balances are in flight from the reservation
//! until a variant is final on chain or, if nothing was signed, until it is released. Commands that
//! lead to a transaction carry the proposer's term, which fences off a deposed leader.
//!
//! A pause blocks new reservations and variants. It never blocks a confirmation, because a sent
//! transaction may execute at any time and the ledger must reflect that.
//!
//! The settings at the time of the reservation determine whether the payees or the pool pay the
//! network fee. The pool's fee budget is reserved together with the payees' amounts.

mod abandon;
mod announce;
pub(crate) mod approval;
pub(crate) mod confirm;
mod daily_limit;
pub(crate) mod end;
pub(crate) mod fee_budget;
pub(crate) mod inputs;
mod late;
pub(crate) mod lost;
pub(crate) mod open;
pub(crate) mod origins;
pub(crate) mod outline;
mod pause;
mod reconcile;
mod release;
mod replan;
pub(crate) mod request;
mod reservation;
pub(crate) mod sign;
mod unapproved;
pub(crate) mod verify;
pub(crate) mod view;
pub(crate) mod wallet_history;

pub(crate) use abandon::abandon;
pub(crate) use approval::{approve, reject};
pub(crate) use confirm::confirm;
pub(crate) use open::{check_term, open_ids};
pub(crate) use pause::{is_incident, name_existing as name_existing_pause, pause, pause_for};
pub(crate) use reconcile::reconcile;
pub(crate) use release::release;
pub(crate) use replan::replan;
pub(crate) use reservation::reserve_payout;
pub(crate) use sign::sign;
