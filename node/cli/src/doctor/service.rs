//! Checks what the systemd service may do at its next start, by trying it in the same sandbox.

use std::path::Path;

use raftpool_server::config::Config;
use raftpool_server::finding::{Finding, error_chain};
use raftpool_server::host::service::{self, Sandbox};
use raftpool_server::host::unix_user::{NodeUser, Permission, Place};

use super::host::nearest_existing;

const REVIEW_UNIT: &str = "review the restrictions in `systemctl cat raftpool`";

pub(super) fn examine(config: &Config, is_running: bool) -> Vec<Finding> {
    if !service::is_config(&config.file) {
        return Vec::new();
    }
    let mut findings = check(config).unwrap_or_else(|error| {
        let message = format!("cannot check the sandbox: {}", error_chain(error));
        let advice = format!("run this command as root, and {REVIEW_UNIT}");
        vec![Finding::warning("service", message, &advice)]
    });
    if !is_running && service::has_failed() {
        let advice = "correct the error in `journalctl --unit raftpool`, then run `systemctl \
                      restart raftpool`";
        findings.push(Finding::problem("service", "the service has failed".to_owned(), advice));
    }
    if findings.is_empty() {
        let message = "the sandbox permits the configured ports, files and directories";
        findings.push(Finding::fine("service", message.to_owned()));
    }
    findings
}

fn check(config: &Config) -> anyhow::Result<Vec<Finding>> {
    let sandbox = Sandbox::of(config)?;
    let mut findings = check_directories(config, &sandbox)?;
    if !sandbox.follows_configuration {
        let message =
            "the unit does not take ports, secrets and directories from the configuration";
        let advice = "install this version's units, with the package or `ops/setup/install.sh`";
        findings.push(Finding::warning("service", message.to_owned(), advice));
    }
    let program = std::env::current_exe()?.display().to_string();
    for (key, address) in service::privileged_listeners(config) {
        if !sandbox.permits([&program, "sandbox", "may-bind", &address.to_string()])? {
            let message = format!("the service may not listen on {address}");
            findings.push(Finding::problem(&key, message, REVIEW_UNIT));
        }
    }
    let user = NodeUser::of(&config.raw.node.data_directory)?;
    for (key, path) in super::files::files(config)? {
        // Files that the user cannot read outside the sandbox are reported with other advice.
        if service::secret_behind(&path).is_none()
            && user.can(Permission::Read, &path)?
            && !passes(&sandbox, "-r", &path)?
        {
            let message = format!("the sandbox hides {} from the service", path.display());
            let advice = format!("keep the file in /etc/raftpool, and {REVIEW_UNIT}");
            findings.push(Finding::problem(&key, message, &advice));
        }
    }
    Ok(findings)
}

fn check_directories(config: &Config, sandbox: &Sandbox) -> anyhow::Result<Vec<Finding>> {
    let mut findings = Vec::new();
    for service::Directory { key, path, is_created_at_start } in service::directories(config) {
        let will_be_created = is_created_at_start
            && sandbox.follows_configuration
            && service::can_create_directory(&path);
        // The service has its own temporary directories, which systemd deletes when it stops.
        let is_temporary = path.starts_with("/tmp") || path.starts_with("/var/tmp");
        if will_be_created || (!is_temporary && passes(sandbox, "-w", &nearest_existing(&path))?) {
            continue;
        }
        let shown = path.display();
        let advice = if is_temporary || path.starts_with("/home") || path.starts_with("/root") {
            "choose a directory outside the home and temporary directories".to_owned()
        } else if !Place::is_fixed(&path) {
            super::files::CHECK_FOR_LINKS.to_owned()
        } else {
            format!(
                "mount its file system, run `install -d -o raftpool -g raftpool -m 0700 '{shown}'`, \
                 and restart the service"
            )
        };
        let message = format!("the service cannot write to {shown}");
        findings.push(Finding::problem(key, message, &advice));
    }
    Ok(findings)
}

fn passes(sandbox: &Sandbox, test: &str, path: &Path) -> anyhow::Result<bool> {
    sandbox.permits(["test", test, &std::path::absolute(path)?.to_string_lossy()])
}
