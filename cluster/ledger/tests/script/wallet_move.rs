//! `wallet ADDRESS [network=NAME] [defunct=PAYOUT]` and `show wallet`

use raftpool_ledger::command::MoveWallet;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::LedgerView;

use super::{Result, ScriptArgs, number};

pub(super) fn command(args: &ScriptArgs<'_>) -> Result<Body> {
    let defunct = args.fields.get("defunct").map(|id| number(id));
    Ok(Body::MoveWallet(MoveWallet {
        network: args.text("network", "devnet").into(),
        pool_address: args.name(0)?.into(),
        defunct_payout_ids: Vec::from_iter(defunct.transpose()?),
        reason: args.text("reason", "seed-stolen").into(),
    }))
}

pub(super) fn show(view: &LedgerView<'_>) -> String {
    let (settings, wallet) = (view.settings(), view.wallet_history().unwrap());
    let settings = settings.unwrap().unwrap();
    format!(
        "{} on {} after {:?}, from payout {} and block {}\n\
         nonce floor {}, accepted {}, abandoned {:?}, paused {}, has samples {}",
        settings.pool_address,
        settings.network,
        view.former_addresses().unwrap(),
        wallet.first_payout_id,
        wallet.first_block_number,
        view.payout_nonce_floor().unwrap(),
        view.payout_unexplained_nonce().unwrap(),
        view.abandoned_payout_ids().unwrap(),
        view.payouts_paused().unwrap().is_some(),
        view.network_fees().unwrap().is_some(),
    )
}
