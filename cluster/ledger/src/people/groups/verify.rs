//! Verifies that groups and worker choices refer to existing users, followed addresses and groups.

use super::view::group_position;
use crate::recipients::user_records::following::followed;
use crate::storage::key;
use crate::storage::record::count;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let mut with_groups = 0;
    let mut all_choices = 0;
    let mut invalid_users = Vec::new();
    scan.each(key::users(), |_, user| {
        let groups = scan.load(key::groups(user.id))?.groups;
        with_groups += u64::from(!groups.is_empty());
        let mut prefixes = groups.iter().flat_map(|group| &group.prefixes);
        let mut is_valid =
            prefixes.all(|each| each.miner.is_empty() || followed(&user, &each.miner).is_some());
        let mut choices = 0;
        for address in &user.addresses {
            scan.each(key::worker_choices(user.id, &address.miner), |_, choice| {
                choices += 1;
                is_valid &=
                    choice.group_id() == 0 || group_position(&groups, choice.group_id()).is_ok();
                Ok(())
            })?;
        }
        all_choices += choices;
        if !is_valid || choices != user.worker_choices {
            invalid_users.push(user.id);
        }
        Ok(())
    })?;
    for id in invalid_users {
        scan.report("L10", format!("groups and workers of user {id} do not match the user record"));
    }
    let found =
        (count(scan.state, key::all_groups())?, count(scan.state, key::all_worker_choices())?);
    scan.check_equal(
        "L10",
        || "group and worker assignment records".into(),
        (with_groups, all_choices),
        found,
    );
    Ok(())
}
