//! The tests that `make test-ci` adds. A new test of real processes belongs here.

mod accounts;
mod archive;
pub(crate) mod browser;
pub(crate) mod cluster;
mod demo;
pub(crate) mod health;
pub(crate) mod join;
pub(crate) mod mining;
pub(crate) mod monero;
mod node;
pub(crate) mod operator;
mod payouts;
mod restore;
pub(crate) mod runbooks;
pub(crate) mod storage;
