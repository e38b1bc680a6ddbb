//! `raftpool payout proof`

use std::path::PathBuf;

use clap::Args;
use raftpool_api::dto::payout::PaymentProof;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};

use crate::arguments::OutputFormat;

/// The payout to prove.
#[derive(Debug, Args)]
pub(crate) struct ProofArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// ID of a confirmed payout
    payout: u64,
    /// Output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

pub(super) async fn execute(args: &ProofArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = AdminClient::from_config_file(&args.config)?;
    let client = client.select(option, Access::Ordinary).await?;
    let request = paths::PAYMENT_PROOF.with_segment(&args.payout.to_string());
    let text = |response: &At<PaymentProof>| {
        let PaymentProof { tx_hash, tx_key, .. } = &response.value;
        format!("transaction: {tx_hash}\ntransaction key: {tx_key}\n")
    };
    client.show(request, args.output, text).await
}
