//! Keys of the ledger's records.
//!
//! A key is the coin, the kind of record, then numbers in big-endian order or text, so that a
//! range reads in a meaningful order. Text that is followed by something carries its length, so
//! that no name can reach into the keys of another one.

mod archive;
mod incentives;
mod parts;
mod ranges;
mod sales;
mod table;
mod typed;
mod users;

pub(crate) use archive::*;
pub(crate) use incentives::*;
pub(crate) use parts::*;
pub(crate) use ranges::*;
pub(crate) use sales::*;
pub use table::*;
pub use typed::{Key, Mark};
pub(crate) use typed::{Range, coin_of, is_per_coin, set_coin};
pub(crate) use users::*;
