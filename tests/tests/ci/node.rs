//! One node's binary, process and listeners.

mod bad_input;
mod binary;
mod https;
mod process;
mod test_modes;
