//! Interpreter for the ledger's test scripts.
//!
//! Arguments of the form `key=value` are fields, and all others are positional names. A hash is
//! written as a name of up to 32 characters. Shares have a network difficulty of 100 unless `net=`
//! overrides it, so a share of 50 is half a block.

mod incentives;
mod pool_fees;
mod rules;
mod sales;
mod show;
mod wallet;

use std::collections::BTreeMap;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, AcknowledgeBlock, AdoptBlock, BatchId, ChangeByOwner, ChangeSettings,
    CloseOwnerSession, ConfirmPayout, CreateToken, CreditShares, FinalizeVersion, LiftBan,
    MoveFunds, OpenOwnerSession, OrphanBlock, PausePayouts, Payee, PublishNetworkSample,
    RecordBlock, RecordRestore, RejectCount, RejectReason, ReleasePayout, ReopenBlock,
    ReplanPayout, ReportBlock, RequireToken, ReservePayout, ReverseMove, RevokeToken, Scheme,
    SettleBlock, Share, SignPayout, WorkerReport,
};
use raftpool_ledger::incentives::start_ms;
use raftpool_ledger::state::{MemoryState, Overlay};
use raftpool_ledger::testing::{ban_worker, sample_settings, set_paused};
use raftpool_ledger::view::{LedgerView, account_name};
use raftpool_ledger::{EntryContext, Outcome, apply, compose, verify};

type Result<T> = std::result::Result<T, String>;

/// A ledger, with the script's current log position and time.
pub struct Interpreter {
    state: MemoryState,
    entry: EntryContext,
    now_ms: u64,
    sequence: u64,
    output: String,
    /// Whether the entire state is verified after each command.
    is_verifying: bool,
}

impl Default for Interpreter {
    fn default() -> Self {
        Self {
            state: MemoryState::default(),
            entry: EntryContext { index: 0, term: 1 },
            now_ms: 1_000_000,
            sequence: 0,
            output: String::new(),
            is_verifying: true,
        }
    }
}

/// The arguments of a script line.
struct ScriptArgs<'a> {
    names: Vec<&'a str>,
    fields: BTreeMap<&'a str, &'a str>,
}

impl<'a> ScriptArgs<'a> {
    fn new(args: impl Iterator<Item = &'a str>) -> Self {
        let mut names = Vec::new();
        let mut fields = BTreeMap::new();
        for token in args {
            match token.split_once('=') {
                Some((key, value)) => {
                    fields.insert(key, value);
                }
                None => names.push(token),
            }
        }
        Self { names, fields }
    }

    fn name(&self, position: usize) -> Result<&'a str> {
        self.names.get(position).copied().ok_or_else(|| format!("word {position} is missing"))
    }

    fn number(&self, key: &str, default: u64) -> Result<u64> {
        self.fields.get(key).map_or(Ok(default), |text| number(text))
    }

    fn text(&self, key: &str, default: &'a str) -> &'a str {
        self.fields.get(key).copied().unwrap_or(default)
    }

    fn scheme(&self) -> Result<i32> {
        scheme(self.text("scheme", "unspecified"))
    }
}

fn number(text: &str) -> Result<u64> {
    text.parse().map_err(|_| format!("{text} is not a number"))
}

fn scheme(name: &str) -> Result<i32> {
    match name {
        "unspecified" => Ok(Scheme::Unspecified.into()),
        "pplns" => Ok(Scheme::Pplns.into()),
        "solo" => Ok(Scheme::Solo.into()),
        "pps" => Ok(Scheme::Pps.into()),
        "fpps" => Ok(Scheme::Fpps.into()),
        _ => Err(format!("{name} is no scheme")),
    }
}

fn account(name: &str) -> Result<i32> {
    let known = (0..100).filter_map(|number| Account::try_from(number).ok());
    let mut named = known.filter(|account| account_name(*account) == name);
    let found = named.next().ok_or_else(|| format!("{name} is no account"));
    Ok(found?.into())
}

fn hash(name: &str) -> Vec<u8> {
    let mut hash = [0; 32];
    hash[..name.len()].copy_from_slice(name.as_bytes());
    hash.to_vec()
}

impl Interpreter {
    pub fn without_verification() -> Self {
        Self { is_verifying: false, ..Self::default() }
    }

    /// Runs one script line.
    pub fn run(&mut self, line: &str) -> Result<()> {
        let mut args = line.split_whitespace();
        let verb = args.next().ok_or("an empty line")?;
        let args = ScriptArgs::new(args);
        match verb {
            "time" => self.now_ms += number(args.name(0)?.trim_start_matches('+'))?,
            "day" => self.now_ms = start_ms(number(args.name(0)?)?),
            "term" => self.entry.term = number(args.name(0)?)?,
            "show" => self.show(&args)?,
            _ => {
                let body = self.command(verb, &args)?;
                self.apply(verb, body);
            }
        }
        Ok(())
    }

    pub fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }

    /// Returns the output since the last call.
    pub fn take_output(&mut self) -> String {
        std::mem::take(&mut self.output)
    }

    fn print(&mut self, line: impl AsRef<str>) {
        self.output.push_str(line.as_ref());
        self.output.push('\n');
    }

    fn apply(&mut self, verb: &str, body: Body) {
        self.entry.index += 1;
        let mut overlay = Overlay::new(&self.state);
        let command = compose("operator", self.now_ms, body);
        match apply(&mut overlay, self.entry, &command) {
            Ok(outcome) => {
                let changes = overlay.into_changes();
                // The head record changes on every entry.
                let is_changed = changes.len() > 1;
                self.state.commit(changes);
                self.print(match outcome {
                    Outcome::Done if is_changed => format!("{verb}: done"),
                    Outcome::Done => format!("{verb}: nothing changed"),
                    other => show::outcome(&other),
                });
            }
            Err(error) => self.print(format!("stopped: {error}")),
        }
        if self.is_verifying {
            assert_eq!(verify(&self.state).unwrap(), []);
        }
    }

    fn command(&mut self, verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
        Ok(match verb {
            "settings" => settings(args)?,
            "share" => {
                let share = share(args.name(0)?, args.name(1)?, args)?;
                self.batch(args, vec![share], Vec::new())?
            }
            "batch" => {
                let mut shares = Vec::new();
                for pair in &args.names {
                    let (miner, difficulty) =
                        pair.split_once(':').ok_or("want miner:difficulty")?;
                    shares.push(share(miner, difficulty, args)?);
                }
                self.batch(args, shares, Vec::new())?
            }
            "report" => self.batch(args, Vec::new(), vec![report(args)?])?,
            "block" => Body::RecordBlock(RecordBlock {
                hash: hash(args.name(0)?),
                height: args.number("height", 1)?,
                share: Some(share(args.text("finder", "a"), args.text("diff", "1"), args)?),
                heights_late: args.number("late", 0)? as u32,
                node_id: 1,
            }),
            "settle" => Body::SettleBlock(SettleBlock {
                hash: hash(args.name(0)?),
                amount_atomic: args.number("amount", 0)?,
                topoheight: args.number("topoheight", 1)?,
                reason: args.text("reason", "").into(),
            }),
            "move" => Body::MoveFunds(MoveFunds {
                from: account(args.name(0)?)?,
                to: account(args.name(1)?)?,
                miner: args.text("miner", "").into(),
                amount_atomic: args.number("amount", 0)?,
                reason: args.text("reason", "test").into(),
                allows_debt: args.number("debt", 0)? > 0,
                number: 0,
            }),
            "orphan" => Body::OrphanBlock(OrphanBlock {
                hash: hash(args.name(0)?),
                reason: args.text("reason", "side-branch").into(),
                keeps_weights: args.number("kept", 0)? > 0,
                is_manual: args.number("manual", 0)? > 0,
            }),
            "ban" => ban_worker(
                args.name(0)?,
                args.text("worker", "w"),
                args.text("reason", "bad-shares"),
                self.now_ms + args.number("for", 60_000)?,
            ),
            "lift" => Body::LiftBan(LiftBan {
                miner: args.name(0)?.into(),
                worker: args.text("worker", "w").into(),
                reason: args.text("reason", "mended").into(),
            }),
            "import" => wallet::import(args)?,
            "history" => wallet::record_history(args)?,
            "differ" | "repair" => wallet::difference(verb, args)?,
            "wallet" => wallet::move_wallet(args)?,
            "pay-fees" | "withdraw" => pool_fees::command(verb, args)?,
            "reverse" | "adopt" | "reopen" => correction(verb, args)?,
            "credit" | "own" | "referrer" | "bind" => self.incentive_command(verb, args)?,
            "gateway" | "price" | "destination" | "sell" | "attempt" | "note" | "resolve" => {
                self.sale_command(verb, args)?
            }
            "consent" | "settle-refund" => self.sale_command(verb, args)?,
            _ => self.payout_command(verb, args)?,
        })
    }

    fn payout_command(&self, verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
        let payout_id = args.number("id", 1)?;
        let term = args.number("term", self.entry.term)?;
        Ok(match verb {
            "reserve" => Body::ReservePayout(ReservePayout {
                payout_id,
                nonce: args.number("nonce", 0)?,
                payees: args.names.iter().map(|name| payee(name)).collect::<Result<_>>()?,
                term,
                pool_fee_budget_atomic: args.number("budget", 0)?,
                ..ReservePayout::default()
            }),
            "sign" => Body::SignPayout(SignPayout {
                payout_id,
                tx_hash: hash(args.name(0)?),
                tx: args.text("bytes", args.name(0)?).into(),
                fee_atomic: args.number("fee", 0)?,
                reference_topoheight: 1,
                term,
                coin_data: Vec::new(),
            }),
            "confirm" => Body::ConfirmPayout(ConfirmPayout {
                payout_id,
                tx_hash: hash(args.name(0)?),
                block_hash: hash("executor"),
                topoheight: args.number("topoheight", 1)?,
            }),
            "release" => Body::ReleasePayout(ReleasePayout {
                is_manual: false,
                payout_id,
                reason: args.text("reason", "cannot-be-built").into(),
                term,
            }),
            "replan" => Body::ReplanPayout(ReplanPayout { payout_id, term }),
            "pause" => Body::PausePayouts(PausePayouts {
                paused: true,
                reason: args.name(0)?.into(),
                executed_tx_hash: match args.text("executed", "") {
                    "" => Vec::new(),
                    name => hash(name),
                },
                unexplained_nonce: args.number("unexplained", 0)?,
                until_reconciled: args.number("until-reconciled", 0)? > 0,
                ..PausePayouts::default()
            }),
            "resume" => set_paused(false, args.name(0)?),
            _ => return rules::command(verb, args).unwrap_or_else(|| token_command(verb, args)),
        })
    }

    /// Builds a batch from node 1 with the next sequence number, unless the line overrides them.
    fn batch(
        &mut self,
        args: &ScriptArgs<'_>,
        shares: Vec<Share>,
        workers: Vec<WorkerReport>,
    ) -> Result<Body> {
        if !args.fields.contains_key("seq") {
            self.sequence += 1;
        }
        let batch = BatchId {
            node_id: args.number("node", 1)?,
            epoch: args.number("epoch", 1)?,
            sequence: args.number("seq", self.sequence)?,
        };
        Ok(Body::CreditShares(CreditShares { batch: Some(batch), shares, workers }))
    }
}

/// Parses `reopen HASH`, `reverse INDEX` and `adopt HASH`. For `adopt`, `weights=` is a block
/// number.
fn correction(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let reason = args.text("reason", "mistake").into();
    Ok(match verb {
        "reopen" => Body::ReopenBlock(ReopenBlock {
            hash: hash(args.name(0)?),
            reason: args.text("reason", "ordered-after-all").into(),
        }),
        "reverse" => Body::ReverseMove(ReverseMove { index: number(args.name(0)?)?, reason }),
        _ => Body::AdoptBlock(AdoptBlock {
            hash: hash(args.name(0)?),
            scheme: scheme(args.text("scheme", "pplns"))?,
            weights_block_number: args.number("weights", 0)?,
            miner: args.text("miner", "").into(),
            mined_at_ms: args.number("mined", 1)?,
            network_difficulty: vec![100],
            reason,
        }),
    })
}

/// Parses token commands. A token's name serves as its hash, and the first eight bytes as its ID.
fn token_command(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let miner = args.text("miner", "a").into();
    let reason = args.text("reason", "none").into();
    Ok(match verb {
        "token" => Body::CreateToken(CreateToken {
            miner,
            token_hash: hash(args.name(0)?),
            ending: args.text("ending", "wxyz").into(),
            label: args.text("label", "").into(),
            worker: args.text("worker", "").into(),
            expires_at_ms: args.number("expires", 0)?,
            reason,
        }),
        "revoke" => Body::RevokeToken(RevokeToken {
            miner,
            token_id: hash(args.name(0)?)[..args.number("bytes", 8)? as usize].to_vec(),
            reason,
        }),
        "require" => {
            Body::RequireToken(RequireToken { miner, is_required: args.name(0)? == "yes", reason })
        }
        _ => return chain_command(verb, args),
    })
}

/// Parses commands for network samples, stray blocks and version finalization.
fn chain_command(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let reason = args.text("reason", "").into();
    Ok(match verb {
        "sample" => {
            let first = args.number("first", 0)?;
            let blocks = args.number("blocks", 120)?;
            let fees_atomic = args.number("fees", 0)?;
            Body::PublishNetworkSample(PublishNetworkSample {
                first_topoheight: first,
                last_topoheight: args.number("last", first.wrapping_add(blocks).wrapping_sub(1))?,
                blocks,
                fees_atomic,
                rewards_atomic: args.number("rewards", 1_000)?,
                fees_max_atomic: args.number("max", fees_atomic)?,
                unreadable_blocks: args.number("unreadable", 0)?,
            })
        }
        "stray" => Body::ReportBlock(ReportBlock {
            hash: hash(args.name(0)?),
            height: args.number("height", 1)?,
            topoheight: args.number("topoheight", 1)?,
            amount_atomic: args.number("amount", 500)?,
        }),
        "acknowledge" => {
            Body::AcknowledgeBlock(AcknowledgeBlock { hash: hash(args.name(0)?), reason })
        }
        "finalize" => Body::FinalizeVersion(FinalizeVersion {
            version: args.name(0)?.parse().map_err(|_| "want a version")?,
            reason: args.text("reason", "all-upgraded").into(),
            term: args.number("term", 1)?,
        }),
        _ => return owner_command(verb, args),
    })
}

/// Parses owner session commands, and `begin`, which ends all sessions.
fn owner_command(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let miner = args.text("miner", "a").into();
    Ok(match verb {
        "begin" => Body::RecordRestore(RecordRestore {
            version: args.name(0)?.parse().map_err(|_| "want a version")?,
            reason: args.text("reason", "restored").into(),
            ..RecordRestore::default()
        }),
        "session" => Body::OpenOwnerSession(OpenOwnerSession {
            miner,
            session_hash: hash(args.name(0)?),
            challenge: hash(args.text("challenge", args.name(0)?))[..16].to_vec(),
            expires_at_ms: args.number("expires", 2_000_000)?,
        }),
        "close" => {
            Body::CloseOwnerSession(CloseOwnerSession { miner, session_hash: hash(args.name(0)?) })
        }
        "hide" => Body::ChangeByOwner(ChangeByOwner {
            miner,
            session_hash: hash(args.name(0)?),
            is_hidden: Some(true),
            ..ChangeByOwner::default()
        }),
        _ => return Err("no such command".into()),
    })
}

fn settings(args: &ScriptArgs<'_>) -> Result<Body> {
    let mut settings = sample_settings();
    settings.network = args.text("network", "devnet").into();
    settings.pool_address = args.text("pool", "pool").into();
    settings.pplns_fee_bps = args.number("fee", 100)? as u32;
    settings.solo_fee_bps = args.number("solo_fee", 50)? as u32;
    settings.pplns_window_milli = args.number("window", 2_000)? as u32;
    settings.payout_payees_max = args.number("payees", 255)? as u32;
    settings.payout_threshold_atomic = args.number("threshold", 1_000)?;
    settings.default_scheme = scheme(args.text("default", "pplns"))?;
    settings.pplns_offered = args.text("pplns", "yes") == "yes";
    settings.solo_offered = args.text("solo", "yes") == "yes";
    settings.pps_offered = args.text("pps", "no") == "yes";
    settings.fpps_offered = args.text("fpps", "no") == "yes";
    settings.pps_fee_bps = args.number("pps_fee", 200)? as u32;
    settings.fpps_fee_bps = args.number("fpps_fee", 300)? as u32;
    settings.reserve_floor_atomic = args.number("floor", 0)?;
    settings.donation_bps = args.number("donation", 0)? as u32;
    settings.incentives = incentives::rules(args)?;
    settings.fee_recipients_bps = pool_fees::recipients(args)?;
    rules::set(&mut settings, args)?;
    let reason = args.text("reason", "").into();
    Ok(Body::ChangeSettings(ChangeSettings { replaces: None, settings: Some(settings), reason }))
}

fn share(miner: &str, difficulty: &str, args: &ScriptArgs<'_>) -> Result<Share> {
    let network_difficulty: u128 =
        args.text("net", "100").parse().map_err(|_| "net is not a number")?;
    Ok(Share {
        miner: if miner == "-" { String::new() } else { miner.into() },
        worker: args.text("worker", "w").into(),
        scheme: args.scheme()?,
        difficulty: number(difficulty)?,
        network_difficulty: network_difficulty.to_be_bytes().to_vec(),
        height: 1,
        received_at_ms: 0,
        expected_reward_atomic: args.number("reward", 0)?,
        listener_scheme: Scheme::Unspecified.into(),
        rates: None,
        name_source: 0,
        referral_code: String::new(),
    })
}

fn report(args: &ScriptArgs<'_>) -> Result<WorkerReport> {
    let count = |reason: RejectReason, key| -> Result<RejectCount> {
        Ok(RejectCount { reason: reason.into(), count: args.number(key, 0)? })
    };
    Ok(WorkerReport {
        miner: args.name(0)?.into(),
        worker: args.text("worker", "w").into(),
        difficulty: args.number("difficulty", 0)?,
        rejects: vec![
            count(RejectReason::Stale, "stale")?,
            count(RejectReason::Duplicate, "duplicate")?,
        ],
    })
}

/// Parses `address:debit:transfer`.
fn payee(text: &str) -> Result<Payee> {
    let mut parts = text.split(':');
    let mut part = || parts.next().ok_or("want address:debit:transfer");
    Ok(Payee {
        address: part()?.into(),
        debit_atomic: number(part()?)?,
        transfer_atomic: number(part()?)?,
    })
}
