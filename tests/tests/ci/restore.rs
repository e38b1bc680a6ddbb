//! Backups and restores.

mod disaster;
mod runbook;
mod theft;
