//! Verifies bans against their counts and the expiry index.

use std::collections::BTreeSet;

use crate::storage::key;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let head = scan.load(key::bans_head())?;
    let mut ends = BTreeSet::new();
    let mut misplaced = Vec::new();
    scan.each(key::bans_after(None), |key, ban| {
        if key != key::ban(&ban.miner, &ban.worker).as_bytes() {
            misplaced.push(format!("{} of {}", ban.worker, ban.miner));
        }
        let end = key::ban_end(ban.until_ms, &ban.miner, &ban.worker);
        ends.insert(end.into_bytes());
        Ok(())
    })?;
    let mut broad_count = 0;
    scan.each(key::broad_bans(), |key, ban| {
        if key != key::broad_ban(&ban.network, &ban.miner).as_bytes() {
            misplaced.push(format!("{}{}", ban.network, ban.miner));
        }
        broad_count += 1;
        Ok(())
    })?;
    let label = || "number of broad bans".into();
    scan.check_equal("L10", label, head.broad_count, broad_count);
    scan.check_equal("L10", || "bans stored under the wrong key".into(), Vec::new(), misplaced);
    let count = u64::try_from(ends.len()).unwrap_or(u64::MAX);
    scan.check_equal("L10", || "number of bans".into(), head.count, count);
    let index = scan.keys(key::ban_ends())?;
    scan.check_equal("L10", || "ban expiry index".into(), index, ends);
    Ok(())
}
