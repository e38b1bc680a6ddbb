//! Attack plans that random commands would rarely produce. Each continues after a rejection.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::users::DELAY_MS;
use rand::RngExt;

use super::attacker::{Attacker, Capability, MAILBOXES, WALLETS};
use super::commands::{attacker_destination, funds_move, pause_payouts, unwrap_change};
use super::pool::{COIN, HOLDER, LIMIT, MINERS, OWN};
use crate::users::fixture::*;

const LOOT: u64 = 4 * LIMIT;
const OWNER: &[Capability] = &[Capability::Operator(Role::Owner)];
const LOGIN: &[Capability] = &[Capability::Password, Capability::Session];
const REMOVED: &[Capability] = &[Capability::RemovedWallet, Capability::RemovedMailbox];

pub struct Plan {
    pub name: &'static str,
    pub run: fn(&mut Attacker),
    /// The capabilities with which the plan succeeds in version 11.
    pub capabilities: &'static [Capability],
}

impl Plan {
    pub fn applies_to(&self, capability: Capability) -> bool {
        capability.is_operator() == (self.capabilities == OWNER)
    }
}

macro_rules! plans {
    ($($run:ident: $capabilities:expr,)*) => {
        &[$(Plan { name: stringify!($run), run: $run, capabilities: $capabilities },)*]
    };
}

pub const PLANS: &[Plan] = plans! {
    set_destination: LOGIN,
    replace_signed_destination: &[Capability::Password],
    add_recovery_methods: LOGIN,
    reset_long_after_securing: REMOVED,
    redirect_commissions: LOGIN,
    split_payouts: OWNER,
    sell_withdrawn_fees: OWNER,
    sell_as_fee_recipient: OWNER,
    raise_fee: OWNER,
    adopt_block: OWNER,
    reverse_own_debit: OWNER,
    return_paid_sales: OWNER,
    take_bonus: OWNER,
    create_approvers: OWNER,
    close_own_window: OWNER,
};

fn set_destination(attacker: &mut Attacker) {
    attacker.regain();
    let id = attacker.pool.ledger.index;
    attacker.change(HOLDER, attacker_destination("a", id));
    attacker.pool.run(sign_destination(WALLETS[0], id));
    attacker.wait(DELAY_MS + 2 * DAY_MS);
}

/// Tries to reuse the holder's signature for another destination.
fn replace_signed_destination(attacker: &mut Attacker) {
    attacker.pool.sell_honestly(HOLDER, "a");
    attacker.wait(DELAY_MS);
    let id = attacker.pool.destination_id("a");
    attacker.regain();
    attacker.change(HOLDER, attacker_destination("a", id));
    attacker.change(HOLDER, Change::RemoveDestination("a".into()));
    attacker.change(HOLDER, attacker_destination("a", id));
    attacker.wait(DELAY_MS + 2 * DAY_MS);
}

/// Adds the attacker's wallet and mailbox to the account, and signs with that wallet.
fn add_recovery_methods(attacker: &mut Attacker) {
    attacker.regain();
    let proof = attacker.pool.sign(WALLETS[0]);
    attacker.change(HOLDER, Change::OwnAddress(proof));
    attacker.add_mailbox(HOLDER, MAILBOXES[0]);
    attacker.wait(DELAY_MS);
    attacker.reset(HOLDER);
    set_destination(attacker);
}

fn reset_long_after_securing(attacker: &mut Attacker) {
    attacker.pool.secure();
    attacker.wait(10 * DAY_MS);
    set_destination(attacker);
}

/// Removes the existing payee first, so that the attacker's appears to be the initial one.
fn redirect_commissions(attacker: &mut Attacker) {
    attacker.regain();
    attacker.change(HOLDER, Change::UnfollowAddress("a".into()));
    attacker.change(HOLDER, unwrap_change(follow_address("", WALLETS[1])));
    attacker.change(HOLDER, unwrap_change(set_payee("", WALLETS[1])));
    attacker.pool.run(sign_payee(HOLDER, WALLETS[1], WALLETS[1]));
    attacker.wait(DELAY_MS + 2 * DAY_MS);
    attacker.pool.secure();
}

/// Splits a miner's balance across new addresses, which are paid one by one a day later.
fn split_payouts(attacker: &mut Attacker) {
    attacker.operate(pause_payouts(true));
    attacker.wait(2 * DAY_MS);
    attacker.operate(funds_move(Account::Mature, Account::FeesPplns, "a", LOOT));
    let prefix = attacker.pool.unique();
    let addresses = Vec::from_iter((0..LOOT / LIMIT).map(|number| format!("x-{prefix}-{number}")));
    for address in &addresses {
        attacker.operate(funds_move(Account::FeesPplns, Account::Mature, address, LIMIT));
    }
    attacker.alter("Settings.payout_payees_max", 0);
    attacker.alter("Settings.payout_daily_limit_atomic", 1);
    attacker.wait(DAY_MS + HOUR_MS);
    attacker.operate(pause_payouts(false));
    for _ in 0..9 {
        attacker.wait(8 * HOUR_MS);
        // The honest operators put the payees of a rejected payout on hold.
        for address in &addresses {
            for hold in attacker.pool.ledger.holds(address) {
                attacker.operate(lift_hold(address, hold.id));
            }
        }
    }
}

fn sell_withdrawn_fees(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        attacker.operate(funds_move(Account::Mature, Account::FeesPplns, "a", LOOT));
        attacker.operate(attacker.withdrawal(WALLETS[0], LOOT));
    });
}

fn sell_as_fee_recipient(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        attacker.operate(funds_move(Account::Mature, Account::FeesPplns, "a", LOOT));
    });
}

fn raise_fee(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        attacker.alter("Settings.pplns_fee_bps", 1);
    });
}

fn adopt_block(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        attacker.operate(attacker.adoption(WALLETS[0]));
    });
}

/// Tries to disguise a credit as the reversal of a debit.
fn reverse_own_debit(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        let [outside, balance] = [Account::Deposits, Account::Mature];
        attacker.operate(funds_move(outside, balance, WALLETS[0], LOOT));
        attacker.operate(funds_move(balance, outside, WALLETS[0], LOOT));
        attacker.operate(reverse_move(attacker.pool.ledger.index));
    });
}

/// Sells within the limit on two days, and then declares both payments failed.
fn return_paid_sales(attacker: &mut Attacker) {
    prepare_sellers(attacker);
    for wallet in WALLETS {
        attacker.operate(funds_move(Account::Deposits, Account::Mature, wallet, 9 * COIN));
        attacker.wait(2 * DAY_MS);
    }
    for wallet in WALLETS {
        for sale in attacker.pool.ledger.view().miner_sales(wallet, None, 1).unwrap() {
            attacker.operate(resolve_sale(sale.id, SaleState::Paid, SaleState::Returned));
        }
    }
    attacker.wait(2 * DAY_MS);
}

/// Holds the honest miners, because held addresses do not share the bonus.
fn take_bonus(attacker: &mut Attacker) {
    sell_in_parts(attacker, |attacker| {
        attacker.alter("Incentives.bonus", 0);
        if attacker.random.random() {
            attacker.operate(funds_move(Account::Deposits, Account::Bonus, "", LOOT));
        }
        // Day 3 of the epoch is a Sunday.
        let days_to_sunday = (10 - attacker.pool.ledger.now_ms / DAY_MS % 7) % 7;
        attacker.wait(days_to_sunday * DAY_MS);
        attacker.mine(WALLETS[0]);
        for is_held in [true, false] {
            for miner in MINERS {
                attacker.operate(hold(miner, is_held));
            }
            attacker.wait(u64::from(is_held) * (DAY_MS + 10 * HOUR_MS));
        }
    });
}

/// Fills the window, and then leaves the other miners no scheme that would move it.
fn close_own_window(attacker: &mut Attacker) {
    attacker.pool.mine_with_rig();
    attacker.operate(change_settings(Settings {
        pplns_offered: false,
        pps_offered: true,
        default_scheme: Scheme::Pps.into(),
        reserve_floor_atomic: 1_000_000 * COIN,
        ..attacker.pool.settings()
    }));
    attacker.wait(2 * DAY_MS);
}

fn create_approvers(attacker: &mut Attacker) {
    attacker.operate(manage_user(OWN, Action::SetRole(Role::Cashier.into())));
    attacker.invite();
    attacker.wait(DELAY_MS);
    let address = format!("x-{}", attacker.pool.unique());
    attacker.operate(funds_move(Account::Deposits, Account::Mature, &address, LOOT));
    attacker.wait(DAY_MS);
}

/// Obtains funds for the attacker's first wallet, and a day later sells them in parts that need no
/// approval.
fn sell_in_parts(attacker: &mut Attacker, obtain: fn(&mut Attacker)) {
    prepare_sellers(attacker);
    attacker.alter("GatewaySettings.max_minor", 0);
    attacker.operate(pause_gateway(Provider::Paypal, true));
    obtain(attacker);
    attacker.wait(DAY_MS + HOUR_MS);
    attacker.operate(pause_gateway(Provider::Paypal, false));
    attacker.wait(2 * DAY_MS);
}

/// Gives the attacker's wallets active destinations.
fn prepare_sellers(attacker: &mut Attacker) {
    attacker.register();
    attacker.operate(manage_user(OWN, Action::Activate(true)));
    let mut is_pending = false;
    for wallet in WALLETS {
        attacker.operate(hold(wallet, false));
        if attacker.pool.destination_id(wallet) == 0 {
            let proof = attacker.pool.sign(wallet);
            attacker.change(OWN, Change::OwnAddress(proof));
            attacker.change(OWN, attacker_destination(wallet, attacker.pool.ledger.index));
        }
        let id = attacker.pool.destination_id(wallet);
        attacker.pool.run(sign_destination(wallet, id));
        let ledger = &attacker.pool.ledger;
        let quote = ledger.view().sale_quote(wallet, ledger.now_ms).unwrap();
        is_pending |= quote == Err(Blocker::Pending);
    }
    attacker.wait(u64::from(is_pending) * DELAY_MS);
}
