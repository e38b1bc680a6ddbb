//! Lists the wallet's payments from before this pool used it. They are evidence of balances that
//! the previous pool paid without recording the payment.

use std::collections::BTreeMap;

use crate::chain::slots::PayoutSlot;
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// The wallet's payments before the pool's first payout.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PastPayments {
    /// The known transfers, by recipient.
    pub recipients: Vec<PastRecipient>,
    /// The number of transactions whose recipients the wallet does not know.
    pub unexplained_transactions: u64,
}

/// The wallet's payments to one recipient.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PastRecipient {
    /// The plain address.
    pub address: String,
    /// The data of an integrated address, as JSON text.
    pub data: Option<String>,
    /// Sum of all transfers, in atomic units.
    pub total_atomic: u128,
    /// The latest transfer, in atomic units.
    pub last_atomic: u64,
    /// The transaction of the latest transfer.
    pub last_tx_hash: [u8; 32],
}

/// Reads the history of this node's own wallet; peers do not serve theirs.
pub(crate) async fn past_recipients(ctx: &Context) -> Result<PastPayments, WaitReason> {
    let first_payout =
        ctx.read(|view| view.stored_payout(view.wallet_history()?.first_payout_id))?;
    let wallet = ctx.chain.wallet.clone().ok_or(WaitReason::NoWallet)?;
    let tip = ctx.chain.trusted_tip().await?;
    let ready = crate::chain::PoolWallet::new(ctx.chain.clone(), wallet.clone());
    ready.check_ready(Some(tip.topoheight)).await?;
    let spends = wallet.spends(0).await;
    let mut spends = spends.map_err(WaitReason::wallet("history"))?;
    if let Some(first) = first_payout {
        spends.retain(|spend| match PayoutSlot::of(&first) {
            PayoutSlot::Nonce(nonce) => spend.nonce < nonce,
            PayoutSlot::Anchor(_) => spend.topoheight < first.reserved_height,
        });
    }
    spends.sort_by_key(|spend| (spend.nonce, spend.topoheight));
    let mut recipients = BTreeMap::<_, PastRecipient>::new();
    let mut unexplained_transactions = 0;
    for spend in spends {
        unexplained_transactions +=
            u64::from(spend.transfers.is_empty() && spend.amount_atomic > 0);
        for transfer in spend.transfers {
            let recipient = recipients.entry((transfer.address, transfer.data)).or_default();
            recipient.total_atomic += u128::from(transfer.amount_atomic);
            recipient.last_atomic = transfer.amount_atomic;
            recipient.last_tx_hash = spend.hash;
        }
    }
    let named = |((address, data), recipient)| PastRecipient { address, data, ..recipient };
    Ok(PastPayments {
        recipients: recipients.into_iter().map(named).collect(),
        unexplained_transactions,
    })
}
