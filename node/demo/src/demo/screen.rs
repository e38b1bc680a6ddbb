//! Draws the demo: a screen on a terminal, plain lines elsewhere.

use std::io::{self, IsTerminal, Write};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use raftpool_api::cluster::types::Nodes;
use raftpool_api::dto::enums::Role;
use raftpool_server::terminal::formatting::pluralize;
use raftpool_server::terminal::output::Output;

use super::event_log::EventLog;
use super::frame::{Size, Style, fit, without_styles};
use super::miners::NAMED_MINERS;
use super::monero;
use super::network::BalancerPorts;
use super::snapshot::{CoinSnapshot, Snapshot};

/// Interval at which plain output repeats the statistics.
const STATS_INTERVAL: Duration = Duration::from_secs(10);

/// Moves to the top left corner and clears the screen, without adding to the scrollback (ANSI).
const CLEAR: &str = "\x1b[H\x1b[J";

/// The URLs, logins and stratum addresses of the pool. They do not change while the demo runs.
pub(super) struct AccessInfo {
    pub(super) ports: BalancerPorts,
    /// The username and password of the sample account.
    pub(super) account: Option<(String, String)>,
    /// The username and password of the panel's owner.
    pub(super) owner: (String, String),
    pub(super) stratum: Vec<SocketAddr>,
    pub(super) monero_stratum: Option<Vec<SocketAddr>>,
    pub(super) has_history: bool,
}

pub(super) struct Screen {
    access: AccessInfo,
    is_plain: bool,
    has_colour: bool,
    start: Instant,
    last_stats: Option<Instant>,
}

impl Screen {
    pub(super) fn new(access: AccessInfo, plain: bool) -> Self {
        Self {
            access,
            is_plain: plain || !io::stdout().is_terminal(),
            has_colour: std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty()),
            start: Instant::now(),
            last_stats: None,
        }
    }

    /// `pending_restarts` lists the killed nodes, with the seconds until each restarts.
    pub(super) fn draw(
        &mut self,
        snapshot: &Snapshot,
        event_log: &mut EventLog,
        pending_restarts: &[(u64, u64)],
    ) -> io::Result<()> {
        let mut status: Vec<_> = snapshot.coins.iter().map(stats).collect();
        let unprinted = event_log.take_unprinted();
        let text = if self.is_plain {
            self.plain_lines(unprinted, &status)
        } else {
            status.insert(0, node_indicators(&snapshot.nodes, pending_restarts));
            let frame = frame(&self.access, status, event_log.lines(), Size::from_terminal());
            if self.has_colour {
                format!("{CLEAR}{frame}")
            } else {
                format!("{CLEAR}{}", without_styles(&frame))
            }
        };
        let mut output = Output;
        output.write_all(text.as_bytes())?;
        output.flush()
    }

    fn plain_lines(&mut self, mut events: Vec<String>, stats: &[String]) -> String {
        let mut lines = match self.last_stats {
            None => self.access.lines(),
            Some(_) => Vec::new(),
        };
        let last = self.last_stats;
        if last.is_none_or(|last| last.elapsed() >= STATS_INTERVAL) {
            self.last_stats = Some(Instant::now());
            events.extend_from_slice(stats);
        }
        let seconds = self.start.elapsed().as_secs();
        lines.extend(events.iter().map(|line| format!("{seconds:>5} s  {line}")));
        lines.iter().map(|it| without_styles(it) + "\n").collect()
    }
}

fn frame(access: &AccessInfo, status: Vec<String>, events: &[String], size: Size) -> String {
    let hint = "Run `raftpool demo kill 1` to test failover. Press Ctrl-C to stop.";
    let mut header = access.lines();
    header.push(String::new());
    header.extend(status);
    header.extend([Style::Dim.apply(hint), String::new()]);
    fit(header, events, size)
}

impl AccessInfo {
    /// Returns the header lines, most important first. URLs use a host name, because passkeys
    /// require one.
    fn lines(&self) -> Vec<String> {
        let url =
            |port: u16, path: &str| Style::Cyan.apply(&format!("http://localhost:{port}{path}"));
        let login = |(name, password): &(String, String)| {
            let [name, password] = [name, password].map(|text| Style::Bold.apply(text));
            format!("user {name}, password {password}")
        };
        let list = |addresses: &[SocketAddr]| {
            Vec::from_iter(addresses.iter().map(ToString::to_string)).join(", ")
        };
        let BalancerPorts { site, panel } = self.ports;
        let note = if self.has_history {
            "The first week of history and the price are sample data."
        } else {
            "The network is simulated."
        };
        let account = self.account.as_ref();
        let account = account.map_or_else(|| "register to track an address".into(), login);
        let mut lines = vec![
            format!("{}   {note}", Style::Bold.apply("Raftpool demo")),
            row("site", &url(site, "/")),
            row("account", &format!("{}   {account}", url(site, "/account"))),
            row("panel", &format!("{}     {}", url(panel, "/panel"), login(&self.owner))),
            row("stratum", &list(&self.stratum)),
        ];
        lines.extend(NAMED_MINERS.map(|(name, address)| row(name, address)));
        if let Some(stratum) = &self.monero_stratum {
            lines.extend([
                row(monero::NAME, &url(site, &format!("/coins/{}", monero::NAME))),
                row("stratum", &list(stratum)),
                row(monero::MINER_NAME, monero::miner_address().as_str()),
            ]);
        }
        lines
    }
}

fn row(label: &str, text: &str) -> String {
    format!("{}{text}", Style::Dim.apply(&format!("{label:<9}")))
}

fn node_indicators(nodes: &Nodes, pending_restarts: &[(u64, u64)]) -> String {
    let indicators = nodes.items.iter().map(|node| {
        let restart = pending_restarts.iter().find(|(id, _)| *id == node.id);
        let (style, state) = match restart {
            Some((_, seconds)) => (Style::Red, format!("back in {seconds} s")),
            None if node.role == Role::Unreachable => (Style::Red, "offline".into()),
            None if node.role == Role::Leader || node.role == Role::Follower => {
                (Style::Green, node.role.to_string())
            }
            None => (Style::Yellow, node.role.to_string()),
        };
        format!("{} {} {state}", style.apply("●"), node.id)
    });
    row("nodes", &Vec::from_iter(indicators).join("   "))
}

fn stats(coin: &CoinSnapshot) -> String {
    let (pool, currency) = (&coin.pool.pool, coin.currency);
    let (total_atomic, label) = match pool.accounts.miners_atomic {
        Some(earned) => (earned.0, "earned"),
        None => (pool.accounts.paid_atomic.unwrap_or_default().0, "paid"),
    };
    let hundredth_atomic = u128::from(currency.one_atomic() / 100).max(1);
    let total = currency.amount(total_atomic - total_atomic % hundredth_atomic);
    let text = format!(
        "{} H/s   {}   {}   {total} {label}",
        pool.hashrate,
        pluralize(coin.pool.active.workers, "worker"),
        pluralize(pool.totals.blocks, "block"),
    );
    row(coin.name, &Style::Bold.apply(&text))
}

#[cfg(test)]
mod tests {
    use super::super::new_password;
    use super::*;

    /// The longest header: two coins and five-digit ports.
    fn access(password: &str) -> AccessInfo {
        let stratum = vec![SocketAddr::from(([127, 0, 0, 1], 65_535)); 3];
        AccessInfo {
            ports: BalancerPorts { site: 65_534, panel: 65_533 },
            account: Some(("demo".into(), password.into())),
            owner: ("admin".into(), password.into()),
            monero_stratum: Some(stratum.clone()),
            stratum,
            has_history: true,
        }
    }

    /// Returns the rows that an 80-column terminal shows, up to and including the cursor's row.
    fn rows(access: &AccessInfo, events: &[String]) -> Vec<String> {
        let status = vec!["status".to_owned(); 3];
        let text = without_styles(&frame(access, status, events, Size::STANDARD));
        let wrap = |line: &str| match line.as_bytes() {
            [] => vec![String::new()],
            bytes => Vec::from_iter(bytes.chunks(80).map(|it| String::from_utf8_lossy(it).into())),
        };
        text.split('\n').flat_map(wrap).collect()
    }

    #[test]
    fn urls_and_logins_always_fit_standard_terminal() {
        let password = new_password();
        let (access, mut events) = (access(&password), Vec::new());
        let top = [
            "Raftpool demo   The first week of history and the price are sample data.".to_owned(),
            "site     http://localhost:65534/".to_owned(),
            format!("account  http://localhost:65534/account   user demo, password {password}"),
            format!("panel    http://localhost:65533/panel     user admin, password {password}"),
        ];
        for length in [0, 30, 80, 81, 200, 500, 3_000].repeat(5) {
            let newest = format!("event {} ", events.len());
            events.push(newest.clone() + &"x".repeat(length));
            let rows = rows(&access, &events);
            assert!(rows.len() <= 24, "{rows:#?}");
            assert_eq!(rows[..4], top);
            assert!(rows.iter().any(|row| row.starts_with(&newest)), "{rows:#?}");
        }
    }

    #[test]
    fn long_passwords_leave_room_for_four_events() {
        let events = vec!["event".to_owned(); 30];
        let rows = rows(&access(&"p".repeat(27)), &events);
        assert_eq!(rows.len(), 24);
        assert_eq!(rows.iter().filter(|row| *row == "event").count(), 4);
    }
}
