//! Verifies user indexes and totals by recomputing them.

use raftpool_proto::ledger::UserTotals;

use crate::payments::sales;
use crate::recipients::outbox::settings;
use crate::recipients::user_records::store::{index_keys, sealing_keys};
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let stored = scan.load(key::user_totals())?;
    let UserTotals { generation, unmined_addresses, .. } = stored;
    let mut found = UserTotals { generation, unmined_addresses, ..UserTotals::default() };
    let mut expected = Vec::new();
    let mut sealed = Vec::new();
    scan.each(key::users(), |_, user| {
        found.users += 1;
        found.worker_choices = found.worker_choices.saturating_add(user.worker_choices);
        found.generation = found.generation.max(user.generation);
        expected.extend(index_keys(&user).into_iter().map(|key| (key, user.id)));
        sealed.extend(sealing_keys(&user));
        Ok(())
    })?;
    scan.each(key::notification_settings_after(None), |_, settings| {
        sealed.extend(settings::sealing_keys(&settings));
        Ok(())
    })?;
    sealed.extend(sales::verify::sealing_keys(&LedgerView::new(scan.state))?);
    for id in sealed {
        *found.sealing_keys.entry(id).or_default() += 1;
    }
    scan.check_equal("L10", || "user totals".into(), stored, found);
    scan.check_indexes(key::user_indexes(), expected)
}
