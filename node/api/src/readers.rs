//! Builds the [`dto`](crate::dto) response types from the ledger.
//!
//! Each type has a function that reads it from one consistent snapshot.

mod blocks;
mod earnings;
mod incentives;
mod ledger;
mod miners;
mod owners;
mod pool;
mod proofs;
mod statement;
mod status;
mod workers;

pub(crate) use blocks::RewardContext;
pub(crate) use earnings::Credits;
pub(crate) use incentives::IncentivesReader;
pub(crate) use proofs::payment_proof;
pub(crate) use statement::statement_page;
