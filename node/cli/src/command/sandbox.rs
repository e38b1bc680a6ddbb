//! `raftpool sandbox`, which systemd and `doctor` run.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;

use clap::Subcommand;
use raftpool_server::config::{Config, environment};
use raftpool_server::host::service::Sandbox;

use crate::contract::{Exit, Report};

/// Prepare and test the sandbox of the systemd service
#[derive(Debug, Subcommand)]
pub(crate) enum SandboxCommand {
    /// Give the service the ports, secrets and directories that its configuration names
    Prepare {
        /// Configuration file
        config: PathBuf,
    },
    /// Fail if this process is not permitted to listen on an address
    MayBind {
        /// IP address and port
        address: SocketAddr,
    },
}

pub(super) fn execute(command: &SandboxCommand) -> anyhow::Result<Report> {
    match command {
        SandboxCommand::Prepare { config } => {
            Sandbox::prepare(&Config::load_without_secrets(config, environment()?)?)?;
        }
        SandboxCommand::MayBind { address } => {
            if TcpListener::bind(address).is_err_and(|it| it.kind() == ErrorKind::PermissionDenied)
            {
                return Ok(Report::none().with_exit(Exit::Failure));
            }
        }
    }
    Ok(Report::none())
}
