//! Gives the leader access to the wallets of all nodes.
//!
//! [`peer_wallets`] presents each other member's wallet as a [`raftpool_xelis_chain::Wallet`].
//! [`WalletServer`] is the serving side. It signs only the open payout in its own ledger, and only
//! for the leader, so a node gains no control over a wallet beyond that which the ledger already
//! gives it. The leader may also probe any address, but does not receive that transaction.
//!
//! A fee estimate for no transfers asks for the wallet's allowance under its host's daily limit. The
//! response is `done` without a limit, and otherwise the rejection that a build beyond it would get.

mod failure;
mod peer;
mod server;

pub(crate) use peer::peer_wallets;
pub(crate) use server::WalletServer;

use raftpool_proto::node::WalletTransfer;

fn wire_transfer(address: &str, amount_atomic: u64) -> WalletTransfer {
    WalletTransfer { address: address.to_owned(), amount_atomic }
}
