//! Per-user worker groups.
//!
//! A group stores no statistics; readers sum those of its workers. Groups therefore add no cost per
//! share, and a new worker joins the group of its prefix without a command.

pub(crate) mod verify;
pub(crate) mod view;
pub(crate) mod workers;

pub use view::group_of;

pub use workers::{CHOICES_MAX, CHOICES_PER_USER_MAX, WORKERS_PER_CHANGE_MAX};

use raftpool_proto::command::{Group, Prefix};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::User;

use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::recipients::outbox::settings;
use crate::recipients::user_records;
use crate::recipients::user_records::check::{check_count, check_id, check_label};
use crate::recipients::user_records::following::check_followed;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::user::UserRejection;
use view::group_position;

/// Maximum number of groups per user.
pub const GROUPS_MAX: usize = 64;
/// Maximum number of prefixes per group.
pub const PREFIXES_MAX: usize = 16;

pub(crate) fn create(
    draft: &mut Draft<'_>,
    user: &User,
    group: &Group,
) -> Result<(), CommandError> {
    let mut groups = draft.view().groups(user.id)?;
    if groups.contains(group) {
        return Ok(());
    }
    if group_position(&groups, group.id).is_ok() {
        return Err(UserRejection::Exists("group").into());
    }
    check_group(user, &groups, group)?;
    groups.push(group.clone());
    check_count("groups", groups.len(), GROUPS_MAX)?;
    save(draft, user.id, groups);
    Ok(())
}

pub(crate) fn change(
    draft: &mut Draft<'_>,
    user: &User,
    group: &Group,
) -> Result<(), CommandError> {
    let mut groups = draft.view().groups(user.id)?;
    let position = group_position(&groups, group.id)?;
    check_group(user, &groups, group)?;
    groups[position] = group.clone();
    save(draft, user.id, groups);
    Ok(())
}

/// Deletes a group. Its workers keep their names and fall back to prefix matching.
pub(crate) fn delete(draft: &mut Draft<'_>, user: &mut User, id: u64) -> Result<(), CommandError> {
    let mut groups = draft.view().groups(user.id)?;
    groups.remove(group_position(&groups, id)?);
    save(draft, user.id, groups);
    user_records::end_limited(user, |limit| limit.group_id == id);
    for address in user.addresses.clone() {
        workers::change_all(draft, user, &address.miner, |choice| {
            choice.group_id.take_if(|group| *group == id);
        })?;
    }
    settings::remove_matching(draft, user.id, |rule| rule.group_id == id)
}

pub(crate) fn remove_address(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
) -> Result<(), CommandError> {
    let mut groups = draft.view().groups(user.id)?;
    for group in &mut groups {
        group.prefixes.retain(|prefix| prefix.miner != miner);
    }
    save(draft, user.id, groups);
    workers::change_all(draft, user, miner, |choice| *choice = row::WorkerChoice::default())
}

pub(crate) fn remove_user(draft: &mut Draft<'_>, user: &User) -> Result<(), CommandError> {
    draft.delete(key::groups(user.id));
    for address in &user.addresses {
        draft.delete_all(key::worker_choices(user.id, &address.miner))?;
    }
    Ok(())
}

fn check_group(user: &User, groups: &[Group], group: &Group) -> Result<(), CommandError> {
    check_id("id", group.id)?;
    check_label("name", &group.name)?;
    require(!group.name.trim().is_empty(), "name", "must not be empty")?;
    check_count("prefixes per group", group.prefixes.len(), PREFIXES_MAX)?;
    let others = || groups.iter().filter(|other| other.id != group.id);
    // Fold ASCII only: case mappings of other letters depend on the Unicode version, and therefore
    // on the release.
    if others().any(|other| other.name.eq_ignore_ascii_case(&group.name)) {
        return Err(UserRejection::GroupNameTaken.into());
    }
    for prefix in &group.prefixes {
        check_label("prefix", &prefix.text)?;
        if !prefix.miner.is_empty() {
            check_followed(user, &prefix.miner)?;
        }
        let is_same = |other: &Prefix| {
            other.miner == prefix.miner && other.text.eq_ignore_ascii_case(&prefix.text)
        };
        if others().flat_map(|other| &other.prefixes).any(is_same) {
            return Err(UserRejection::PrefixTaken.into());
        }
    }
    Ok(())
}

fn save(draft: &mut Draft<'_>, user_id: u64, groups: Vec<Group>) {
    if groups.is_empty() {
        draft.delete(key::groups(user_id))
    } else {
        draft.put(key::groups(user_id), &row::Groups { groups })
    }
}
