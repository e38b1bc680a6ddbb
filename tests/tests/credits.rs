//! The daily run of rebates, commissions and bonuses credits each miner once, whatever befalls the leader.

mod crowd;
mod kills;
mod memory;
