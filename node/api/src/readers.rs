//! Builds the [`dto`](crate::dto) response types from the ledger.
//!
//! Each type has a function that reads it from one consistent snapshot.

mod blocks;
mod books;
mod earnings;
mod incentives;
mod miners;
mod owners;
mod pool;
mod proofs;
mod statement;
mod status;
mod workers;

pub(crate) use blocks::Whose;
pub(crate) use earnings::Credits;
pub(crate) use incentives::Today;
pub(crate) use proofs::payment_proof;
pub(crate) use statement::statement_page;
