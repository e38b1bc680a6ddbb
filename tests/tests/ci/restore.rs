//! Backups and restores.

mod disaster;
mod runbook;
mod theft;
mod wallet_move;
