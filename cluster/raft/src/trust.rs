//! The certificates by which nodes authenticate each other, their renewal, and the rotation of the CA.

pub mod certificates;
pub(crate) mod renewal;
pub(crate) mod rotation;
