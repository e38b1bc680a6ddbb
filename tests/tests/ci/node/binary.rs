//! What the shipped binary and its units contain and require.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use raftpool_server::hasher::{SOCKET_VARIABLE, TUNABLES};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::files::repository;
use raftpool_tests::processes::{Pool, PoolOptions, executable};

#[test]
fn only_the_isolated_hasher_unit_may_run_generated_code() -> Result<()> {
    let check = |unit: &str, present: &[&str], absent: &[&str]| -> Result<()> {
        let text = std::fs::read_to_string(repository().join("ops/systemd").join(unit))?;
        for directive in present {
            let is_present = text.lines().any(|line| line == *directive);
            ensure!(is_present, "{unit} lacks {directive}");
        }
        for key in absent {
            let is_present = text.lines().any(|line| line.starts_with(key));
            ensure!(!is_present, "{unit} sets {key}");
        }
        Ok(())
    };
    let socket = "/run/raftpool-hasher.sock";
    let node = [
        "MemoryDenyWriteExecute=yes",
        "Wants=raftpool-hasher.socket",
        "After=raftpool-hasher.socket",
        &format!("Environment={SOCKET_VARIABLE}={socket}"),
    ];
    // A failed hasher must not stop the node.
    check("raftpool.service", &node, &["Requires=", "BindsTo="])?;
    let listener =
        ["Accept=yes", &format!("ListenStream={socket}"), "SocketUser=raftpool", "SocketMode=0600"];
    check("raftpool-hasher.socket", &listener, &[])?;
    let hasher = [
        "ExecStart=/usr/local/bin/raftpool hasher",
        "StandardInput=socket",
        "StandardOutput=journal",
        "DynamicUser=yes",
        "PrivateNetwork=yes",
        "InaccessiblePaths=-/etc/raftpool -/var/lib/raftpool",
        "SystemCallFilter=setpriority",
        &format!("Environment={}={}", TUNABLES.0, TUNABLES.1),
    ];
    let forbidden = ["MemoryDenyWriteExecute", "ProcSubset", "LoadCredential", "User="];
    check("raftpool-hasher@.service", &hasher, &forbidden)
}

/// The shipped binary is next to the test binary. `make build` builds it.
#[test]
fn shipped_binary_has_no_test_hooks() -> Result<()> {
    let tested = executable()?;
    let shipped = tested.with_file_name("raftpool");
    let has_test_hooks = |program: &Path| -> Result<bool> {
        let searched = Command::new("grep")
            .args(["--quiet", "--text", "RAFTPOOL_TEST_"])
            .arg(program)
            .status()?;
        let code = searched.code().filter(|code| *code < 2);
        let code = code.with_context(|| format!("no {}; `make build`", program.display()));
        Ok(code? == 0)
    };
    ensure!(has_test_hooks(&tested)?, "the tests run a program without them");
    ensure!(!has_test_hooks(&shipped)?, "{} has them", shipped.display());
    Ok(())
}

#[cfg(target_arch = "x86_64")]
#[test]
fn binary_names_its_requirement_on_a_cpu_without_x86_64_v2() -> Result<()> {
    let shipped = executable()?.with_file_name("raftpool");
    let run_on = |cpu| {
        let mut emulator = Command::new("qemu-x86_64");
        let output = emulator.args(["-cpu", cpu]).arg(&shipped).arg("--version").output();
        output.context("run qemu-x86_64; `make test-tools` installs it")
    };
    let old = run_on("qemu64")?;
    ensure!(old.status.code() == Some(64), "{old:?}");
    ensure_contains(&String::from_utf8_lossy(&old.stderr), "requires a CPU with x86-64-v2")?;
    let oldest_supported = run_on("Nehalem")?;
    ensure!(oldest_supported.status.success(), "{oldest_supported:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_commit_is_in_the_version_the_status_the_api_and_the_build_metric() -> Result<()> {
    let commit = raftpool_tests::switches::REVISION;
    let version = env!("CARGO_PKG_VERSION");
    let printed = run_cli(&["--version"])?;
    ensure!(printed == format!("raftpool {version} ({commit})\n"), "{printed}");

    let pool = Pool::start(PoolOptions::default()).await?;
    let status = raftpool_tests::command::run(&[
        "cluster".as_ref(),
        "status".as_ref(),
        pool.config_file().as_os_str(),
    ])?;
    ensure_contains(&String::from_utf8(status.stdout)?, &format!(" {version}+{commit} "))?;
    ensure!(pool.api("/api/v1/pool").await?["node"]["revision"] == commit);
    let metric = format!("raftpool_build_info{{revision=\"{commit}\",version=\"{version}\"}} 1");
    ensure_contains(&pool.node.metrics().await?, &metric)
}
