//! `raftpool hasher`

use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::time::Duration;

use anyhow::Context;
use clap::{Args, Subcommand, ValueEnum, value_parser};
use raftpool_monero_randomx::{Launcher, THREADS_MAX, bench};
use raftpool_server::hasher::{TUNABLES, launcher, this_binary};
use sd_notify::NotifyState;

/// Compute RandomX hashes for a node
///
/// A node that mines Monero starts this command itself, directly or through raftpool-hasher.socket.
#[derive(Debug, Args)]
pub(crate) struct HasherArgs {
    #[command(subcommand)]
    command: Option<HasherCommand>,
}

#[derive(Debug, Subcommand)]
enum HasherCommand {
    /// Measure the RandomX hashrate with and without the hasher process
    Bench(BenchArgs),
}

#[derive(Debug, Args)]
struct BenchArgs {
    /// RandomX mode; fast mode needs 5 GiB of memory and a few minutes to prepare
    #[arg(long, value_enum, default_value_t = BenchMode::Light)]
    mode: BenchMode,
    /// Duration of each measurement
    #[arg(long, value_name = "SECONDS", default_value_t = 10)]
    seconds: u64,
    /// Number of hashing threads; defaults to the number of cores
    #[arg(long, value_parser = value_parser!(u16).range(1..=THREADS_MAX as i64))]
    threads: Option<u16>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum BenchMode {
    Light,
    Fast,
}

pub(super) fn execute(args: &HasherArgs) -> anyhow::Result<()> {
    match &args.command {
        None => serve(),
        Some(HasherCommand::Bench(args)) => run_bench(args),
    }
}

fn serve() -> anyhow::Result<()> {
    let input = std::io::stdin().as_fd().try_clone_to_owned();
    let socket = UnixStream::from(input.context("cannot open standard input")?);
    socket.local_addr().context(
        "invalid standard input: expected a Unix socket, because only a node starts the hasher; \
         to measure its speed, run `raftpool hasher bench`",
    )?;
    raftpool_monero_randomx::serve(&socket, || {
        // This does nothing outside systemd.
        let _ = sd_notify::notify(&[NotifyState::Watchdog]);
    })?;
    Ok(())
}

fn run_bench(args: &BenchArgs) -> anyhow::Result<()> {
    // glibc reads its tunables at startup, and both measurements must allocate memory in the same
    // way.
    if std::env::var_os(TUNABLES.0).is_none() {
        let error = this_binary().args(std::env::args_os().skip(1)).exec();
        return Err(error).context("cannot restart with the hasher's environment");
    }
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let threads = args.threads.map_or(cores.min(THREADS_MAX), usize::from);
    let launcher = Launcher { socket: None, ..launcher() };
    let is_fast = args.mode == BenchMode::Fast;
    let result = bench::measure(launcher, is_fast, threads, Duration::from_secs(args.seconds))?;
    let status = &result.status;
    let yes_or_no = |is_true| if is_true { "yes" } else { "no" };
    println!("mode:            {}", if status.is_fast { "fast" } else { "light" });
    println!("threads:         {threads}");
    println!("JIT compiler:    {}", yes_or_no(status.is_jit));
    println!("huge pages:      {}", yes_or_no(status.has_huge_pages));
    println!("bare library:    {:.1} H/s per thread", result.bare_rate);
    println!("hasher process:  {:.1} H/s per thread", result.process_rate);
    println!("ratio:           {:.1} %", 100.0 * result.process_rate / result.bare_rate);
    println!("resident memory: {} MiB", status.resident_bytes >> 20);
    Ok(())
}
