//! Sealing, passwords and second factors.

#![forbid(unsafe_code)]
