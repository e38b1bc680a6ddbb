//! Credits, imports, sales and payouts under faults.

mod closing;
mod credits;
mod migration;
mod pruned;
mod sales;
mod stalls;
mod wallet_limit;
