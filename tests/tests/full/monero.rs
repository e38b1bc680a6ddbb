//! Pools whose only coin is Monero.

mod only;
mod polling;
mod restore;
mod stuck;
