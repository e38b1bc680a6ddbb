//! A user's choices for individual workers: group, display name and visibility.

use raftpool_proto::command::change_workers::Place;
use raftpool_proto::command::{ChangeWorkers, ClearWorkers, WorkerId};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::{User, WorkerChoice};

use super::view::group_position;
use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::recipients::user_records::check::{check_count, check_label, check_total};
use crate::recipients::user_records::following::{check_followed, coin_of, followed};
use crate::recipients::user_records::store::adjust_count;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::outcome::Rejection;

/// Maximum number of workers per change.
pub const WORKERS_PER_CHANGE_MAX: usize = 1_000;
/// Maximum number of workers that a user has individually assigned, named or cleared. Prefix
/// matches do not count.
pub const CHOICES_PER_USER_MAX: u64 = 20_000;
/// Maximum number of such workers across all users.
pub const CHOICES_MAX: u64 = 5_000_000;

pub(crate) fn change(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &ChangeWorkers,
) -> Result<(), CommandError> {
    require(!command.workers.is_empty(), "workers", "must not be empty")?;
    check_count("workers per change", command.workers.len(), WORKERS_PER_CHANGE_MAX)?;
    check_label("name", command.name())?;
    if let Some(Place::GroupId(id @ 1..)) = command.place {
        group_position(&draft.view().groups(user.id)?, id)?;
    }
    let choices_before = user.worker_choices;
    for WorkerId { miner, worker } in &command.workers {
        let (name, row::Worker { last_share_ms, .. }) = find(draft, user, miner, worker)?;
        let key = key::worker_choice(user.id, miner, &name);
        let before = draft.get_or_default(&key)?;
        let mut choice = before.clone();
        match command.place {
            Some(Place::GroupId(id)) => choice.group_id = Some(id),
            Some(Place::ByPrefix(_)) => choice.group_id = None,
            None => {}
        }
        if let Some(name) = &command.name {
            choice.name.clone_from(name);
        }
        let is_old =
            || followed(user, miner).is_some_and(|all| last_share_ms < all.cleared_before_ms);
        match command.is_cleared {
            Some(true) => choice.cleared_before_ms = Some(last_share_ms.saturating_add(1)),
            Some(false) => choice.cleared_before_ms = is_old().then_some(0),
            None => {}
        }
        save(draft, user, key, &before, &choice);
    }
    let label = "individually assigned or named workers per account";
    check_total(label, user.worker_choices, CHOICES_PER_USER_MAX)?;
    let all = adjust_count(
        draft.view().user_totals()?.worker_choices,
        choices_before,
        user.worker_choices,
    );
    Ok(check_total("individually assigned or named workers in this pool", all, CHOICES_MAX)?)
}

/// Clears idle workers by storing one timestamp per address, regardless of the number of workers.
pub(crate) fn clear(
    draft: &mut Draft<'_>,
    user: &mut User,
    command: &ClearWorkers,
) -> Result<(), CommandError> {
    if !command.miner.is_empty() {
        check_followed(user, &command.miner)?;
    }
    let before_ms = command.silent_since_ms.min(draft.time_ms);
    for index in 0..user.addresses.len() {
        let address = &mut user.addresses[index];
        let is_same_coin = address.coin == draft.coin.id.field();
        if (command.miner.is_empty() && is_same_coin) || command.miner == address.miner {
            address.cleared_before_ms = before_ms;
            let miner = address.miner.clone();
            change_all(draft, user, &miner, |choice| {
                choice.cleared_before_ms.take_if(|own_ms| before_ms == 0 || *own_ms <= before_ms);
            })?;
        }
    }
    Ok(())
}

/// Returns the whole name and the record of a worker of an address that the user follows.
pub(crate) fn find(
    draft: &Draft<'_>,
    user: &User,
    miner: &str,
    worker: &str,
) -> Result<(String, row::Worker), CommandError> {
    check_followed(user, miner)?;
    let coin = coin_of(draft, user, miner);
    let found = draft.view().in_coin(coin, |view| view.find_worker(miner, worker))?;
    found.ok_or_else(|| {
        let miner = miner.to_owned();
        let worker = worker.to_owned();
        Rejection::UnknownWorker { miner, worker }.into()
    })
}

/// Applies `change` to every choice for the workers of an address.
pub(super) fn change_all(
    draft: &mut Draft<'_>,
    user: &mut User,
    miner: &str,
    change: impl Fn(&mut WorkerChoice),
) -> Result<(), CommandError> {
    let read = |key: &[u8], choice: WorkerChoice| Ok((Key::from_bytes(key.to_vec()), choice));
    let range = key::worker_choices(user.id, miner);
    for (key, before) in draft.view().page(range, usize::MAX, read)? {
        let mut choice = before.clone();
        change(&mut choice);
        save(draft, user, key, &before, &choice);
    }
    Ok(())
}

fn save(
    draft: &mut Draft<'_>,
    user: &mut User,
    key: Key<WorkerChoice>,
    before: &WorkerChoice,
    after: &WorkerChoice,
) {
    if before == after {
        return;
    }
    let records = |choice: &WorkerChoice| u64::from(*choice != WorkerChoice::default());
    user.worker_choices = adjust_count(user.worker_choices, records(before), records(after));
    match records(after) {
        0 => draft.delete(key),
        _ => draft.put(key, after),
    }
}
