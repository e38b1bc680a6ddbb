//! What commands print.

#[macro_use]
pub mod output;

pub mod formatting;
pub mod progress;
