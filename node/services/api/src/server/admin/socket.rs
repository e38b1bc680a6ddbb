//! Binds the admin socket with owner-only permissions. Never replaces a socket that is in use, or a
//! file of another type.

use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use tokio::net::{UnixListener, UnixStream};

/// Read and write for the owner only. Connecting requires write permission.
const MODE: u32 = 0o600;

/// An error while creating the admin socket.
#[derive(Debug, thiserror::Error)]
pub enum AdminError {
    #[error("cannot start the admin socket: the first coin must be the default coin")]
    NoDefaultCoin,
    #[error("the admin socket directory {} does not exist", .0.display())]
    NoDirectory(PathBuf),
    #[error("the admin socket path {} is too long: the limit is about 100 bytes", .0.display())]
    PathTooLong(PathBuf),
    #[error("the admin socket path {} exists and is not a socket; move it away", .0.display())]
    NotASocket(PathBuf),
    #[error("another process is listening on the admin socket {}; stop it first", .0.display())]
    InUse(PathBuf),
    #[error("cannot check whether a process is listening on {}", path.display())]
    Probe {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot remove the stale admin socket {}", path.display())]
    Remove {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot listen on the admin socket {}", path.display())]
    Listen {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot restrict access to {} to its owner", path.display())]
    Protect {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// A bound admin socket.
pub(crate) struct Socket {
    pub(crate) listener: UnixListener,
    /// UID of the socket file's owner, which is the user running this process.
    pub(crate) owner_id: u32,
}

impl Socket {
    pub(crate) async fn bind(path: &Path) -> Result<Self, AdminError> {
        check_path(path)?;
        remove_stale(path).await?;
        let listener = UnixListener::bind(path)
            .map_err(|source| AdminError::Listen { path: path.into(), source })?;
        let owner_id = restrict_to_owner(path)
            .map_err(|source| AdminError::Protect { path: path.into(), source })?;
        Ok(Self { listener, owner_id })
    }
}

fn check_path(path: &Path) -> Result<(), AdminError> {
    let directory = match path.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    };
    if !directory.is_dir() {
        return Err(AdminError::NoDirectory(directory.into()));
    }
    match std::os::unix::net::SocketAddr::from_pathname(path) {
        Ok(_) => Ok(()),
        Err(_) => Err(AdminError::PathTooLong(path.into())),
    }
}

/// Removes a socket left behind by a dead process, detected by a refused connection.
async fn remove_stale(path: &Path) -> Result<(), AdminError> {
    let probe_failed = |source| AdminError::Probe { path: path.into(), source };
    match std::fs::symlink_metadata(path) {
        Ok(found) if found.file_type().is_socket() => {}
        Ok(_) => return Err(AdminError::NotASocket(path.into())),
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(probe_failed(error)),
    }
    match UnixStream::connect(path).await {
        // A full backlog means that the listener is alive but slow.
        Err(error) if error.kind() == ErrorKind::WouldBlock => Err(AdminError::InUse(path.into())),
        Ok(_) => Err(AdminError::InUse(path.into())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) if error.kind() == ErrorKind::ConnectionRefused => {
            tracing::info!(path = %path.display(), "replacing stale admin socket");
            std::fs::remove_file(path)
                .map_err(|source| AdminError::Remove { path: path.into(), source })
        }
        Err(error) => Err(probe_failed(error)),
    }
}

fn restrict_to_owner(path: &Path) -> io::Result<u32> {
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(MODE))?;
    Ok(std::fs::symlink_metadata(path)?.uid())
}
