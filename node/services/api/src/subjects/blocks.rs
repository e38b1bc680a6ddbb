//! Blocks that the pool found, and stray blocks that need an operator.

pub(crate) mod admin;
pub mod counts;
pub mod delay_types;
pub(crate) mod distribution;
pub mod effort_types;
pub(crate) mod public;
pub(crate) mod readers;
pub mod reward_types;
pub(crate) mod stray_plan;
pub mod stray_types;
pub mod types;
pub(crate) mod weights;
