//! Verifies notification indexes and totals, and that no record has outlived its user.

use std::collections::BTreeMap;

use raftpool_proto::ledger::Outbox;

use crate::recipients::outbox::settings::mailbox_keys;
use crate::recipients::outbox::{index_keys, is_waiting};
use crate::storage::key;
use crate::storage::record::{count, load};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let stored = scan.load(key::outbox())?;
    let mut found = Outbox {
        notices: 0,
        waiting: 0,
        reports: 0,
        events: count(scan.state, key::events())?,
        ..stored
    };
    let mut expected = Vec::new();
    // The stored and the actual report count of every user with notification data.
    let mut users: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    let user_of = |key: &[u8]| key::number_after_kind(key).unwrap_or_default();
    scan.each(key::notification_settings_after(None), |key, settings| {
        let id = user_of(key);
        users.insert(id, (settings.reports, 0));
        expected.extend(mailbox_keys(id, &settings).into_iter().map(|key| (key, id)));
        Ok(())
    })?;
    scan.each(key::notifications(), |_, notification| {
        found.notices += 1;
        found.waiting += u64::from(is_waiting(&notification));
        found.last_id = found.last_id.max(notification.id);
        if notification.deleted_name.is_empty() {
            users.entry(notification.user_id).or_default();
        }
        expected.extend(index_keys(&notification).into_iter().map(|key| (key, notification.id)));
        Ok(())
    })?;
    scan.each(key::all_reports(), |key, report| {
        let id = user_of(key);
        found.reports += 1;
        users.entry(id).or_default().1 += 1;
        let subject = key::report_subject(report.coin, &report.key);
        expected.push((key::report_end(report.until_ms, id, &subject), id));
        Ok(())
    })?;
    for (id, (counted, reports)) in users {
        scan.check_equal("L10", || format!("reports of user {id}"), counted, reports);
        if load(scan.state, &key::user(id))?.is_none() {
            scan.report("L10", format!("user {id} was deleted but still has notifications"));
        }
    }
    scan.check_equal("L10", || "notification totals".into(), stored, found);
    scan.check_indexes(key::notification_indexes(), expected)
}
