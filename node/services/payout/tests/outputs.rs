//! Tests on a fake chain whose slots are wallet outputs, like Monero.

mod anchors;
mod chain;
mod concurrent;
mod fixture;
mod gateways;
mod isolation;
mod recovery;
mod restore;
mod trust;
