//! Script commands for rebates, referrals and bonuses.
//!
//! Accounts are identified by number. They register, log in and sign implicitly.

use std::fmt::Write;

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    AddressProof, BonusPeriod, BonusRules, CredentialKind, CreditMiners, FeeTier, Incentives,
    SetReferrer,
};
use raftpool_ledger::testing::{
    as_user, bind_referral_code, follow_address, log_in, open_owner_session, register_user,
};
use raftpool_ledger::view::LedgerView;

use super::{Interpreter, Result, ScriptArgs, hash, number};

impl Interpreter {
    /// Parses an incentive command:
    ///
    /// - `credit` performs one step of the daily run.
    /// - `own a account=1` makes the account the owner of `a`.
    /// - `referrer a account=1` directs the account's commissions to `a`.
    /// - `bind a account=1` records that the account referred `a`.
    pub(super) fn incentive_command(&mut self, verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
        if verb == "credit" {
            return Ok(Body::CreditMiners(CreditMiners {}));
        }
        let miner = args.name(0)?.to_owned();
        let user = args.number("account", 1)?;
        let code = format!("account{user}");
        let session = self.entry.index.to_string();
        let printed = self.output.len();
        for body in [
            register_user(user, &code, &code),
            log_in(user, CredentialKind::Session, &session),
            follow_address(&session, &miner),
            open_owner_session(&miner, &hash(&session), self.now_ms + 1),
        ] {
            self.apply(verb, body);
        }
        self.output.truncate(printed);
        Ok(match verb {
            "own" => as_user(
                &session,
                Change::OwnAddress(AddressProof { miner, owner_session_hash: hash(&session) }),
            ),
            "referrer" => {
                as_user(&session, Change::SetReferrer(SetReferrer { code, payee: miner }))
            }
            _ => bind_referral_code(&miner, &hash(&session), &code),
        })
    }
}

/// Parses the incentive fields of a `settings` line: `tiers=hashrate:days:rebate,…`, `referral=`,
/// and `bonus=week` or `month` with `mark=`, `days=` and `pot=` (the bonus pool's part of the
/// fees).
pub(super) fn rules(args: &ScriptArgs<'_>) -> Result<Option<Box<Incentives>>> {
    let tiers = args.text("tiers", "").split_terminator(',').map(tier);
    let mut rules = Incentives {
        tiers: tiers.collect::<Result<_>>()?,
        referral_bps: args.number("referral", 0)? as u32,
        ..Incentives::default()
    };
    if let Some(period) = args.fields.get("bonus") {
        rules.bonus = Some(BonusRules {
            period: match *period {
                "week" => BonusPeriod::Week.into(),
                "month" => BonusPeriod::Month.into(),
                _ => return Err("want week or month".into()),
            },
            mark_bps: args.number("mark", 0)? as u32,
            days_min: args.number("days", 0)? as u32,
            fee_part_bps: args.number("pot", 0)? as u32,
            pot_min_atomic: 0,
        });
    }
    Ok((rules != Incentives::default()).then(|| Box::new(rules)))
}

fn tier(text: &str) -> Result<FeeTier> {
    let mut parts = text.split(':');
    let mut part = || number(parts.next().ok_or("want hashrate:days:rebate")?);
    Ok(FeeTier { hashrate_min: part()?, days_min: part()? as u32, rebate_bps: part()? as u32 })
}

/// Formats the credits of the latest run.
pub(super) fn credits(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    let day = view.credit_run().unwrap().day;
    for miner in view.miners(None, 100).unwrap() {
        let newest = view.credits(&miner.address, None, 1).unwrap().pop();
        if let Some(credit) = newest.filter(|credit| credit.day == day) {
            writeln!(
                text,
                "{}: {} H/s, loyal days {}, fees {}, set aside {}, rebate {}, to referrer {}, \
                 to pot {}, commission {}",
                miner.address,
                credit.hashrate,
                credit.loyal_days,
                credit.fee_atomic,
                credit.set_aside_atomic,
                credit.rebate_atomic,
                credit.to_referrer_atomic,
                credit.to_pot_atomic,
                credit.commission_atomic,
            )
            .unwrap();
        }
    }
    text
}

pub(super) fn bonuses(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    for bonus in view.bonuses(None, 100).unwrap() {
        let (first, last) = (bonus.period.first_day, bonus.period.last_day);
        let bonus_pool = bonus.bonus_pool_atomic;
        let mark = bonus.mark_work;
        let work = bonus.shared_work;
        writeln!(
            text,
            "days {first} to {last}: pot {bonus_pool}, mark {mark}, work of all who share {work}"
        )
        .unwrap();
        for part in view.bonus_parts(last, None, 100).unwrap() {
            let miner = part.miner;
            let work = part.work;
            let amount = part.amount_atomic;
            writeln!(text, "  {miner}: work {work}, bonus {amount}").unwrap();
        }
    }
    text
}
