//! Formats the ledger's accounts for `raftpool pool accounts`.

use std::fmt::Write;

use raftpool_api::ledger::account_types::{AccountAmount, AccountsAndReserve};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_health::WalletAudit;
use raftpool_server::terminal::formatting::ago;

use crate::command::gateway::provider_fees_text;

/// The heading of the accounts that funds come from, which the ledger keeps negative.
const SOURCES: &str = "Sources of funds";

/// Headings with their accounts, under the names that `pool move` and exports use.
#[rustfmt::skip]
const GROUPS: [(&str, &[(&str, &str)]); 5] = [
    ("Owed to miners", &[
        ("mature", "ready: the miners' balances"),
        ("in_flight", "being sent in payouts"),
        ("selling", "being sent through gateways"),
        ("undistributed", "final blocks that are being credited"),
        ("incentives", "rebates and commissions before the daily run"),
    ]),
    ("The pool's own funds", &[
        ("fees_pplns", "fees from PPLNS"),
        ("fees_solo", "fees from solo mining"),
        ("fees_pps", "fees from PPS"),
        ("fees_fpps", "fees from FPPS"),
        ("reserve", "pays for PPS and FPPS shares"),
        ("bonus", "the bonus pool"),
        ("donations", "fees set aside for donations"),
        ("bought", "bought from miners through gateways"),
        ("fee_budget", "set aside for the network fees of open payouts"),
        ("rounding", "remainders of divisions"),
    ]),
    ("Not final yet", &[("immature", "confirming: blocks that can still be orphaned")]),
    ("Spent so far", &[
        ("paid", "paid to miners"),
        ("sold", "paid to miners through gateways"),
        ("network_fees", "network fees that miners paid"),
        ("network_fees_pool", "network fees that the pool paid"),
        ("losses", "left the wallet without paying a miner"),
    ]),
    (SOURCES, &[
        ("income", "rewards of final blocks"),
        ("expected", "rewards of confirming blocks"),
        ("deposits", "deposited by operators"),
        ("exchanged", "coins that the pool paid for through gateways"),
        ("debt", "overpaid to miners, and withheld from their earnings"),
        ("reconciled", "paid beyond the ledger's balances"),
    ]),
];

/// Formats the main sums, what needs attention, and then every account that is not empty.
pub(super) fn statement(
    response: &AccountsAndReserve,
    wallet: Option<WalletAudit>,
    coin: &PoolCoin,
    now_ms: u64,
) -> String {
    let mut text = match wallet {
        Some(WalletAudit { at_ms, balance_atomic, owed_atomic }) => {
            let owed = coin.amount(owed_atomic);
            let note = format!("read {}, when the pool owed {owed}", ago(at_ms, now_ms));
            row("wallet", &coin.amount(balance_atomic), &note)
        }
        None => row("wallet", &coin.unknown_amount(), "no node has reported its balance"),
    };
    let totals = &response.totals;
    let expected = signed(&totals.expected_in_wallet_atomic, 1, coin);
    text += &row("should hold", &expected, "without confirming blocks, before open payouts");
    text += &row("owed to miners", &coin.amount(totals.owed_atomic), "");
    let hint = format!("withdraw them with {}", coin.command("pool withdraw-fees"));
    let hint = if totals.available_fees_atomic.0 > 0 { hint.as_str() } else { "" };
    text += &row("available fees", &coin.amount(totals.available_fees_atomic), hint);
    text + &warnings(response, coin)
        + &accounts(&response.accounts, coin)
        + &provider_fees_text(&response.provider_fees)
}

/// Formats the reserve's risk of depletion and the audit's differences.
fn warnings(response: &AccountsAndReserve, coin: &PoolCoin) -> String {
    let mut text = String::new();
    if let Some(reserve) = &response.reserve
        && reserve.is_income_unknown
        && reserve.ruin_per_million == 0
    {
        text += "\nPPS and FPPS reserve: its risk is unknown until the first block reward\n";
    } else if let Some(reserve) = &response.reserve {
        let required = match reserve.required_atomic {
            None => "no amount is sufficient, because blocks earn no more than shares are paid"
                .to_owned(),
            Some(required) => format!("{} required", coin.amount(required)),
        };
        // Writing to a string cannot fail.
        let _ = writeln!(
            text,
            "\nPPS and FPPS reserve: {}, {required}; probability of depletion {}.{:04} %",
            reserve.level,
            reserve.ruin_per_million / 10_000,
            reserve.ruin_per_million % 10_000
        );
    }
    if !response.differences.is_empty() {
        let repair = coin.command("payout reconcile");
        let _ = writeln!(text, "\ndifferences; to repair them, run {repair}:");
    }
    for difference in &response.differences {
        let _ = writeln!(text, "  {}", difference.detail);
    }
    text
}

fn accounts(all: &[AccountAmount], coin: &PoolCoin) -> String {
    let mut rest = Vec::from_iter(all.iter().filter(|account| account.amount_atomic != "0"));
    let mut sections = Vec::new();
    for (heading, accounts) in GROUPS {
        let sign = if heading == SOURCES { -1 } else { 1 };
        let rows = accounts.iter().filter_map(|(name, meaning)| {
            let account = rest.remove(rest.iter().position(|it| it.account == *name)?);
            Some(row(&format!("  {name}"), &signed(&account.amount_atomic, sign, coin), meaning))
        });
        sections.push((heading, String::from_iter(rows)));
    }
    // A newer node may have further accounts.
    let other = |it: &&AccountAmount| {
        row(&format!("  {}", it.account), &signed(&it.amount_atomic, 1, coin), "")
    };
    sections.push(("Other accounts", rest.iter().map(other).collect()));
    sections.retain(|(_, rows)| !rows.is_empty());
    let sections = sections.iter().map(|(heading, rows)| format!("\n{heading}\n{rows}"));
    String::from_iter(sections) + "\naccounts that are not listed are empty\n"
}

fn signed(atomic: &str, sign: i128, coin: &PoolCoin) -> String {
    let amount = atomic.parse::<i128>();
    amount.map_or_else(|_| coin.unknown_amount(), |it| coin.signed_amount(it.saturating_mul(sign)))
}

fn row(name: &str, amount: &str, note: &str) -> String {
    format!("{}\n", format!("{name:<19} {amount:>22}  {note}").trim_end())
}

#[cfg(test)]
mod tests {
    use raftpool_api::dto::Decimal;
    use raftpool_ledger::view::{Accounts, account_name};
    use serde_json::json;

    use super::*;

    #[test]
    fn summary_comes_first_and_accounts_are_explained() {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true,
            "accounts": [
                {"account": "income", "amount_atomic": "-307000000"},
                {"account": "mature", "amount_atomic": "300000000"},
                {"account": "fees_pplns", "amount_atomic": "6999999"},
                {"account": "bonus", "amount_atomic": "0"},
                {"account": "newer", "amount_atomic": "1"},
            ],
            "differences": [],
            "provider_fees": [
                {"month": "2026-11", "provider": "paypal", "amount": "1.25", "currency": "USD"},
            ],
            "totals": {
                "expected_in_wallet_atomic": "307000000", "owed_atomic": "300000000",
                "available_fees_atomic": "6999999",
            },
            "reserve": {
                "level": "low", "held_atomic": "1", "required_atomic": "200000000",
                "ruin_per_million": 1234, "expected_income_atomic": "1", "blocks": 20,
            },
        });
        let response = serde_json::from_value(response).unwrap();
        let wallet = Some(WalletAudit {
            at_ms: 0,
            balance_atomic: Decimal(400_000_000),
            owed_atomic: Decimal(200_000_000),
        });
        let text = statement(&response, wallet, &PoolCoin::default(), 60_000);
        let lines = text.lines().filter(|line| !line.is_empty());
        let lines = lines.map(|line| Vec::from_iter(line.split_whitespace()).join(" "));
        let expected = [
            "wallet 4.00000000 XEL read 1 minute ago, when the pool owed 2.00000000 XEL",
            "should hold 3.07000000 XEL without confirming blocks, before open payouts",
            "owed to miners 3.00000000 XEL",
            "available fees 0.06999999 XEL withdraw them with `raftpool pool withdraw-fees`",
            "PPS and FPPS reserve: low, 2.00000000 XEL required; probability of depletion 0.1234 %",
            "Owed to miners",
            "mature 3.00000000 XEL ready: the miners' balances",
            "The pool's own funds",
            "fees_pplns 0.06999999 XEL fees from PPLNS",
            "Sources of funds",
            "income 3.07000000 XEL rewards of final blocks",
            "Other accounts",
            "newer 0.00000001 XEL",
            "accounts that are not listed are empty",
            "Providers' fees, paid in currency",
            "2026-11 paypal 1.25 USD",
        ];
        assert_eq!(Vec::from_iter(lines), expected);
    }

    #[test]
    fn every_ledger_account_is_explained() {
        for (account, _) in Accounts::default().by_account() {
            let mut explained = GROUPS.iter().flat_map(|(_, accounts)| *accounts);
            assert!(explained.any(|(name, _)| *name == account_name(account)), "{account:?}");
        }
    }
}
