//! The first layer: the state, its typed keys and records, outcomes, and the version's rules.

pub(crate) mod archive;
pub(crate) mod arithmetic;
pub(crate) mod coin;
pub(crate) mod error;
pub(crate) mod key;
pub(crate) mod names;
pub(crate) mod outcome;
pub(crate) mod period;
pub(crate) mod reader;
pub(crate) mod record;
pub(crate) mod scan;
pub mod state;
pub(crate) mod step;
pub mod text;
pub(crate) mod version;
