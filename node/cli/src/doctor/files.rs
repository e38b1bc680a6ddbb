//! Checks that the node's user has access to the node's files, whoever runs the command.

use std::path::PathBuf;

use raftpool_raft::certificates::{
    AUTHORITY_CERTIFICATE, AUTHORITY_KEY, NODE_CERTIFICATE, NODE_KEY,
};
use raftpool_server::config::Config;
use raftpool_server::finding::{Finding, error_chain};
use raftpool_server::host::service;
use raftpool_server::host::unix_user::{NodeUser, Permission, Place};

/// Replaces the advice to run a command on a path that another user can redirect.
pub(super) const CHECK_FOR_LINKS: &str = "give the node's user access, but first check the path for \
    links: another user may change one of its directories";

pub(super) fn examine(config: &Config) -> Vec<Finding> {
    check(config).unwrap_or_else(|error| {
        let message = format!("cannot check file permissions: {}", error_chain(error));
        vec![Finding::warning("files", message, "run this command as the node's user")]
    })
}

fn check(config: &Config) -> anyhow::Result<Vec<Finding>> {
    let user = NodeUser::of(&config.raw.node.data_directory)?;
    let (name, mut findings) = (user.name(), Vec::new());
    for (key, path) in files(config)? {
        // systemd reads credentials as root. Other checks report missing files.
        let is_exempt =
            service::secret_behind(&path).is_some() || matches!(path.try_exists(), Ok(false));
        if !is_exempt && !user.can(Permission::Read, &path)? {
            let shown = path.display();
            let advice = if Place::is_fixed(&path) {
                format!(
                    "run `chgrp {} {shown} && chmod g+r {shown}`, and check its directories",
                    user.group()
                )
            } else {
                CHECK_FOR_LINKS.to_owned()
            };
            findings.push(Finding::problem(&key, format!("{name} cannot read {shown}"), &advice));
        }
    }
    // The service's directories are checked in its sandbox.
    let directories = service::directories(config).into_iter();
    for service::Directory { key, path, .. } in directories
        .filter(|it| it.key != "node.data_directory" && !service::is_config(&config.file))
    {
        let directory = super::host::nearest_existing(&path);
        if !user.can(Permission::Write, &directory)? {
            let message = format!("{name} cannot write to {}", directory.display());
            let advice = format!("create {} for that user", path.display());
            findings.push(Finding::problem(key, message, &advice));
        }
    }
    if findings.is_empty() {
        findings.push(Finding::fine("files", format!("{name} can read the node's files")));
    }
    Ok(findings)
}

/// Returns the files that the node reads, each with its configuration key.
pub(super) fn files(config: &Config) -> anyhow::Result<Vec<(String, PathBuf)>> {
    let mut files = config.named_files()?;
    files.push(("configuration".into(), config.file.clone()));
    if let Some(cluster) = &config.raw.cluster {
        for name in [NODE_CERTIFICATE, NODE_KEY, AUTHORITY_CERTIFICATE, AUTHORITY_KEY] {
            files.push(("cluster.certificates".into(), cluster.certificates.join(name)));
        }
        for name in [AUTHORITY_CERTIFICATE, AUTHORITY_KEY] {
            let path = cluster.ca_directory.as_ref().map(|directory| directory.join(name));
            files.extend(path.map(|path| ("cluster.ca_directory".into(), path)));
        }
    }
    Ok(files)
}
