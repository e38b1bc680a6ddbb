//! One node's binary, process and listeners.

mod bad_input;
mod binary;
mod example_address;
mod https;
mod process;
mod test_modes;
