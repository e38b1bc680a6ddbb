//! Validates the addresses that an operator's change credits, because the ledger cannot parse them.

use raftpool_ledger::command::Account;
use raftpool_ledger::command::command::Body;

use super::body::AdminResult;
use super::changes::Admin;
use crate::http::problem::{self, Problem};

/// Rejects a change that credits an address that the pool cannot pay. Debits are not checked, so that the
/// balance of such an address can be moved.
pub(crate) async fn check(admin: &Admin, body: &Body) -> AdminResult<()> {
    let mut addresses = credited(body);
    if addresses.is_empty() {
        return Ok(());
    }
    let Some(current) = admin.settings(None).await?.value else {
        return Ok(());
    };
    if matches!(body, Body::ChangeSettings(_)) {
        // A recipient that an earlier version accepted must not block other changes.
        addresses.retain(|address| !current.fee_recipients_bps.contains_key(*address));
    }
    for address in addresses {
        let checked = admin.issuer.check_payee(address, &current.pool_address);
        checked.map_err(|error| {
            let detail = format!("cannot credit {address}: {error}");
            Problem::new(problem::BAD_BODY, detail)
        })?;
    }
    Ok(())
}

fn credited(body: &Body) -> Vec<&String> {
    let mut addresses = match body {
        Body::MoveFunds(command) if command.to() == Account::Mature => vec![&command.miner],
        Body::WithdrawFees(command) => vec![&command.miner],
        Body::AdoptBlock(command) => vec![&command.miner],
        Body::ImportBalances(command) if !command.is_undo => {
            command.balances.iter().map(|it| &it.miner).collect()
        }
        Body::ChangeSettings(command) => {
            let settings = command.settings.iter();
            settings.flat_map(|it| it.fee_recipients_bps.keys()).collect()
        }
        _ => Vec::new(),
    };
    addresses.retain(|address| !address.is_empty());
    addresses
}
