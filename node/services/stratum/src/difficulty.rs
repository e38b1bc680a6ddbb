//! Adjustment of each worker's share difficulty.

pub(crate) mod evidence;
pub(crate) mod limit;
pub(crate) mod load;
pub mod vardiff;
