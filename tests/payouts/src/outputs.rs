//! A chain whose slots are wallet outputs, like Monero.

pub mod chain;
pub mod faults;
pub mod fixture;
pub mod rules;
