//! Conditions that a leader has reported, stored so that the next leader neither repeats a report
//! nor omits its resolution.

use raftpool_proto::ledger::{Reference, Report, User};

use super::outbox::{change_totals, count_dropped, tell};
use super::{KINDS, change_settings, cut};
use crate::check::{ADDRESS_BYTES_MAX, WORKER_BYTES_MAX};
use crate::coin::CoinId;
use crate::command::{Fact, Finding, RaiseNotices};
use crate::draft::Draft;
use crate::payouts::check_term;
use crate::quota::DAY_MS;
use crate::stop::Stop;
use crate::users::addresses::follows_in;
use crate::users::check::{check_bytes, check_count, require};
use crate::users::store::recounted;
use crate::{Outcome, Rejection, key};

/// Maximum number of findings per command.
pub const FINDINGS_MAX: usize = 500;
/// Maximum number of reports per user. Further findings are dropped.
pub const REPORTS_PER_USER_MAX: u64 = 20_000;

/// Maximum number of reports across all users.
pub const REPORTS_MAX: u64 = 1_000_000;

const KEEP_MAX_MS: u64 = 90 * DAY_MS;
const KEY_BYTES_MAX: usize = 320;
const TEXT_BYTES_MAX: usize = 500;

pub(crate) fn raise(books: &mut Draft<'_>, command: &RaiseNotices) -> Result<Outcome, Stop> {
    check_term(books, command.term)?;
    check_count("findings per command", command.findings.len(), FINDINGS_MAX)?;
    let coin = books.coin.id.field();
    for finding in &command.findings {
        check_bytes("key", &finding.key, KEY_BYTES_MAX)?;
        let fact = finding.fact.as_ref().map(|fact| tidied(fact, coin));
        let fact = fact.transpose()?;
        let Some(user) = books.view().user(finding.user_id)? else {
            continue;
        };
        let is_news = match finding.is_end {
            true => end(books, user.id, &key::report_subject(coin, &finding.key))?,
            false => begin(books, finding, fact.clone())?,
        };
        if let Some(fact) = fact.filter(|fact| is_news && concerns(&user, fact)) {
            tell(books, &user, fact)?;
        }
    }
    Ok(Outcome::Done)
}

fn concerns(user: &User, fact: &Fact) -> bool {
    fact.miner.is_empty() || follows_in(user, CoinId::new(fact.coin), &fact.miner)
}

fn tidied(fact: &Fact, coin: u32) -> Result<Fact, Rejection> {
    require(KINDS.contains(&fact.kind()), "kind", "is not a type that can be reported")?;
    let fits = fact.miner.len() <= ADDRESS_BYTES_MAX && fact.worker().len() <= WORKER_BYTES_MAX;
    require(
        fits,
        "fact",
        "must have a miner address of at most 512 bytes and a worker name of at most 128 bytes",
    )?;
    Ok(Fact {
        name: cut(&fact.name, TEXT_BYTES_MAX),
        text: cut(&fact.text, TEXT_BYTES_MAX),
        coin,
        ..fact.clone()
    })
}

/// Stores a report and returns whether it is new.
fn begin(books: &mut Draft<'_>, finding: &Finding, fact: Option<Fact>) -> Result<bool, Stop> {
    let (user_id, now_ms) = (finding.user_id, books.time_ms);
    let coin = books.coin.id.field();
    let subject = key::report_subject(coin, &finding.key);
    let key = key::report(user_id, &subject);
    if let Some(known) = books.get(&key)? {
        if known.until_ms > now_ms {
            return Ok(false);
        }
        remove(books, user_id, &known)?;
    }
    let view = books.view();
    if view.outbox()?.reports >= REPORTS_MAX
        || view.notice_settings(user_id)?.reports >= REPORTS_PER_USER_MAX
    {
        count_dropped(books)?;
        return Ok(false);
    }
    let until_ms = now_ms.saturating_add(match finding.keep_ms {
        0 => KEEP_MAX_MS,
        keep_ms => keep_ms.min(KEEP_MAX_MS),
    });
    let report = Report { key: finding.key.clone(), fact, raised_at_ms: now_ms, until_ms, coin };
    books.put(key, &report);
    books.put(key::report_end(until_ms, user_id, &subject), &Reference { number: user_id });
    recount(books, user_id, 0, 1)?;
    Ok(true)
}

/// Ends a report and returns whether it existed.
fn end(books: &mut Draft<'_>, user_id: u64, subject: &[u8]) -> Result<bool, Stop> {
    let Some(report) = books.get(&key::report(user_id, subject))? else {
        return Ok(false);
    };
    remove(books, user_id, &report)?;
    Ok(true)
}

fn remove(books: &mut Draft<'_>, user_id: u64, report: &Report) -> Result<(), Stop> {
    let subject = key::report_subject(report.coin, &report.key);
    books.delete(key::report(user_id, &subject));
    books.delete(key::report_end(report.until_ms, user_id, &subject));
    recount(books, user_id, 1, 0)
}

fn recount(books: &mut Draft<'_>, user_id: u64, gone: u64, come: u64) -> Result<(), Stop> {
    change_totals(books, |outbox| outbox.reports = recounted(outbox.reports, gone, come))?;
    change_settings(books, user_id, |_, settings| {
        settings.reports = recounted(settings.reports, gone, come);
        Ok(())
    })
}

pub(crate) fn forget_old(books: &mut Draft<'_>, limit: usize) -> Result<(), Stop> {
    let over = books.view().page(key::report_ends_until(books.time_ms), limit, |key, user| {
        Ok((user.number, key::subject_of_report_end(key).to_vec()))
    })?;
    for (user_id, subject) in over {
        end(books, user_id, &subject)?;
    }
    Ok(())
}

pub(super) fn forget_user(books: &mut Draft<'_>, user_id: u64) -> Result<(), Stop> {
    for report in books.view().reports_of_all_coins(user_id)? {
        remove(books, user_id, &report)?;
    }
    Ok(())
}
