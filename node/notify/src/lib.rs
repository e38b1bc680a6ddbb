//! Notices: what is told, and the ways it takes.

#![forbid(unsafe_code)]
