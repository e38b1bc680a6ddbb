//! Rewinds the timestamps of accounts, sessions, tokens, bans and notifications.
//!
//! After a clock was a year ahead, nobody should stay locked out or logged in for that year:
//!
//! - The time of a past event, such as a registration, becomes the correct time (`Now::cap`).
//! - A ban or a lock starts at the correct time and keeps its length (`Now::shift`).
//! - A security delay ends no later than one that starts at the correct time ([`cap_delay`]).
//! - A session that began in the future ends.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::CredentialKind;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Reference;

use super::{Changed, Now, collect_changes, rewrite, rewrite_one};
use crate::accounting::draft::Draft;
use crate::payments::sales::destination::{SALE_INTERVAL_MS, WALLET_DELAY_MS};
use crate::people::users::lifecycle::IDLE_WITHOUT_ADDRESS_MS;
use crate::recipients::user_records::store;
use crate::recipients::wallet_sessions::SESSION_TIME_MAX_MS;
use crate::recipients::{outbox, policy};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::damaged;

const TOTP_STEP_MS: u64 = 30_000;

/// Rewinds the records shared by all coins.
pub(super) fn rewind_global(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    for user in collect_changes(draft, key::users(), |user| rewind_account(user, now))? {
        store::save(draft, &user.after)?;
    }
    rewrite_one(draft, key::invitations(), |stored| {
        stored.invitations.retain(|it| it.created_at_ms <= now.0);
    })?;
    draft.delete_all(key::counts_from(now.day() + 1))?;
    notifications(draft, now)
}

/// Rewinds the records of the draft's coin.
pub(super) fn rewind(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite(draft, key::owners(), |owner| {
        now.cap_day(&mut owner.day);
        if let Some(request) = &mut owner.payout_request {
            now.cap(&mut request.requested_at_ms);
        }
        for session in &mut owner.sessions {
            if session.expires_at_ms > now.0 + SESSION_TIME_MAX_MS {
                (session.is_closed, session.expires_at_ms) = (true, now.0);
            }
        }
    })?;
    rewrite(draft, key::tokens(), |token| now.cap(&mut token.made_at_ms))?;
    rewrite(draft, key::all_preferences(), |preferences| {
        now.cap(&mut preferences.changed_at_ms);
    })?;
    rewrite(draft, key::referrers(), |referrer| {
        cap_delay(&mut referrer.next_payee_from_ms, now);
        cap_delay(&mut referrer.provisional_until_ms, now);
    })?;
    rewrite_one(draft, key::approval_watch(), |watch| {
        watch.until_ms = watch.until_ms.min(now.0 + DAY_MS);
    })?;
    let shift = |ban: &mut row::Ban| now.shift(&mut ban.since_ms, &mut ban.until_ms);
    rewrite(draft, key::broad_bans(), shift)?;
    // These bans are indexed by their end, so the index entries move with them.
    for Changed { key, before, after } in collect_changes(draft, key::bans_after(None), shift)? {
        draft.delete(key::ban_end(before.until_ms, &after.miner, &after.worker));
        draft.put_mark(key::ban_end(after.until_ms, &after.miner, &after.worker));
        draft.put(key, &after);
    }
    Ok(())
}

/// Rewinds an account. Future-dated sessions are removed, because they would otherwise stay valid
/// until that date.
fn rewind_account(user: &mut row::User, now: Now) {
    use CredentialKind::{PanelSession, Session};
    user.credentials
        .retain(|each| each.made_at_ms <= now.0 || !matches!(each.kind(), Session | PanelSession));
    for credential in &mut user.credentials {
        now.cap(&mut credential.made_at_ms);
        now.cap(&mut credential.used_at_ms);
        if credential.proved_at_ms > now.0 {
            credential.proved_at_ms = 0;
        }
    }
    for passkey in &mut user.passkeys {
        now.cap(&mut passkey.made_at_ms);
        now.cap(&mut passkey.challenged_at_ms);
    }
    now.cap(&mut user.totp_set_at_ms);
    now.cap(&mut user.recovery_codes_set_at_ms);
    if let Some(former) = &mut user.former_factors {
        now.cap(&mut former.totp_set_at_ms);
        now.cap(&mut former.recovery_codes_set_at_ms);
    }
    for address in &mut user.addresses {
        now.cap(&mut address.since_ms);
        if let Some(destination) = &mut address.destination {
            rewind_destination(destination, now);
        }
    }
    let pending = user.addresses.iter_mut().flat_map(|it| &mut it.pending);
    let ends = pending.map(|it| &mut it.until_ms);
    let ends = ends.chain(user.former_addresses.iter_mut().map(|it| &mut it.until_ms));
    let ends = ends.chain(user.former_factors.iter_mut().map(|it| &mut it.until_ms));
    let ends = ends.chain(user.terms_changes.iter_mut().map(|it| &mut it.until_ms));
    for end_ms in ends.chain([&mut user.approves_from_ms, &mut user.factor_counts_from_ms]) {
        cap_delay(end_ms, now);
    }
    let locks = user.password_locks.iter_mut().map(|it| &mut it.lock);
    let former = user.former_factors.iter_mut();
    let locks = locks.chain(former.flat_map(|it| [&mut it.code_lock, &mut it.reset_code_lock]));
    let others = [&mut user.password_lock, &mut user.code_lock, &mut user.panel_code_lock];
    for lock in locks.chain(others).flatten() {
        now.shift(&mut lock.since_ms, &mut lock.until_ms);
    }
    now.cap(&mut user.registered_at_ms);
    now.cap(&mut user.active_at_ms);
    if user.found_idle_at_ms > now.0 {
        user.found_idle_at_ms = 0;
    }
    user.review_at_ms = user.review_at_ms.min(now.0 + IDLE_WITHOUT_ADDRESS_MS);
    // Used 2FA codes must stay used, and a login accepts a code that is one step ahead.
    user.totp_step = user.totp_step.min(now.0 / TOTP_STEP_MS + 1);
}

fn rewind_destination(destination: &mut row::Destination, now: Now) {
    now.cap(&mut destination.set_at_ms);
    destination.next_sale_ms = destination.next_sale_ms.min(now.0 + SALE_INTERVAL_MS);
    destination.wallet_payouts_from_ms =
        destination.wallet_payouts_from_ms.min(now.0 + WALLET_DELAY_MS);
    if let Some(pending) = &mut destination.pending {
        cap_delay(&mut pending.until_ms, now);
    }
}

/// Limits the rest of a security delay to its full length.
fn cap_delay(end_ms: &mut u64, now: Now) {
    *end_ms = (*end_ms).min(now.0 + policy::DELAY_MS);
}

fn notifications(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite(draft, key::notification_settings_after(None), |settings| {
        let contacts = settings.contacts.iter_mut();
        for contact in contacts.chain(&mut settings.former_contacts) {
            let pending = contact.pending.iter_mut().map(|it| &mut it.until_ms);
            for end_ms in pending.chain([&mut contact.kept_until_ms]) {
                cap_delay(end_ms, now);
            }
            now.cap(&mut contact.added_at_ms);
            now.cap(&mut contact.confirmed_at_ms);
        }
    })?;
    rewrite(draft, key::events(), |event| now.cap(&mut event.time_ms))?;
    let changes = collect_changes(draft, key::notifications(), |notification| {
        if notification.raised_at_ms.max(notification.changed_at_ms) > now.0 {
            now.cap(&mut notification.raised_at_ms);
            now.cap(&mut notification.changed_at_ms);
            now.cap(&mut notification.due_at_ms);
        }
        for event in &mut notification.facts {
            now.cap(&mut event.time_ms);
        }
    })?;
    for Changed { after, .. } in changes {
        outbox::replace(draft, after.id, Some(&after))?;
    }
    let shift = |it: &mut row::Report| now.shift(&mut it.raised_at_ms, &mut it.until_ms);
    for Changed { key, before, after } in collect_changes(draft, key::all_reports(), shift)? {
        let number = key::number_after_kind(key.as_bytes()).ok_or_else(|| damaged("report"))?;
        let subject = key::report_subject(after.coin, &after.key);
        draft.delete(key::report_end(before.until_ms, number, &subject));
        let end = key::report_end(after.until_ms, number, &subject);
        draft.put(end, &Reference { number });
        draft.put(key, &after);
    }
    Ok(())
}
