//! One test of real processes for each main job of a pool. Every merge waits for them, so they stay
//! about ten.

mod clock;
mod crash;
mod failover;
mod health;
mod join;
mod mining_only;
mod payout;
mod repair;
mod restore;
mod stop;
