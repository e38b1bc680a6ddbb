//! Runs the tests: once without a mutant, and then those that reach each mutant.

use std::collections::BTreeSet;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process_group};

use crate::guard::{ACTIVE_VARIABLE, REACHED_VARIABLE};
use crate::mutant::Mutant;
use crate::report::Verdict;
use crate::tree::Binary;

const UNMUTATED_TIMEOUT: Duration = Duration::from_secs(300);
/// An endless loop may allocate, and must not exhaust the machine.
const MEMORY_LIMIT_BYTES: u64 = 4 << 30;

/// The results of the run without a mutant.
pub struct Suite<'a> {
    /// The tests that passed, quickest first.
    passed: Vec<(Test<'a>, Run)>,
    /// The names of the others, which count for no mutant.
    pub failed: Vec<String>,
}

struct Test<'a> {
    binary: &'a Binary,
    name: &'a str,
    node_program: &'a Path,
}

struct Run {
    outcome: Outcome,
    duration: Duration,
    /// The mutants whose functions were called, and the omissions that would have changed a value.
    reached: BTreeSet<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Passed,
    Failed,
    TimedOut,
}

impl<'a> Suite<'a> {
    /// Runs every selected test.
    pub fn run(
        binaries: &'a [Binary],
        node_program: &'a Path,
        jobs: usize,
    ) -> anyhow::Result<Self> {
        let mut tests = Vec::new();
        for binary in binaries {
            tests.extend(binary.selected_tests().map(|name| Test { binary, name, node_program }));
        }
        ensure!(!tests.is_empty(), "no test is selected");
        eprintln!("running {} tests without a mutant", tests.len());
        let mut runs = in_parallel(tests, jobs, |test| {
            test.run(None, UNMUTATED_TIMEOUT).map(|run| (test, run))
        })?;
        runs.sort_by_key(|(_, run)| run.duration);
        let (passed, failed): (Vec<_>, Vec<_>) =
            runs.into_iter().partition(|(_, run)| run.outcome == Outcome::Passed);
        Ok(Self { passed, failed: failed.into_iter().map(|(test, _)| test.full_name()).collect() })
    }

    /// Runs the tests that reach a mutant, until one catches it or their usual durations add up to
    /// the budget. Returns the verdict and its evidence.
    pub fn judge(&self, mutant: &Mutant, budget: Duration) -> anyhow::Result<(Verdict, String)> {
        let id = mutant.id;
        let mut tests = Vec::from_iter(self.passed.iter().filter(|it| it.1.reached.contains(&id)));
        // Most tests reach a safeguard, but only those about it make it act.
        let subjects = mutant.subjects();
        tests.sort_by_key(|(test, _)| !subjects.iter().any(|word| test.name.contains(word)));
        let mut spent = Duration::ZERO;
        let mut count = 0;
        for (test, usual) in &tests {
            if spent >= budget {
                break;
            }
            let timeout = usual.duration * 5 + Duration::from_secs(30);
            let mut outcome = test.run(Some(id), timeout)?.outcome;
            if outcome != Outcome::Passed {
                // A busy machine can cause a failure or a timeout, so both need a control run.
                if test.run(None, timeout)?.outcome != Outcome::Passed {
                    continue;
                }
                outcome = test.run(Some(id), timeout)?.outcome;
            }
            match outcome {
                Outcome::Failed => return Ok((Verdict::Caught, test.full_name())),
                Outcome::TimedOut => return Ok((Verdict::TimedOut, test.full_name())),
                Outcome::Passed => {}
            }
            spent += usual.duration;
            count += 1;
        }
        Ok((Verdict::Survived, format!("{count} of the {} tests that reach it", tests.len())))
    }
}

/// Processes the items on `jobs` threads, and returns the results in any order.
pub fn in_parallel<T: Send, R: Send>(
    items: Vec<T>,
    jobs: usize,
    process: impl Fn(T) -> anyhow::Result<R> + Sync,
) -> anyhow::Result<Vec<R>> {
    let queue = Mutex::new(items.into_iter());
    let results = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| {
                for result in std::iter::from_fn(|| queue.lock().next()).map(&process) {
                    results.lock().push(result);
                }
            });
        }
    });
    results.into_inner().into_iter().collect()
}

impl Test<'_> {
    fn full_name(&self) -> String {
        format!("{} {}", self.binary.id, self.name)
    }

    fn run(&self, mutant: Option<usize>, timeout: Duration) -> anyhow::Result<Run> {
        let (temporary, reached) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let mut command = Command::new("timeout");
        command.args(["--signal=KILL", &timeout.as_secs_f64().to_string()]);
        command.args(["prlimit", "--core=0", &format!("--data={MEMORY_LIMIT_BYTES}")]);
        command.arg(&self.binary.path).args(["--include-ignored", "--exact", self.name]);
        command.current_dir(&self.binary.directory).process_group(0);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command.env("TMPDIR", temporary.path()).env(REACHED_VARIABLE, reached.path());
        command.env(ACTIVE_VARIABLE, mutant.map(|id| id.to_string()).unwrap_or_default());
        // A system test would otherwise find the ordinary binary, whose build directory it shares.
        command.env("RAFTPOOL_BENCH_BINARY", self.node_program);

        let start = Instant::now();
        let mut child = command.spawn().context("cannot run `timeout`")?;
        let status = child.wait()?;
        let duration = start.elapsed();
        // A failed test may leave processes behind. Usually the group is empty, which is an error.
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
        let outcome = if status.success() {
            Outcome::Passed
        } else if duration < timeout {
            Outcome::Failed
        } else {
            Outcome::TimedOut
        };
        let names = std::fs::read_dir(reached.path())?.flatten().map(|entry| entry.file_name());
        let reached = names.filter_map(|name| name.to_str()?.parse().ok()).collect();
        Ok(Run { outcome, duration, reached })
    }
}
