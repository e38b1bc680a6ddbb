//! The tests of `make test`, which need neither root nor another program.

#[cfg(target_env = "gnu")]
mod allocator;
mod architecture;
mod clones;
pub(crate) mod documents;
mod parts;
mod proxy;
pub(crate) mod released;
mod smoke;
