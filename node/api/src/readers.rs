//! How answers are read from the ledger: what they look like, [`dto`](crate::dto) says.
//!
//! Each answer is read as of one moment, by a function of its own type.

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
