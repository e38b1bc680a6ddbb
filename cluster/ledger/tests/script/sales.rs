//! Script commands for sales.
//!
//! `gateway CURRENCY` offers the sample terms, and `price CURRENCY NANO` sets the price.
//! `destination MINER` sets a PayPal destination for an address that account 1 owns, and `consent
//! MINER` signs it with the wallet. `sell MINER`, `attempt N`, `note RESULT`, `settle-refund MINOR
//! ACCOUNT` and `resolve FROM TO` take the sale ID as `id=`.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    CredentialKind, GatewaySettings, Provider, SaleResult, SaleState, Settings,
};
use raftpool_ledger::sales::{format_fiat, state_name};
use raftpool_ledger::testing::*;
use raftpool_ledger::view::{LedgerView, account_by_name};

use super::{Interpreter, Result, ScriptArgs, number};

impl Interpreter {
    pub(super) fn sale_command(&mut self, verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
        let id = args.number("id", 1)?;
        let first = args.name(0)?;
        Ok(match verb {
            "gateway" => {
                let terms = GatewaySettings { currency: first.into(), ..sample_gateway() };
                change_settings(Settings { gateway: Some(terms.into()), ..sample_settings() })
            }
            "price" => sample_price(first, number(args.name(1)?)?, self.now_ms),
            "destination" => {
                let printed = self.output.len();
                let id = self.entry.index;
                let session = format!("sale {id}");
                self.apply(verb, log_in(1, CredentialKind::Session, &session));
                self.output.truncate(printed);
                sample_destination(&session, first, Provider::Paypal, id)
            }
            "consent" => {
                let found = LedgerView::new(&self.state).destination(first).unwrap();
                sign_destination(first, found.ok_or("no destination")?.1.id)
            }
            "settle-refund" => {
                let source = account_by_name(args.name(1)?).ok_or("no such account")?;
                settle_refund(id, number(first)?, source)
            }
            "sell" => reserve_sale(id, first),
            "attempt" => attempt_sale(id, number(first)? as u32),
            "note" => {
                let name = format!("SALE_RESULT_{}", first.to_uppercase());
                record_sale_result(id, SaleResult::from_str_name(&name).ok_or("no such result")?)
            }
            _ => resolve_sale(id, state(first)?, state(args.name(1)?)?),
        })
    }
}

fn state(name: &str) -> Result<SaleState> {
    let name = format!("SALE_STATE_{}", name.to_uppercase());
    Ok(SaleState::from_str_name(&name).ok_or("no such state")?)
}

/// Formats all sales and the accounts that they affect.
pub(super) fn show(view: &LedgerView<'_>) -> String {
    let mut lines = Vec::new();
    for sale in view.sales(None, 100).unwrap().into_iter().rev() {
        lines.push(format!(
            "sale {}: {}, {} for {} and a fee of {}",
            sale.id,
            state_name(sale.state()),
            sale.amount_atomic,
            format_fiat(sale.net_minor, &sale.currency),
            format_fiat(sale.fee_minor, &sale.currency),
        ));
    }
    let all = view.accounts().unwrap();
    lines.push(format!(
        "balances {}, selling {}, sold {}, bought {}, debt {}, owed {}",
        all.balances_atomic,
        all.selling_atomic,
        all.sold_atomic,
        all.bought_atomic,
        all.debt_atomic,
        all.owed_atomic(),
    ));
    lines.join("\n")
}
