//! Pools whose only coin is Monero.

mod only;
mod restore;
mod stuck;
