//! The store on a real file system, with damaged, failing and slow disks.

#![deny(unsafe_code)]
#![allow(clippy::unwrap_used, reason = "a failed step is a failed test")]

mod backups;
mod bad_sectors;
mod common;
mod conformance;
mod damage;
mod directory;
mod fail_stop;
mod kill;
mod log;
mod power_cut;
mod power_failure;
mod state;
mod transfers;
