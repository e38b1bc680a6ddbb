//! `raftpool payout reconcile`

use anyhow::ensure;
use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::reconcile::{ReconcileRequest, Reconciliation, Spend, StatedTransfer};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::sanitize;
use raftpool_server::terminal::progress::Progress;

use crate::amount::AmountInput;
use crate::arguments::ConfigArgs;
use crate::contract::{Exit, Report};
use crate::operation_id::{self, OperationId};

#[derive(Debug, Args)]
pub(crate) struct ReconcileArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Record the findings in the ledger; without this option, nothing is changed
    #[arg(long, requires = "reason")]
    apply: bool,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// The payee of a transfer that is unknown or wrongly guessed; repeat for each transfer
    #[arg(long, value_name = "HASH:ADDRESS:AMOUNT", requires = "apply", value_parser = transfer)]
    paid: Vec<TransferArg>,
    /// Charge a transaction to the pool instead of any miner
    #[arg(long, value_name = "HASH", requires = "apply")]
    write_off: Vec<String>,
    /// Charge this much of the wallet's shortfall to the pool, such as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", requires = "apply", value_parser = AmountInput::parse)]
    shortfall: Option<AmountInput>,
    /// Record this much of the wallet's surplus as a deposit, such as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", requires = "apply", value_parser = AmountInput::parse)]
    surplus: Option<AmountInput>,
    /// Reverse lost blocks and payouts that only one daemon, or not every daemon, reports
    #[arg(long, requires = "apply")]
    trust_daemon: bool,
    #[command(flatten)]
    id: OperationId,
}

/// A value of `--paid`.
#[derive(Debug, Clone)]
struct TransferArg {
    tx_hash: String,
    address: String,
    amount: AmountInput,
}

impl TransferArg {
    fn to_request(&self, coin: &PoolCoin) -> anyhow::Result<StatedTransfer> {
        Ok(StatedTransfer {
            tx_hash: self.tx_hash.clone(),
            address: self.address.clone(),
            amount_atomic: self.amount.atomic(coin.currency)?.into(),
        })
    }
}

fn transfer(text: &str) -> Result<TransferArg, String> {
    let expected = "expected HASH:ADDRESS:AMOUNT";
    let (tx_hash, rest) = text.split_once(':').ok_or(expected)?;
    let (address, amount) = rest.rsplit_once(':').ok_or(expected)?;
    Ok(TransferArg {
        tx_hash: tx_hash.to_owned(),
        address: address.trim().to_owned(),
        amount: AmountInput::parse(amount).map_err(|error| error.to_string())?,
    })
}

pub(super) async fn execute(args: &ReconcileArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::financial_if(args.apply)).await?;
    let coin = client.coin();
    let request = args.request(coin)?;
    let progress = Progress::waiting("comparing the ledger with the wallet");
    let findings = client.get_long_running(paths::RECONCILIATION).await?.value;
    drop(progress);
    print!("{}", coin.heading());
    print_findings(&findings, coin);
    if !findings.problems.is_empty() {
        let text =
            "nothing was changed; run the command again when reconciliation is no longer blocked";
        return Ok(Report::preview(text, findings).with_exit(Exit::Critical));
    }
    let paid = request.paid.iter().map(|transfer| &transfer.tx_hash);
    let stated = Vec::from_iter(args.write_off.iter().chain(paid));
    if let Some(advice) = move_advice(&findings, &stated, coin) {
        ensure!(!args.apply, "{advice}");
        return Ok(Report::preview(advice, findings));
    }
    if !args.apply {
        if findings.spends.iter().any(|it| it.unexplained_atomic.is_some()) {
            println!("these transactions cannot be recorded until their unknown payees are stated");
        }
        return Ok(Report::preview(next_step(&findings), findings));
    }
    let has_amount = args.shortfall.is_some() || args.surplus.is_some();
    let is_done = !has_amount && is_reconciled(&findings) && findings.charges.is_empty();
    if is_done && are_recorded(&client, &stated).await? {
        return Ok(Report::unchanged("the ledger has every final transaction", findings));
    }
    // A transaction is recorded once by its hash, but an amount can be a part of the difference.
    let operation_id = if has_amount || args.id.is_given() {
        args.id.get(&client).await?
    } else {
        operation_id::name_target(None);
        None
    };
    let request = ReconcileRequest { is_reversal: findings.is_reversal, operation_id, ..request };
    let changed = client.post_long_running(paths::RECONCILE, &request).await?;
    if changed.is_repeat {
        return Ok(operation_id::report(&changed, "reconciled the ledger", findings, coin));
    }
    let index = changed.index;
    let text = if findings.is_reversal {
        let command = coin.command("payout reconcile");
        format!("reversed them at log index {index}; run {command} again to compare the wallet")
    } else {
        let command = coin.command("payout status");
        format!("reconciled the ledger at log index {index}; {command} shows how to resume payouts")
    };
    Ok(Report::changed(text, findings)
        .with_field("index", index)
        .with_field("operation_id", request.operation_id))
}

impl ReconcileArgs {
    fn request(&self, coin: &PoolCoin) -> anyhow::Result<ReconcileRequest> {
        let atomic = |amount: &AmountInput| amount.atomic(coin.currency).map(Into::into);
        Ok(ReconcileRequest {
            author: user_name(),
            // The request is sent only with --apply, which requires a reason.
            reason: self.reason.clone().unwrap_or_default(),
            paid: self.paid.iter().map(|it| it.to_request(coin)).collect::<anyhow::Result<_>>()?,
            write_off: self.write_off.clone(),
            shortfall_atomic: self.shortfall.as_ref().map(atomic).transpose()?,
            surplus_atomic: self.surplus.as_ref().map(atomic).transpose()?,
            is_reversal: false,
            trusts_daemon: self.trust_daemon,
            operation_id: None,
        })
    }
}

/// Returns whether nothing is left to record but a shortfall or surplus, which the operator states.
pub(super) fn is_reconciled(findings: &Reconciliation) -> bool {
    !findings.is_wanted && !findings.is_reversal && findings.spends.is_empty()
}

/// Returns whether the newest payouts have these transactions, so that a typo is no second run.
async fn are_recorded(client: &AdminClient, tx_hashes: &[&String]) -> anyhow::Result<bool> {
    let payouts = client.get(paths::PAYOUTS.with("limit", 100)).await?.value.payouts.items;
    let known =
        Vec::from_iter(payouts.iter().filter_map(|it| Some(it.summary.tx_hash?.to_string())));
    Ok(tx_hashes.iter().all(|hash| known.contains(&hash.trim().to_ascii_lowercase())))
}

/// Returns what to do instead if most of the wallet's funds went to no known miner, in transactions
/// that the operator has not `stated`. That is a move or a theft, and must not become a payout. Only
/// a restored ledger is expected to lack its payees.
fn move_advice(findings: &Reconciliation, stated: &[&String], coin: &PoolCoin) -> Option<String> {
    let sent_atomic: u128 = findings
        .spends
        .iter()
        .filter(|spend| !stated.iter().any(|hash| hash.trim().eq_ignore_ascii_case(&spend.tx_hash)))
        .flat_map(|spend| {
            let strangers = spend.payees.iter().filter(|payee| payee.balance_atomic.is_none());
            strangers.map(|payee| payee.amount_atomic).chain(spend.unexplained_atomic)
        })
        .map(|amount| amount.0)
        .sum();
    (!findings.is_wanted && sent_atomic > findings.wallet_atomic.0).then(|| {
        format!(
            "nothing was changed, because most of the funds went to unknown payees: if that is the \
             pool's new wallet, record nothing and run {}; otherwise state each transaction with \
             --write-off or --paid, and add --apply --reason TEXT",
            coin.command("pool move-wallet")
        )
    })
}

fn next_step(findings: &Reconciliation) -> &'static str {
    if findings.is_reversal {
        "nothing was changed; to reverse these blocks and payouts, add --apply --reason TEXT"
    } else if !findings.spends.is_empty() {
        "nothing was changed; to record these transactions, add --apply --reason TEXT"
    } else if findings.is_wanted {
        "nothing was changed; to allow payouts to resume, add --apply --reason TEXT"
    } else if findings.differences.is_empty() {
        "there is nothing to record"
    } else {
        "nothing was changed; see `raftpool help LedgerMismatch` before you record a difference"
    }
}

pub(super) fn print_findings(findings: &Reconciliation, coin: &PoolCoin) {
    if coin.shows_nonces() {
        println!(
            "next nonce: {} in the ledger, {} in stable blocks, {} at the chain tip",
            findings.books_nonce, findings.stable_nonce, findings.top_nonce
        );
    }
    println!(
        "the wallet holds {}, the ledger owes {}",
        coin.amount(findings.wallet_atomic),
        coin.amount(findings.owed_atomic)
    );
    for difference in &findings.differences {
        println!("{}", sanitize(&difference.detail));
    }
    if findings.spends.is_empty() && !findings.is_reversal {
        println!("no executed transaction is missing from the ledger");
    }
    for spend in &findings.spends {
        let nonce = if coin.shows_nonces() {
            format!(" with nonce {}", spend.nonce)
        } else {
            String::new()
        };
        println!(
            "not in the ledger: {}{nonce}, at {} {}, fee {}",
            spend.tx_hash,
            coin.height_name(),
            spend.topoheight,
            coin.amount(spend.fee_atomic)
        );
        print_payees(spend, coin);
    }
    if let Some(charges) = describe_charges(findings, coin) {
        println!("{charges}");
    }
    for problem in &findings.problems {
        println!("blocked: {}", sanitize(problem));
    }
}

fn describe_charges(findings: &Reconciliation, coin: &PoolCoin) -> Option<String> {
    let parts = Vec::from_iter(findings.charges.iter().map(|charge| {
        let amount = coin.amount(charge.amount_atomic);
        match charge.account.as_str() {
            "reconciled" => format!("{amount} that its accounts cannot cover"),
            account => format!("{amount} from {}", sanitize(account)),
        }
    }));
    let has_unknown_payees = findings.spends.iter().any(|it| it.unexplained_atomic.is_some());
    let action = if has_unknown_payees { "with --write-off, recording" } else { "recording" };
    (!parts.is_empty()).then(|| format!("{action} this charges the pool {}", parts.join(", ")))
}

fn print_payees(spend: &Spend, coin: &PoolCoin) {
    if let Some(sent) = spend.unexplained_atomic.as_ref().filter(|_| spend.uncertain.is_empty()) {
        println!("  {} to unknown payees: use --paid or --write-off", coin.amount(sent.0));
    }
    for payee in &spend.payees {
        let balance = match payee.balance_atomic {
            None => "address not in the ledger".to_owned(),
            Some(balance) => format!("balance {}", coin.amount(balance)),
        };
        let amount = coin.amount(payee.amount_atomic);
        println!("  {amount} to {} ({balance})", payee.address);
        let mut uncertain = spend.uncertain.iter();
        if let Some(guessed) = uncertain.find(|it| it.guess.as_ref() == Some(&payee.address)) {
            println!(
                "    guessed from the data {}: if the payee is wrong, name it with --paid",
                sanitize(&guessed.data)
            );
        }
    }
    for unknown in spend.uncertain.iter().filter(|it| it.guess.is_none()) {
        println!(
            "  {} to an unknown integrated address of {} with the data {}: name it with --paid",
            coin.amount(unknown.amount_atomic),
            unknown.address,
            sanitize(&unknown.data)
        );
        for candidate in &unknown.candidates {
            println!("    candidate: {candidate}");
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The wallet has sent 14 XEL to an address that is not in the ledger, and kept 1 XEL.
    fn findings() -> Reconciliation {
        serde_json::from_value(json!({
            "differences": [], "is_reversal": false,
            "is_wanted": false, "problems": [], "books_nonce": 0, "stable_nonce": 1, "top_nonce": 1,
            "stable_topoheight": 9, "wallet_atomic": "100000000", "owed_atomic": "500000000",
            "spends": [{
                "nonce": 0, "tx_hash": "ab", "topoheight": 1, "fee_atomic": "0",
                "payees": [{"address": "new", "amount_atomic": "1400000000", "balance_atomic": null}],
            }],
            "charges": [
                {"account": "reserve", "amount_atomic": "1000000000"},
                {"account": "reconciled", "amount_atomic": "400000000"},
            ],
        }))
        .unwrap()
    }

    #[test]
    fn transfer_of_most_funds_to_a_stranger_is_recorded_only_if_stated() {
        let coin = PoolCoin::default();
        let advice = move_advice(&findings(), &[&"cd".into()], &coin).unwrap();
        assert!(advice.contains("`raftpool pool move-wallet`"), "{advice}");
        assert_eq!(move_advice(&findings(), &[&"AB".into()], &coin), None);

        let restored = Reconciliation { is_wanted: true, ..findings() };
        let minor = Reconciliation { wallet_atomic: 1_400_000_000_u64.into(), ..findings() };
        let mut to_miner = findings();
        to_miner.spends[0].payees[0].balance_atomic = Some(0_u64.into());
        for findings in [restored, minor, to_miner] {
            assert_eq!(move_advice(&findings, &[], &coin), None, "{findings:?}");
        }
    }

    #[test]
    fn preview_names_each_charge() {
        assert_eq!(
            describe_charges(&findings(), &PoolCoin::default()).unwrap(),
            "recording this charges the pool 10.00000000 XEL from reserve, 4.00000000 XEL that its \
             accounts cannot cover"
        );
    }
}
