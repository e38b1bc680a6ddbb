//! Rebates, commissions and bonuses. The whole state is verified when a test ends.

mod corrections;
mod days;
mod logins;
pub mod pool;
mod refusals;
mod simulated;
mod steps;
