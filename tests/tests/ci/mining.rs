//! Miners, their protocols and the hasher.

pub(crate) mod emulators;
mod getwork;
pub(crate) mod hasher;
mod loadgen;
