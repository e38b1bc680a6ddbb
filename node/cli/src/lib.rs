//! The `raftpool` command line.
//!
//! Start reading at [`command`], which parses the arguments and has one module for each command.
//! Operator commands reach a running node through `raftpool_client`, `run` starts the server in
//! `node/server`, and `demo`, `devnet` and `loadgen` are in `node/demo`.
//!
//! | Module | Contents |
//! |---|---|
//! | `contract` | Prints a command's result or error, and derives its exit code |
//! | `arguments`, `amount`, `period`, `operation_id`, `output_file`, `confirmation` | Arguments, parsers and the prompt that several commands share |
//! | `change` | Tells whether the ledger has applied a change or ignored it |
//! | `audit_log` | Tells a repeated removal from a mistyped name |
//! | `doctor` | Checks a host and a node from outside |
//! | `restart` | Whether edited files await a restart of the node |
//! | `wording` | Today's terms for released names |

#![forbid(unsafe_code)]

// Replaces the standard printing macros, which panic on a closed pipe.
#[macro_use]
extern crate raftpool_server;

mod amount;
mod arguments;
mod audit_log;
mod change;
pub mod command;
mod confirmation;
mod contract;
mod doctor;
mod operation_id;
mod output_file;
mod own_address;
mod period;
mod restart;
#[cfg(test)]
mod testing;
mod wording;
