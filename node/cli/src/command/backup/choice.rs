//! Chooses the backup for a restore without a name.
//!
//! Each cluster ID stands for one ledger. Among several, the command chooses only one that has
//! replaced all others, directly or in turn, and otherwise asks (guarantee P19). It never chooses an
//! unencrypted remote backup, which may be planted (guarantee P20).

use std::collections::BTreeMap;

use anyhow::{Context, bail, ensure};
use raftpool_base::time::DAY_MS;
use raftpool_server::backup::{LedgerSummary, RestoreSummary, list_remote};
use raftpool_server::config::Config;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, date_time, error_chain};
use raftpool_store::{backup_time_ms, list_backups};

use super::source::{Location, Purpose, open_remote};
use crate::confirmation::ask;
use crate::contract::UsageError;

pub(super) enum Choice {
    /// The newest backup of any node, and the number of ledgers that its own has replaced.
    Newest { location: Location, replaced: usize },
    /// The backup that the operator has chosen.
    Named(String),
}

/// A backup that may be the newest.
struct Candidate {
    name: String,
    /// `None` if the backup's metadata is unreadable.
    cluster: Option<String>,
    location: Location,
}

/// The backups of one cluster.
struct Ledger {
    cluster: String,
    /// The one with the longest history. A node that lags creates late backups of an early state.
    newest: Candidate,
    last_backup_ms: u64,
    summary: Option<LedgerSummary>,
    /// Why the newest backup cannot be read.
    failure: Option<String>,
}

/// Chooses among all backups. A remote location that cannot be listed is an error, because it may
/// have a newer one.
pub(super) async fn newest(config: &Config, is_remote: bool) -> anyhow::Result<Choice> {
    let mut candidates = without_unencrypted(candidates(config, is_remote).await?)?;
    ensure!(!candidates.is_empty(), "the configured locations have no backup");
    if let Some(position) = damaged_latest(&candidates) {
        return Ok(Choice::Newest {
            location: candidates.swap_remove(position).location,
            replaced: 0,
        });
    }
    let mut ledgers = by_cluster(candidates);
    if ledgers.len() > 1 {
        for ledger in &mut ledgers {
            ledger.read(config, false).await;
        }
    }
    if let Some(position) = successor(&ledgers) {
        let location = ledgers.swap_remove(position).newest.location;
        return Ok(Choice::Newest { location, replaced: ledgers.len() });
    }
    for ledger in ledgers.iter_mut().filter(|it| it.summary.is_none()) {
        ledger.read(config, true).await;
    }
    ask_operator(&ledgers).map(Choice::Named)
}

/// Drops the unencrypted remote backups. Fails if one of them may be the pool's newest, because no
/// other backup of its ledger is at least as recent.
fn without_unencrypted(candidates: Vec<Candidate>) -> anyhow::Result<Vec<Candidate>> {
    let (trusted, unencrypted): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|it| it.location.forgery_warning().is_none());
    let is_superseded =
        |old: &Candidate| trusted.iter().any(|it| it.cluster == old.cluster && it.name >= old.name);
    let newest = unencrypted.iter().rfind(|it| !is_superseded(it));
    if let Some(warning) = newest.and_then(|it| it.location.forgery_warning()) {
        let latest = trusted.iter().max_by_key(|it| backup_time_ms(&it.name));
        let other =
            latest.map(|it| format!(" The latest local or encrypted backup is {}.", it.name));
        bail!(
            "{warning}.{} Choose from `raftpool backup list`, and run `raftpool backup restore NAME`",
            other.unwrap_or_default()
        );
    }
    Ok(trusted)
}

fn ask_operator(ledgers: &[Ledger]) -> anyhow::Result<String> {
    let lines =
        ledgers.iter().zip(1..).map(|(it, number)| format!("  {number}. {}\n", it.describe()));
    let list = format!(
        "the backups are of {} different ledgers, whose newest backups are:\n{}",
        ledgers.len(),
        String::from_iter(lines)
    );
    let response = ask(&format!("{list}Enter the number of the one that the pool has used:"))?;
    let response = response.with_context(|| {
        let advice = "run `raftpool backup restore NAME` with the one that the pool has used";
        UsageError(format!("{list}{advice}"))
    })?;
    let chosen =
        response.parse().ok().and_then(|number: usize| ledgers.get(number.checked_sub(1)?));
    Ok(chosen.context("nothing was changed: expected a number from the list")?.newest.name.clone())
}

/// Returns the remote backups before the local ones.
async fn candidates(config: &Config, is_remote: bool) -> anyhow::Result<Vec<Candidate>> {
    let mut candidates = Vec::new();
    if is_remote || config.raw.backup.remote.is_some() {
        let vault = open_remote(config, Purpose::Restore)?;
        candidates.extend(list_remote(&vault).await?.into_iter().map(|it| {
            let (name, cluster) = (it.name.clone(), Some(it.cluster().to_owned()));
            Candidate { name, cluster, location: Location::Remote(it) }
        }));
    }
    if !is_remote {
        candidates.extend(list_backups(config.backup_directory())?.into_iter().map(|it| {
            let (name, cluster) = (it.name(), it.info.ok().map(|info| info.cluster));
            Candidate { name, cluster, location: Location::Local(it.path) }
        }));
    }
    Ok(candidates)
}

/// Returns the position of the latest backup if it has no readable copy. The restore then reports
/// that damage instead of passing over it.
fn damaged_latest(candidates: &[Candidate]) -> Option<usize> {
    let order = |(_, it): &(usize, &Candidate)| (backup_time_ms(&it.name), it.cluster.is_some());
    let (position, latest) = candidates.iter().enumerate().max_by_key(order)?;
    latest.cluster.is_none().then_some(position)
}

/// Returns the ledgers in the order of their last backups. Of two copies of a backup, the later
/// candidate is preferred.
fn by_cluster(candidates: Vec<Candidate>) -> Vec<Ledger> {
    let mut clusters: BTreeMap<String, Vec<Candidate>> = BTreeMap::new();
    for candidate in candidates {
        if let Some(cluster) = candidate.cluster.clone() {
            clusters.entry(cluster).or_default().push(candidate);
        }
    }
    let mut ledgers = Vec::from_iter(clusters.into_iter().filter_map(|(cluster, backups)| {
        let last_backup_ms = backups.iter().filter_map(|it| backup_time_ms(&it.name)).max();
        Some(Ledger {
            cluster,
            last_backup_ms: last_backup_ms.unwrap_or(0),
            newest: backups.into_iter().max_by(|a, b| a.name.cmp(&b.name))?,
            summary: None,
            failure: None,
        })
    }));
    ledgers.sort_by_key(|ledger| ledger.last_backup_ms);
    ledgers
}

/// Returns the position of the only ledger that no other has replaced.
fn successor(ledgers: &[Ledger]) -> Option<usize> {
    let is_current = |at: &usize| !ledgers.iter().any(|other| other.has_replaced(&ledgers[*at]));
    match Vec::from_iter((0..ledgers.len()).filter(is_current))[..] {
        [position] => Some(position),
        _ => None,
    }
}

impl Ledger {
    /// Returns whether this ledger was restored from `old`, which has not been backed up since, and
    /// has then served as the pool.
    fn has_replaced(&self, old: &Self) -> bool {
        let Some(restore) = self.restore() else {
            return false;
        };
        // A drill that the pool's loss has followed closely differs from a successor only in this.
        let has_served =
            restore.has_resumed && self.last_backup_ms.saturating_sub(restore.time_ms) >= DAY_MS;
        restore.predecessor.as_ref() == Some(&old.cluster)
            && old.last_backup_ms <= restore.time_ms
            && has_served
    }

    fn restore(&self) -> Option<&RestoreSummary> {
        self.summary.as_ref()?.restore.as_ref()
    }

    /// Reads the newest backup's details. The summary of a remote backup of a release up to 0.9
    /// requires a download.
    async fn read(&mut self, config: &Config, may_download: bool) {
        let read = self.try_read(config, may_download).await;
        self.failure = read.err().map(|error| error_chain(&error));
    }

    async fn try_read(&mut self, config: &Config, may_download: bool) -> anyhow::Result<()> {
        let location = &self.newest.location;
        if let Location::Remote(backup) = location {
            self.summary = backup.index().await??.ledger;
        }
        if self.summary.is_none() && (may_download || matches!(location, Location::Local(_))) {
            let source = location.fetch(&config.file, Purpose::Compare).await?;
            self.summary = Some(LedgerSummary::of_backup(&source.path)?);
        }
        Ok(())
    }

    fn describe(&self) -> String {
        let (at_ms, name) = (self.last_backup_ms, &self.newest.name);
        let time = format!("{} ({})", date_time(at_ms), ago(at_ms, now_ms()));
        let content = match &self.summary {
            Some(summary) => {
                let origin = self.restore().map(describe_origin).unwrap_or_default();
                format!("owes {} to miners{origin}", summary.owed.join(" and "))
            }
            None => format!("NOT USABLE, {}", self.failure.as_deref().unwrap_or_default()),
        };
        format!("{name}: cluster {}, last backed up {time}, {content}", self.cluster)
    }
}

fn describe_origin(restore: &RestoreSummary) -> String {
    let source = restore.predecessor.as_ref().map(|it| format!(" from cluster {it}"));
    format!(", restored {}{}", date_time(restore.time_ms), source.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(cluster: Option<&str>, index: u64, time_ms: u64, path: usize) -> Candidate {
        Candidate {
            name: format!("backup-{index:020}-{time_ms}-node-1"),
            cluster: cluster.map(str::to_owned),
            location: Location::Local(path.to_string().into()),
        }
    }

    /// Returns the position of the newest among backups with a cluster, a log index and a time.
    fn choose(backups: &[(Option<&str>, u64, u64)]) -> usize {
        let create = |(at, &(cluster, index, time_ms))| candidate(cluster, index, time_ms, at);
        let candidates = Vec::from_iter(backups.iter().enumerate().map(create));
        damaged_latest(&candidates).unwrap_or_else(|| {
            match by_cluster(candidates).remove(0).newest.location {
                Location::Local(at) => at.to_str().unwrap().parse().unwrap(),
                Location::Remote(_) => unreachable!(),
            }
        })
    }

    /// A ledger whose last backup is from `time_ms`. `restore` has the old cluster and the time of the
    /// restore, after which payouts were resumed.
    fn ledger(cluster: &str, time_ms: u64, restore: Option<(&str, u64)>) -> Ledger {
        let restore = restore.map(|(old, time_ms)| RestoreSummary {
            time_ms,
            kept_until_ms: 0,
            reason: "restored from the backup at log index 1 of cluster AA".into(),
            predecessor: Some(old.into()),
            has_resumed: true,
        });
        Ledger {
            summary: Some(LedgerSummary { owed: Vec::new(), restore }),
            ..by_cluster(vec![candidate(Some(cluster), 1, time_ms, 0)]).remove(0)
        }
    }

    #[test]
    fn newest_backup_of_a_ledger_is_its_longest_history() {
        let own = Some("AA");
        assert_eq!(choose(&[(own, 9, 100), (own, 8, 200)]), 0, "a lagging node");
        assert_eq!(choose(&[(own, 9, 100), (own, 9, 100)]), 1, "the local copy");
        assert_eq!(choose(&[(own, 9, 100), (None, 9, 100)]), 0, "a damaged local copy");
        assert_eq!(choose(&[(own, 8, 100), (None, 9, 200)]), 1, "damage is not passed over");
    }

    #[test]
    fn ledger_is_chosen_only_if_it_has_replaced_all_others() {
        let after_first = |others: Vec<Ledger>| {
            successor(&Vec::from_iter([ledger("AA", 100, None)].into_iter().chain(others)))
        };
        let restored = || ledger("BB", DAY_MS + 200, Some(("AA", 200)));
        let changed = |change: fn(&mut RestoreSummary)| {
            let mut ledger = restored();
            change(ledger.summary.as_mut().unwrap().restore.as_mut().unwrap());
            vec![ledger]
        };
        let third = |old| ledger("CC", 9 * DAY_MS, Some((old, 2 * DAY_MS)));
        for (case, others, expected) in [
            ("one ledger", vec![], Some(0)),
            ("an accident, or another pool", vec![ledger("BB", 300, None)], None),
            ("a restore", vec![restored()], Some(1)),
            ("two restores", vec![restored(), third("BB")], Some(2)),
            ("one backup twice", vec![restored(), third("AA")], None),
            ("a restore by 0.10.0", changed(|it| it.predecessor = None), None),
            ("another pool's restore", changed(|it| it.predecessor = Some("ZZ".into())), None),
            ("a drill while the pool ran", changed(|it| it.time_ms = 99), None),
            ("a drill just before the loss", changed(|it| it.time_ms = 201), None),
            ("a drill that was left running", changed(|it| it.has_resumed = false), None),
        ] {
            assert_eq!(after_first(others), expected, "{case}");
        }
    }
}
