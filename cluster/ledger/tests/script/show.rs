//! Formatting of script output.

use std::fmt::Write;

use raftpool_ledger::command::Account;
use raftpool_ledger::view::{
    BlockStatus, Change, JournalQuery, LedgerView, PayoutStatus, account_name, entry_kind_name,
    scheme_name,
};
use raftpool_ledger::{BLOCK_SCORE, Outcome};

use super::{Interpreter, Result, ScriptArgs, hash, incentives, number};

/// Formats an outcome as one or more lines.
pub(super) fn outcome(outcome: &Outcome) -> String {
    match outcome {
        Outcome::SharesCredited { credited, rejected } => {
            let mut text = format!("credited {credited}");
            for (position, rejection) in rejected {
                write!(text, "\n  share {position} refused: {rejection}").unwrap();
            }
            text
        }
        Outcome::Rejected(rejection) => format!("refused: {rejection}"),
        other => format!("{other:?}"),
    }
}

/// Formats a score in blocks, rounded to four decimal places.
fn blocks(score: u128) -> String {
    let score = (score * 10_000 + BLOCK_SCORE / 2) / BLOCK_SCORE;
    format!("{}.{:04}", score / 10_000, score % 10_000)
}

fn name(hash: &[u8]) -> String {
    String::from_utf8_lossy(hash).trim_end_matches('\0').to_owned()
}

fn raw_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

impl Interpreter {
    pub(super) fn show(&mut self, args: &ScriptArgs<'_>) -> Result<()> {
        let state = self.state.clone();
        let view = LedgerView::new(&state);
        let text = match args.name(0)? {
            "balances" => balances(&view),
            "accounts" => accounts(&view),
            "journal" => journal(&view),
            "income" => super::pool_fees::income(&view),
            "history" => super::wallet::show_history(&view),
            "wallet" => super::wallet::show_wallet(&view),
            "reserve" => reserve(&view),
            "sales" => super::sales::show(&view),
            "window" => window(&view),
            "blocks" => all_blocks(&view),
            "payouts" => payouts(&view),
            "totals" => totals(&view),
            "threshold" => {
                let miner = args.name(1)?;
                let own_atomic = view.miner_settings(miner).unwrap().own_threshold_atomic;
                format!("{miner}: own threshold {own_atomic}")
            }
            "workers" => workers(&view, args.name(1)?),
            "audits" => audits(&view),
            "bans" => bans(&view),
            "fees" => fees(&view),
            "strays" => strays(&view),
            "version" => {
                let finalized = view.finalized_version().unwrap();
                let version = finalized.version;
                let index = finalized.index;
                let author = finalized.author;
                let reason = finalized.reason;
                format!("version {version} since entry {index} by {author:?}: {reason:?}")
            }
            "nearest" => format!("{:?}", view.weights_nearest(number(args.name(1)?)?).unwrap()),
            "digest" => raw_hex(&view.digest().unwrap()),
            "beginning" => match view.last_restore().unwrap() {
                None => "never".into(),
                Some(began) => {
                    let time = began.time_ms;
                    let kept = began.kept_until_ms;
                    format!("at {time} with books up to {kept}: {}", began.reason)
                }
            },
            "tokens" => tokens(&view, args.name(1)?),
            "rules" => rules(&view),
            "terms" => terms(&view, args.name(1)?),
            "credits" => incentives::credits(&view),
            "bonuses" => incentives::bonuses(&view),
            "holds" => holds(&view),
            "day" => {
                let now_ms = view.time_ms().unwrap();
                let taken = view.payout_debits_on_day(now_ms).unwrap();
                format!("taken today {taken}")
            }
            "split" => split(&view, args.name(1)?, number(args.name(2)?)?),
            "payable" => {
                let payable = view.payable(number(args.name(1)?)?, 10).unwrap();
                payable.iter().map(|(address, balance)| format!("{address} {balance}\n")).collect()
            }
            other => return Err(format!("cannot show {other}")),
        };
        self.print(if text.is_empty() { "(nothing)" } else { text.trim_end() });
        Ok(())
    }
}

fn balances(view: &LedgerView<'_>) -> String {
    let miners = view.miners(None, 100).unwrap();
    let lines = miners.iter().map(|miner| {
        let debt = match miner.debt_atomic {
            0 => String::new(),
            debt => format!(", debt {debt}"),
        };
        format!(
            "{}: balance {}, in flight {}, paid {}, network fees {}, earned {}{debt}\n",
            miner.address,
            miner.balance_atomic,
            miner.in_flight_atomic,
            miner.paid_atomic,
            miner.network_fees_atomic,
            miner.earned_atomic,
        )
    });
    lines.collect()
}

fn accounts(view: &LedgerView<'_>) -> String {
    let accounts = view.accounts().unwrap();
    let mut text = format!(
        "income {} = balances {} + in flight {} + paid {} + pool fees {} + rounding {} + network fees {}",
        accounts.income_atomic,
        accounts.balances_atomic,
        accounts.in_flight_atomic,
        accounts.paid_atomic,
        accounts.pool_fees_atomic(),
        accounts.rounding_atomic,
        accounts.network_fees_atomic,
    );
    for (name, amount) in [
        ("deposits", accounts.deposits_atomic),
        ("reconciled", accounts.reconciled_atomic),
        ("debt", accounts.debt_atomic),
        ("losses", accounts.losses_atomic),
        ("reserve", accounts.reserve_atomic),
        ("donations", accounts.donations_atomic),
        ("expected", accounts.expected_atomic),
        ("undistributed", accounts.undistributed_atomic),
        ("incentives", accounts.incentives_atomic),
        ("pot", accounts.bonus_atomic),
        ("fee budget", accounts.fee_budget_atomic),
        ("network fees of the pool", accounts.network_fees_pool_atomic),
    ] {
        if amount > 0 {
            write!(text, ", {name} {amount}").unwrap();
        }
    }
    text
}

/// Formats the journal from the start, with each entry's lines indented below it.
fn journal(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    let amounts = |amounts: &std::collections::BTreeMap<Account, i64>| {
        let amounts = amounts.iter();
        let amounts =
            amounts.map(|(account, amount)| format!("{} {amount:+}", account_name(*account)));
        amounts.collect::<Vec<_>>().join(", ")
    };
    for entry in view.journal(JournalQuery::After(None), 100).unwrap() {
        let index = entry.index;
        let kind = entry_kind_name(entry.kind);
        writeln!(text, "{index} {kind}: {}", amounts(&entry.amounts)).unwrap();
        for line in view.journal_lines(&entry, None, 100, &mut Default::default()).unwrap() {
            write!(text, "  {}: {}", line.miner, amounts(&line.amounts)).unwrap();
            if line.shares > 0 {
                write!(text, " for {} shares of {}", line.shares, blocks(line.score)).unwrap();
            }
            if line.fee_atomic > 0 {
                write!(text, ", fee {}", line.fee_atomic).unwrap();
            }
            text.push('\n');
        }
    }
    text
}

fn reserve(view: &LedgerView<'_>) -> String {
    let reserve = view.reserve().unwrap().unwrap();
    format!(
        "{:?}: holds {}, requires {:?}, ruin {} per million, a block pays {}",
        reserve.level,
        reserve.held_atomic,
        reserve.required_atomic,
        reserve.ruin_per_million,
        reserve.expected_income_atomic,
    )
}

fn terms(view: &LedgerView<'_>, miner: &str) -> String {
    let terms = view.miner_settings(miner).unwrap();
    let own = terms.own_threshold_atomic;
    let threshold = terms.threshold_atomic;
    let own_scheme = scheme_name(terms.own_scheme);
    let scheme = scheme_name(terms.scheme);
    let by = terms.last_change;
    let hold = terms.hold.map(|hold| hold.reason());
    format!(
        "threshold {own}, in force {threshold}; scheme {own_scheme}, in force {scheme}; set by \
         {by:?}; held {hold:?}"
    )
}

fn holds(view: &LedgerView<'_>) -> String {
    let holds = view.holds(None, 100).unwrap();
    let lines = holds.iter().map(|hold| {
        let miner = &hold.miner;
        let (reason, first) = (hold.reason(), &hold.stops[0]);
        format!("{miner}: {reason}, since {} by {}\n", first.since_ms, first.author)
    });
    lines.collect()
}

fn window(view: &LedgerView<'_>) -> String {
    let mut text = format!("total {}\n", blocks(view.totals().unwrap().window_score));
    for entry in view.window(None, 100).unwrap() {
        writeln!(text, "  entry {}: {} {}", entry.number, entry.miner, blocks(entry.score))
            .unwrap();
    }
    for miner in view.miners(None, 100).unwrap() {
        writeln!(text, "  {} holds {}", miner.address, blocks(miner.window_score)).unwrap();
    }
    text
}

fn all_blocks(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    for block in view.blocks(None, 100).unwrap() {
        let status = match &block.status {
            BlockStatus::Maturing => "maturing".to_owned(),
            BlockStatus::Settled { amount_atomic, fee_atomic, topoheight, .. } => {
                format!("settled at {topoheight} for {amount_atomic}, fee {fee_atomic}")
            }
            BlockStatus::Orphaned { reason } => format!("orphaned: {reason}"),
        };
        writeln!(
            text,
            "{} {} height {} by {}.{} {}, effort {}, {status}",
            block.number,
            name(&block.hash),
            block.height,
            block.miner,
            block.worker,
            scheme_name(block.scheme),
            blocks(block.effort_score),
        )
        .unwrap();
    }
    let maturing: Vec<String> =
        view.blocks_maturing().unwrap().iter().map(|block| name(&block.hash)).collect();
    text + &format!("maturing: {maturing:?}")
}

fn payouts(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    for payout in view.payouts(None, 100).unwrap() {
        let status = match &payout.status {
            PayoutStatus::Reserved => "reserved".to_owned(),
            PayoutStatus::Signed => "signed".to_owned(),
            PayoutStatus::Confirmed { tx_hash, topoheight, .. } => {
                format!("confirmed {} at {topoheight}", name(tx_hash))
            }
            PayoutStatus::Released { reason } => format!("released: {reason}"),
            PayoutStatus::Abandoned { reason, author, executed_tx_hash, .. } => {
                match executed_tx_hash {
                    Some(tx) => format!("abandoned by {author}: {reason}, executed {}", name(tx)),
                    None => format!("abandoned by {author}: {reason}"),
                }
            }
        };
        let status = match &payout.approval {
            Some(approval) => format!("{status}, approved by {}", approval.author),
            None if payout.awaits_approval() => format!("{status}, waits for approval"),
            None => status,
        };
        let variants: Vec<String> =
            payout.variants.iter().map(|variant| name(&variant.tx_hash)).collect();
        let payees: Vec<&str> = payout.payees.iter().map(|payee| payee.address.as_str()).collect();
        let id = payout.id;
        let nonce = payout.nonce;
        writeln!(text, "{id}: nonce {nonce}, {payees:?}, variants {variants:?}, {status}").unwrap();
    }
    if let Some(reason) = view.payouts_paused().unwrap() {
        writeln!(text, "paused: {reason}").unwrap();
    }
    let open = view.open_payout().unwrap().map_or(0, |payout| payout.id);
    let next = view.next_payout_id().unwrap();
    let nonce = view.payout_nonce_floor().unwrap();
    text + &format!("open {open}, next {next}, nonce at least {nonce}")
}

fn totals(view: &LedgerView<'_>) -> String {
    let totals = view.totals().unwrap();
    format!(
        "shares {}, work {}, rejects {:?}, blocks {} (settled {}, orphaned {}), payouts {}, \
         miners {}, window {}, round {}, hashrate {}",
        totals.shares,
        totals.work,
        totals.rejects,
        totals.blocks,
        totals.blocks_settled,
        totals.blocks_orphaned,
        totals.payouts,
        totals.miners,
        blocks(totals.window_score),
        blocks(totals.round_score),
        totals.hashrate,
    )
}

fn workers(view: &LedgerView<'_>, miner: &str) -> String {
    let workers = view.workers(miner, None, 100).unwrap();
    let lines = workers.iter().map(|worker| {
        format!(
            "{}: difficulty {}, shares {}, work {}, rejects {:?}, last share {}, hashrate {}\n",
            worker.name,
            worker.difficulty,
            worker.shares,
            worker.work,
            worker.rejects,
            worker.last_share_ms,
            worker.hashrate,
        )
    });
    lines.collect()
}

fn bans(view: &LedgerView<'_>) -> String {
    let bans = view.bans(None, 100, 0).unwrap();
    assert_eq!(view.active_ban_count(0).unwrap(), bans.len() as u64);
    let lines = bans.iter().map(|ban| {
        format!(
            "{} of {}: {}, {} to {}, by {}\n",
            ban.worker, ban.miner, ban.reason, ban.since_ms, ban.until_ms, ban.author
        )
    });
    lines.collect()
}

fn fees(view: &LedgerView<'_>) -> String {
    let Some(fees) = view.network_fees().unwrap() else {
        return String::new();
    };
    let mut text = format!(
        "average {} over {} samples of {} blocks, {} to {}\n",
        fees.average_fees_atomic,
        fees.samples,
        fees.blocks,
        fees.first_topoheight,
        fees.last_topoheight,
    );
    for sample in view.network_samples().unwrap() {
        let first = sample.first_topoheight;
        let last = sample.last_topoheight;
        let blocks = sample.blocks;
        let sum = sample.fees_atomic;
        let max = sample.fees_max_atomic;
        let note = if sample.is_counted { "" } else { ", left out" };
        writeln!(text, "  {first} to {last}, {blocks} blocks: fees {sum}, at most {max}{note}")
            .unwrap();
    }
    text
}

fn strays(view: &LedgerView<'_>) -> String {
    let counts = view.stray_counts().unwrap();
    let mut text = format!("{} kept, {} open\n", counts.total, counts.unacknowledged);
    for stray in view.stray_blocks().unwrap() {
        let name = name(&stray.hash);
        let topoheight = stray.topoheight;
        let amount = stray.amount_atomic;
        let at = stray.reported_at_ms;
        let status = stray.acknowledgement.map_or("open".to_owned(), |by| {
            let author = by.author;
            let reason = by.reason;
            let at = by.acknowledged_at_ms;
            format!("{reason}, by {author} at {at}")
        });
        writeln!(text, "  {name} at {topoheight} for {amount}, reported at {at}: {status}")
            .unwrap();
    }
    text
}

fn audits(view: &LedgerView<'_>) -> String {
    let mut text = String::new();
    for audit in view.audits(None, 100).unwrap() {
        let change = audit_change(audit.change);
        writeln!(text, "{}: {} {change}: {}", audit.index, audit.author, audit.reason).unwrap();
    }
    text
}

/// Formats a change without the fields that repeat the entry, such as its reason.
fn audit_change(change: Change) -> String {
    let payout = |name, id| format!("{name} {{ payout_id: {id} }}");
    let token = |name, miner, label| format!("{name} {{ miner: {miner:?}, label: {label:?} }}");
    match change {
        Change::Settings(settings) => format!("settings, window {}", settings.pplns_window_milli),
        Change::Paused(true) => "Paused".into(),
        Change::Paused(false) => "Resumed".into(),
        Change::PayoutApproved(id) => payout("PayoutApproved", id),
        Change::PayoutRejected(id) => payout("PayoutRejected", id),
        Change::PayoutAbandoned(id) => payout("PayoutAbandoned", id),
        Change::PayoutsReconciled(it) => format!("PayoutsReconciled {{ is_complete: {it} }}"),
        Change::TokenCreated(it) => token("TokenCreated", it.miner, it.label),
        Change::TokenRevoked(it) => token("TokenRevoked", it.miner, it.label),
        Change::TokenRequired(it) => format!("{it:?}"),
        Change::BlockConfirmed(it) => format!("{it:?}"),
        Change::StrayAcknowledged(it) => format!("{it:?}"),
        Change::AddressHeld(it) => {
            format!("AddressHeld {{ miner: {:?}, is_held: {} }}", it.miner, it.is_held)
        }
        Change::BanLifted(it) => {
            format!("BanLifted {{ miner: {:?}, worker: {:?} }}", it.miner, it.worker)
        }
        Change::PreferencesChanged(it) => format!(
            "PreferencesSet {{ miner: {:?}, threshold_atomic: {}, scheme: {:?} }}",
            it.miner,
            it.threshold_after_atomic,
            it.scheme_after()
        ),
        Change::PreferencesSet(it) => format!(
            "PreferencesSet {{ miner: {:?}, threshold_atomic: {}, scheme: {:?} }}",
            it.miner,
            it.payout_threshold_atomic,
            it.scheme()
        ),
        other => format!("{other:?}"),
    }
}

fn tokens(view: &LedgerView<'_>, miner: &str) -> String {
    let gate = view.token_policy(miner).unwrap();
    let mut text = format!("required {}\n", gate.is_required);
    for token in gate.tokens {
        let (name, id) = (name(&token.hash), name(&token.id()));
        let label = token.label;
        let ending = token.ending;
        let author = token.author;
        let worker = token.worker;
        let end = token.expires_at_ms;
        let created = token.created_at_ms;
        writeln!(
            text,
            "{name} ({id}, {ending}) \"{label}\" for {worker:?} until {end:?}, made at {created} by {author}"
        )
        .unwrap();
    }
    text
}

fn rules(view: &LedgerView<'_>) -> String {
    let rules = view.token_rules(None, 100).unwrap();
    let lines = rules.iter().map(|rule| {
        let address = &rule.address;
        let is_required = rule.is_required;
        let tokens = rule.tokens;
        format!("{address}: required {is_required}, tokens {tokens}\n")
    });
    let changed = view.tokens_changed_index().unwrap();
    lines.collect::<String>() + &format!("changed at {changed}")
}

fn split(view: &LedgerView<'_>, block: &str, amount_atomic: u64) -> String {
    let hash = hash(block).try_into().unwrap();
    let shares = view.block_shares(&hash, amount_atomic).unwrap();
    shares.iter().map(|(address, part)| format!("{address} {part}\n")).collect()
}
