//! Decides what the certificate should be, and when it is replaced by one without failing names.

use std::collections::BTreeSet;

use raftpool_base::time::HOUR_MS;
use raftpool_proto::node::AcmeMember;
use serde::{Deserialize, Serialize};

use super::pem::IssuedCertificate;
use super::schedule::FailedNames;

/// How long a due renewal waits for a failing name, at most. A restart must not cost a node its
/// name.
const GRACE_MS_MAX: u64 = 6 * HOUR_MS;

/// What the members' configurations call for.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Wanted {
    pub(super) directory: String,
    /// In lower case, beginning with the pool's name.
    pub(super) names: Vec<String>,
    /// The processes that have responded.
    pub(super) instances: BTreeSet<u64>,
}

impl Wanted {
    /// Combines the leader's configuration with the other members', where `None` is unknown.
    /// `directory` is that of the existing account.
    pub(super) fn new(
        own: &AcmeMember,
        others: &[Option<AcmeMember>],
        directory: Option<&str>,
        current: Option<&IssuedCertificate>,
    ) -> Self {
        let known = Vec::from_iter(std::iter::once(own).chain(others.iter().flatten()));
        let members = others.len() + 1;
        let mut listed = Vec::from_iter(known.iter().flat_map(|member| member.names.clone()));
        if known.len() < members {
            // Any of them may be listed only by a member that has not responded.
            listed.extend(current.into_iter().flat_map(IssuedCertificate::names));
        }
        let mut seen = BTreeSet::new();
        let listed = Vec::from_iter(listed.iter().map(|name| name.to_lowercase()));
        // Let's Encrypt rejects an order in which a wildcard covers another name.
        let names = listed.iter().map(|name| {
            let wildcard = name.split_once('.').map(|(_, parent)| format!("*.{parent}"));
            wildcard.filter(|it| listed.contains(it)).unwrap_or_else(|| name.clone())
        });
        // One node with an outdated file must not move the pool back to a staging CA.
        let agreeing = known.iter().filter(|member| member.directory == own.directory).count();
        let kept = directory.filter(|_| 2 * agreeing <= members);
        Self {
            directory: kept.unwrap_or(&own.directory).to_owned(),
            names: names.filter(|name| seen.insert(name.clone())).collect(),
            instances: known.iter().map(|member| member.instance).collect(),
        }
    }

    /// Returns whether there is no name and no process that `earlier` lacked.
    pub(super) fn is_within(&self, earlier: &Self) -> bool {
        self.names.iter().all(|name| earlier.names.contains(name))
            && self.instances.is_subset(&earlier.instances)
    }

    pub(super) fn names_except(&self, failed: &FailedNames) -> Vec<String> {
        self.names.iter().filter(|name| !failed.contains_key(*name)).cloned().collect()
    }
}

/// The state from which the leader decides whether to order.
pub(super) struct Plan {
    pub(super) wanted: Wanted,
    pub(super) current: Option<IssuedCertificate>,
    /// When the current certificate is due for renewal.
    pub(super) renew_at_ms: u64,
    /// Whether the current certificate must be replaced, whatever its age.
    pub(super) is_requested: bool,
}

impl Plan {
    /// Returns whether a new certificate for `names`, a part of the wanted ones, is better than the
    /// current one.
    pub(super) fn calls_for(&self, names: &[String], now_ms: u64) -> bool {
        if names.is_empty() {
            return false;
        }
        let Some(current) = &self.current else {
            return true;
        };
        let is_lost = |name: &String| !names.contains(name) && current.covers(name);
        if self.wanted.names.first().is_some_and(is_lost) {
            // Everybody uses the pool's name, so it stays for as long as the others can wait.
            return now_ms >= current.until_ms - current.lifetime_ms() / 20;
        }
        if self.is_requested || !names.iter().all(|name| current.covers(name)) {
            return true;
        }
        let grace_ms = if self.wanted.names.iter().any(is_lost) {
            GRACE_MS_MAX.min(current.lifetime_ms() / 20)
        } else {
            0
        };
        now_ms >= self.renew_at_ms + grace_ms
    }
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::DAY_MS;

    use super::super::pem::tests::self_signed_pem;
    use super::*;

    const POOL: &str = "pool.example";
    const ONE: &str = "one.example";
    const TWO: &str = "two.example";

    fn owned(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    fn member(directory: &str, names: &[&str]) -> AcmeMember {
        AcmeMember { directory: directory.into(), names: owned(names), instance: 1 }
    }

    /// Returns a certificate that is valid for the first 90 days of the epoch.
    fn certificate(names: &[&str]) -> IssuedCertificate {
        let issued = IssuedCertificate::read(&self_signed_pem(names, 2027)).unwrap();
        IssuedCertificate { from_ms: 0, until_ms: 90 * DAY_MS, ..issued }
    }

    #[test]
    fn name_is_wanted_while_any_member_may_list_it() {
        let current = certificate(&[POOL, "*.two.example"]);
        let names = |other| Wanted::new(&member("", &[POOL]), &[other], None, Some(&current)).names;
        assert_eq!(names(Some(member("", &[ONE, "Pool.example"]))), [POOL, ONE]);
        assert_eq!(names(None), [POOL, "*.two.example"]);
        assert_eq!(names(Some(member("", &[ONE, "*.example"]))), ["*.example"]);
    }

    #[test]
    fn pool_changes_its_ca_once_most_members_name_the_new_one() {
        let (old, new) = (Some(member("old", &[POOL])), member("new", &[POOL]));
        let directory = |others: &[_]| Wanted::new(&new, others, Some("old"), None).directory;
        assert_eq!(directory(&[]), "new");
        assert_eq!(directory(&[Some(new.clone()), old.clone()]), "new");
        assert_eq!(directory(&[old.clone(), old]), "old");
        assert_eq!(directory(&[None, None]), "old");
    }

    #[test]
    fn failing_name_is_left_out_only_when_that_gains_something() {
        // The first hour in which the names that pass validation get a certificate.
        let first_hour = |covered: &[&str], passing: &[&str], is_requested| {
            let plan = Plan {
                wanted: Wanted { names: owned(&[POOL, ONE, TWO]), ..Wanted::default() },
                current: Some(certificate(covered)),
                renew_at_ms: 60 * DAY_MS,
                is_requested,
            };
            (0..100 * 24).find(|hour| plan.calls_for(&owned(passing), hour * HOUR_MS))
        };
        let all = [POOL, ONE, TWO];
        assert_eq!(first_hour(&all, &all, false), Some(60 * 24));
        assert_eq!(first_hour(&all, &[POOL, ONE], false), Some(60 * 24 + 6));
        assert_eq!(first_hour(&all, &[POOL, ONE], true), Some(0));
        assert_eq!(first_hour(&all, &[ONE, TWO], true), Some(85 * 24 + 12));
        assert_eq!(first_hour(&all, &[], true), None);
        assert_eq!(first_hour(&[POOL, ONE], &[POOL, ONE], false), Some(60 * 24));
        assert_eq!(first_hour(&[POOL, ONE], &[POOL, TWO], false), Some(0));
        assert_eq!(first_hour(&[POOL, ONE], &all, false), Some(0));
    }
}
