//! The daily run of rebates, commissions and bonuses credits each miner once, despite leader
//! failures.

mod crowd;
mod kills;
mod memory;
