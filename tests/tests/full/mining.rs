//! Older miners and a hung hasher.

mod emulators;
mod hasher;
