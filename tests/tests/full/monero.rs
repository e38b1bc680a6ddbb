//! Pools whose only coin is Monero.

mod bootstrap;
mod only;
mod polling;
mod restore;
mod stuck;
