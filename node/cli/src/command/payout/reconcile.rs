//! `raftpool payout reconcile`

use std::process::ExitCode;

use anyhow::bail;
use clap::Args;
use raftpool::formatting::sanitize;
use raftpool::system::user_name;
use raftpool_api::dto::reconcile::{ReconcileRequest, Reconciliation, Spend, StatedTransfer};
use raftpool_api::paths;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;

use crate::amount::AmountInput;
use crate::arguments::ConfigArgs;

/// Exit code when the ledger cannot be reconciled yet.
const EXIT_BLOCKED: u8 = 2;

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
    /// Record a transaction with unknown payees without charging any miner
    #[arg(long, value_name = "HASH", requires = "apply")]
    write_off: Vec<String>,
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

pub(super) async fn execute(args: &ReconcileArgs, option: &CoinOption) -> anyhow::Result<ExitCode> {
    let client = args.node.coin_client(option, Access::financial_if(args.apply)).await?;
    let coin = client.coin();
    let paid = args.paid.iter().map(|transfer| transfer.to_request(coin));
    let paid = paid.collect::<anyhow::Result<Vec<_>>>()?;
    let findings = client.get(paths::RECONCILIATION).await?.value;
    print!("{}", coin.heading());
    print_findings(&findings, coin);
    if !findings.problems.is_empty() {
        println!(
            "nothing was changed; run the command again when reconciliation is no longer blocked"
        );
        return Ok(ExitCode::from(EXIT_BLOCKED));
    }
    if !args.apply {
        if findings.spends.iter().any(|it| it.unexplained_atomic.is_some()) {
            println!("these transactions cannot be recorded until their unknown payees are stated");
        }
        println!(
            "{}",
            match (!findings.spends.is_empty(), findings.is_wanted) {
                (true, _) =>
                    "nothing was changed; to record these transactions, add --apply --reason TEXT",
                (false, true) =>
                    "nothing was changed; to allow payouts to resume, add --apply --reason TEXT",
                (false, false) => "there is nothing to record",
            }
        );
        return Ok(ExitCode::SUCCESS);
    }
    let Some(reason) = args.reason.clone() else {
        bail!("--apply requires --reason");
    };
    let author = user_name();
    let request = ReconcileRequest { author, reason, paid, write_off: args.write_off.clone() };
    let changed = client.post(paths::RECONCILE, &request).await?;
    println!(
        "reconciled the ledger at log index {}; run {} to resume payouts",
        changed.index,
        coin.command("payout resume")
    );
    Ok(ExitCode::SUCCESS)
}

fn print_findings(findings: &Reconciliation, coin: &PoolCoin) {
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
    if findings.spends.is_empty() {
        println!("no executed transaction is missing from the ledger");
    }
    for spend in &findings.spends {
        let nonce = match coin.shows_nonces() {
            true => format!(" with nonce {}", spend.nonce),
            false => String::new(),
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
    for note in &findings.unbooked {
        println!("nothing to record: {}", sanitize(note));
    }
    for problem in &findings.problems {
        println!("blocked: {}", sanitize(problem));
    }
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
