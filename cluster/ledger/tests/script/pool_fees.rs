//! `pay-fees`, `withdraw MINER amount= number=`, `recipients=MINER:BPS,...` in the settings, and
//! `show income`.

use std::collections::BTreeMap;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{PayFeeRecipients, WithdrawFees};
use raftpool_ledger::view::LedgerView;

use super::{Result, ScriptArgs, number};

pub(super) fn command(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    Ok(match verb {
        "withdraw" => Body::WithdrawFees(WithdrawFees {
            miner: args.name(0)?.into(),
            amount_atomic: args.number("amount", 0)?,
            number: args.number("number", 1)?,
            reason: "profit".into(),
        }),
        _ => Body::PayFeeRecipients(PayFeeRecipients {}),
    })
}

pub(super) fn recipients(args: &ScriptArgs<'_>) -> Result<BTreeMap<String, u32>> {
    let mut recipients = BTreeMap::new();
    for pair in args.text("recipients", "").split_terminator(',') {
        let (address, share) = pair.split_once(':').ok_or("expected address:bps")?;
        recipients.insert(address.to_owned(), number(share)? as u32);
    }
    Ok(recipients)
}

/// Formats one line per day, and checks that paging one command at a time yields the same net
/// income.
pub(super) fn income(view: &LedgerView<'_>) -> String {
    let mut paged = BTreeMap::<u64, i128>::new();
    let mut next = Some(0);
    while let Some(index) = next {
        let page = view.income(0, index, 1).unwrap();
        for (day, income) in page.days {
            *paged.entry(day).or_default() += income.net_atomic();
        }
        next = page.next_index;
    }
    let mut lines = Vec::new();
    for (day, income) in view.income(0, 0, usize::MAX).unwrap().days {
        assert_eq!(paged[&day], income.net_atomic());
        lines.push(format!(
            "day {day}: blocks {}, pplns {}, solo {}, reserve {}, incentives {}, donations {}, \
             network fees {}, rounding {}, adjustments {}, losses {}, net {}",
            income.blocks_atomic,
            income.pplns_fees_atomic,
            income.solo_fees_atomic,
            income.reserve_result_atomic,
            income.incentives_atomic,
            income.donations_atomic,
            income.network_fees_atomic,
            income.rounding_atomic,
            income.adjustments_atomic,
            income.losses_atomic,
            income.net_atomic(),
        ));
    }
    lines.join("\n")
}
