//! The daily run of rebates, commissions and bonuses credits each miner once, despite leader
//! failures.

mod kills;
mod memory;
mod miners;
