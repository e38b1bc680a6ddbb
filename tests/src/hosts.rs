//! Separate hosts on one machine: network namespaces on one bridge, each with its own address and
//! ports. Any host can be disconnected.
//!
//! A test that needs hosts is re-executed inside the bridge's namespace. From there it can reach
//! every host without touching the machine's own network.

use std::net::{IpAddr, Ipv4Addr};
use std::process::{Command, Output};

use anyhow::{Context, Result, bail, ensure};

use crate::environment;

/// Passes the namespace prefix and host count to the re-executed test.
const HOSTS_VARIABLE: &str = "RAFTPOOL_TEST_HOSTS_AMONG";

/// The hosts, as seen from inside the bridge's namespace.
#[derive(Debug, Clone)]
pub struct Hosts {
    prefix: String,
    count: u8,
}

/// Absolute path of `ip`, which is not on an ordinary user's `PATH`.
pub const PROGRAM: &str = "/usr/sbin/ip";

/// Result of trying to enter the bridge's namespace.
enum Entry {
    /// This process is inside the namespace and should run the scenario.
    Among(Hosts),
    /// The test was re-executed inside the namespace and passed.
    Passed,
    /// This user is not permitted to create namespaces.
    NotAllowed,
}

#[derive(Debug, Clone)]
pub struct Host {
    /// Name of the host's network namespace.
    pub namespace: String,
    pub ip: IpAddr,
}

/// Creates `count` hosts, re-executes the test with the full name `test` inside the bridge's
/// namespace, and runs `scenario` there.
///
/// The test is [skipped](environment::skip) if this user is not permitted to create hosts.
pub fn among<Story, Told>(test: &str, count: u8, story: Story) -> Result<()>
where
    Story: FnOnce(Hosts) -> Told,
    Told: Future<Output = Result<()>>,
{
    match enter(test, count)? {
        Entry::Passed => Ok(()),
        Entry::NotAllowed => environment::skip("this user may not create network namespaces"),
        Entry::Among(hosts) => {
            tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(story(hosts))
        }
    }
}

fn enter(test: &str, count: u8) -> Result<Entry> {
    if let Ok(told) = std::env::var(HOSTS_VARIABLE) {
        let (prefix, count) = told.rsplit_once(' ').context("a prefix and a count")?;
        return Ok(Entry::Among(Hosts { prefix: prefix.into(), count: count.parse()? }));
    }
    // A name that matches no test would pass without running anything.
    let program = std::env::current_exe().context("this test's program")?;
    let mut list = Command::new(&program);
    let listed = list.args([test, "--exact", "--list"]).output()?.stdout;
    ensure!(listed.starts_with(test.as_bytes()), "no test is named {test}");
    let hosts = Hosts { prefix: format!("raftpool-{}", std::process::id()), count };
    let Some(_made) = Made::new(&hosts)? else {
        return Ok(Entry::NotAllowed);
    };
    let status = Command::new(PROGRAM)
        .args(["netns", "exec", &hosts.street()])
        .arg(program)
        .args([test, "--exact", "--nocapture"])
        .env(HOSTS_VARIABLE, format!("{} {count}", hosts.prefix))
        // A backtrace would push the cause out of the tail of the output.
        .env("RUST_LIB_BACKTRACE", "0")
        .status()
        .context("run the test among the hosts")?;
    ensure!(status.success(), "{test} failed among the hosts: {status}");
    Ok(Entry::Passed)
}

impl Hosts {
    /// Returns the host with this number, counting from 1.
    pub fn host(&self, number: u64) -> Host {
        let last = u8::try_from(number).unwrap_or(u8::MAX);
        Host {
            namespace: format!("{}-{number}", self.prefix),
            ip: Ipv4Addr::new(10, 77, 0, last).into(),
        }
    }

    /// Returns the test's own address on the bridge.
    pub fn own_ip(&self) -> IpAddr {
        Ipv4Addr::new(10, 77, 0, 254).into()
    }

    /// Adds another address for the test, for a server with a fixed port. `number` counts from 1.
    pub fn add_own_ip(&self, number: u8) -> Result<IpAddr> {
        let own = IpAddr::from([10, 77, 0, 254 - number]);
        ip(&["addr", "add", &format!("{own}/24"), "dev", "bridge"]).map(|_| own)
    }

    /// Disconnects a host from all others. Packets are dropped silently.
    pub fn cut_off(&self, number: u64) -> Result<()> {
        ip(&["link", "set", &port(number), "down"]).map(drop)
    }

    /// Undoes [`Hosts::cut_off`].
    pub fn connect(&self, number: u64) -> Result<()> {
        ip(&["link", "set", &port(number), "up"]).map(drop)
    }

    fn street(&self) -> String {
        format!("{}-street", self.prefix)
    }
}

/// Deletes the namespaces on drop.
struct Made<'hosts>(&'hosts Hosts);

impl<'hosts> Made<'hosts> {
    fn new(hosts: &'hosts Hosts) -> Result<Option<Self>> {
        let street = hosts.street();
        let first = run_ip(&["netns", "add", &street])?;
        if !first.status.success() {
            println!("no hosts: {}", String::from_utf8_lossy(&first.stderr));
            return Ok(None);
        }
        // From here on, the guard cleans up on any error.
        let made = Self(hosts);
        let among = ["-n", &street];
        let own = format!("{}/24", hosts.own_ip());
        let street_has = |words: &[&str]| ip(&[&among, words].concat());
        street_has(&["link", "set", "lo", "up"])?;
        street_has(&["link", "add", "bridge", "type", "bridge"])?;
        street_has(&["addr", "add", &own, "dev", "bridge"])?;
        street_has(&["link", "set", "bridge", "up"])?;
        for number in 1..=u64::from(hosts.count) {
            let Host { namespace, ip: own } = hosts.host(number);
            let (port, own) = (port(number), format!("{own}/24"));
            ip(&["netns", "add", &namespace])?;
            let ends = ["link", "add", &port, "type", "veth", "peer", "name", "eth0"];
            street_has(&[&ends[..], &["netns", &namespace]].concat())?;
            street_has(&["link", "set", &port, "master", "bridge", "up"])?;
            ip(&["-n", &namespace, "addr", "add", &own, "dev", "eth0"])?;
            ip(&["-n", &namespace, "link", "set", "eth0", "up"])?;
            ip(&["-n", &namespace, "link", "set", "lo", "up"])?;
        }
        Ok(Some(made))
    }
}

impl Drop for Made<'_> {
    fn drop(&mut self) {
        let hosts = (1..=u64::from(self.0.count)).map(|number| self.0.host(number).namespace);
        for namespace in hosts.chain([self.0.street()]) {
            // Some may not exist if creation failed partway.
            let _ = run_ip(&["netns", "del", &namespace]);
        }
    }
}

/// Returns the name of the bridge's end of the veth pair to a host.
fn port(number: u64) -> String {
    format!("port{number}")
}

fn ip(words: &[&str]) -> Result<Output> {
    let output = run_ip(words)?;
    if output.status.success() {
        return Ok(output);
    }
    bail!("ip {words:?}: {}", String::from_utf8_lossy(&output.stderr))
}

fn run_ip(words: &[&str]) -> Result<Output> {
    let output = Command::new(PROGRAM).args(words).output();
    output.context("run ip, of Debian's package iproute2")
}
