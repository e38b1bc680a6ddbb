//! Other pools' rules, reimplemented from the behaviour of their source code.

mod ckpool;
mod miningcore;
mod nomp;

pub(crate) use ckpool::Ckpool;
pub(crate) use miningcore::Miningcore;
pub(crate) use nomp::Nomp;
