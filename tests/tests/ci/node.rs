//! One node's binary, process and listeners.

mod bad_input;
mod binary;
mod empty_directory;
mod example_address;
mod https;
mod process;
mod test_modes;
