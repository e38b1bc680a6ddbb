//! The second layer: a command's draft, the accounts, the journal and the miners' balances.

pub(crate) mod accounts;
pub(crate) mod audits;
pub(crate) mod check;
pub(crate) mod coins;
pub(crate) mod draft;
pub(crate) mod fees;
pub(crate) mod history;
pub mod invariant;
pub(crate) mod journal;
pub(crate) mod losses;
pub(crate) mod miners;
pub(crate) mod payout_order;
pub(crate) mod recovery;
pub(crate) mod settings;
pub(crate) mod spendable;
