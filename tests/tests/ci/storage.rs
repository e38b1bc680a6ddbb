//! Crashes and damaged data.

mod crash;
mod damage;
mod poison;
pub(crate) mod random_damage;
