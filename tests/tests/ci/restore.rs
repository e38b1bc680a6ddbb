//! Backups and restores.

mod disaster;
mod ledgers;
mod locations;
mod runbook;
mod theft;
mod wallet_move;
