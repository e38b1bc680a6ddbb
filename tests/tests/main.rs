//! Tests that need several crates or real processes, sorted by suite and then by subject. A suite may
//! use the helpers of a smaller one.

#![deny(unsafe_code)]

mod ci;
mod fixtures;
mod full;
mod quick;
mod xelis;
