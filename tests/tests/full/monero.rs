//! Pools that mine Monero, most of them as their only coin.

mod address;
mod bootstrap;
mod closing;
mod laptop;
mod only;
mod polling;
mod restore;
mod stuck;
mod three_voters;
mod wallet_move;
