//! `raftpool payout proof`

use clap::Args;
use raftpool_api::payouts::types::PaymentProof;
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};

use crate::arguments::ConfigArgs;
use crate::contract::Report;

/// The payout to prove.
#[derive(Debug, Args)]
pub(crate) struct ProofArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// ID of a confirmed payout
    payout: u64,
}

pub(super) async fn execute(args: &ProofArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let request = paths::PAYMENT_PROOF.with_segment(&args.payout.to_string());
    let text = |response: &At<PaymentProof>| {
        let PaymentProof { tx_hash, tx_key, .. } = &response.value;
        format!("transaction: {tx_hash}\ntransaction key: {tx_key}\n")
    };
    Report::fetch(&client, request, text).await
}
