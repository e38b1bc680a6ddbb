//! Keys of the ledger's records.
//!
//! A key consists of the coin, the record kind, and then big-endian numbers or text, so that ranges
//! iterate in a meaningful order. Text that is followed by another part is length-prefixed, so that
//! the key ranges of different names cannot overlap.

mod archive;
mod incentives;
mod parts;
mod ranges;
mod sales;
mod table;
mod typed;
pub(crate) mod users;

pub(crate) use archive::*;
pub(crate) use incentives::*;
pub(crate) use parts::*;
pub(crate) use ranges::*;
pub(crate) use sales::*;
pub use table::*;
pub use typed::{Key, Mark};
pub(crate) use typed::{Range, coin_of, is_per_coin, set_coin};
pub(crate) use users::*;
