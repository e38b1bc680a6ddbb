//! A chain whose slots are nonces: a fake XELIS daemon and wallet behind the real adapter.

pub mod chain;
pub mod endpoints;
pub mod faults;
pub mod fixtures;
pub mod harness;
