//! What a pool reports about itself.

mod doctor;
mod edited;
mod metrics;
pub(crate) mod monitoring;
pub(crate) mod status;
mod stripe;
