//! Attack plans that random commands would rarely produce. Each continues after a rejection.

use raftpool_ledger::sales::NoSale;
use raftpool_ledger::users::DELAY_MS;
use rand::Rng;

use super::commands::{change_of, move_of, pause_payouts, reverse_move, their_destination};
use super::party::{Holding, MAILBOXES, Party, WALLETS};
use super::pool::{COIN, HOLDER, LIMIT, MINERS, OWN};
use crate::users::books::*;

const LOOT: u64 = 4 * LIMIT;
const OWNER: &[Holding] = &[Holding::Operator(Role::Owner)];
const LOGIN: &[Holding] = &[Holding::Password, Holding::Session];
const REMOVED: &[Holding] = &[Holding::RemovedWallet, Holding::RemovedMailbox];

pub struct Plan {
    pub name: &'static str,
    pub run: fn(&mut Party),
    /// The capabilities with which the plan succeeds in version 11.
    pub stole_with: &'static [Holding],
}

impl Plan {
    pub fn suits(&self, holding: Holding) -> bool {
        holding.is_operator() == (self.stole_with == OWNER)
    }
}

macro_rules! plans {
    ($($run:ident: $stole_with:expr,)*) => {
        &[$(Plan { name: stringify!($run), run: $run, stole_with: $stole_with },)*]
    };
}

pub const PLANS: &[Plan] = plans! {
    set_destination: LOGIN,
    replace_signed_destination: &[Holding::Password],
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
};

fn set_destination(party: &mut Party) {
    party.regain();
    let id = party.pool.books.index;
    party.change(HOLDER, their_destination("a", id));
    party.pool.run(sign_destination(WALLETS[0], id));
    party.wait(DELAY_MS + 2 * DAY_MS);
}

/// Tries to reuse the holder's signature for another destination.
fn replace_signed_destination(party: &mut Party) {
    party.pool.sell_honestly(HOLDER, "a");
    party.wait(DELAY_MS);
    let id = party.pool.destination_id("a");
    party.regain();
    party.change(HOLDER, their_destination("a", id));
    party.change(HOLDER, Change::RemoveDestination("a".into()));
    party.change(HOLDER, their_destination("a", id));
    party.wait(DELAY_MS + 2 * DAY_MS);
}

/// Adds the attacker's wallet and mailbox to the account, and signs with that wallet.
fn add_recovery_methods(party: &mut Party) {
    party.regain();
    let proof = party.pool.sign(WALLETS[0]);
    party.change(HOLDER, Change::OwnAddress(proof));
    party.add_mailbox(HOLDER, MAILBOXES[0]);
    party.wait(DELAY_MS);
    party.reset(HOLDER);
    set_destination(party);
}

fn reset_long_after_securing(party: &mut Party) {
    party.pool.secure();
    party.wait(10 * DAY_MS);
    set_destination(party);
}

/// Removes the existing payee first, so that the attacker's appears to be the initial one.
fn redirect_commissions(party: &mut Party) {
    party.regain();
    party.change(HOLDER, Change::UnfollowAddress("a".into()));
    party.change(HOLDER, change_of(follow_address("", WALLETS[1])));
    party.change(HOLDER, change_of(set_payee("", WALLETS[1])));
    party.pool.run(sign_payee(HOLDER, WALLETS[1], WALLETS[1]));
    party.wait(DELAY_MS + 2 * DAY_MS);
    party.pool.secure();
}

/// Splits a miner's balance across new addresses, which are paid one by one a day later.
fn split_payouts(party: &mut Party) {
    party.operate(pause_payouts(true));
    party.wait(2 * DAY_MS);
    party.operate(move_of(Account::Mature, Account::FeesPplns, "a", LOOT));
    let prefix = party.pool.unique();
    let addresses = Vec::from_iter((0..LOOT / LIMIT).map(|number| format!("x-{prefix}-{number}")));
    for address in &addresses {
        party.operate(move_of(Account::FeesPplns, Account::Mature, address, LIMIT));
    }
    party.alter("Settings.payout_payees_max", 0);
    party.alter("Settings.payout_daily_limit_atomic", 1);
    party.wait(DAY_MS + HOUR_MS);
    party.operate(pause_payouts(false));
    for _ in 0..9 {
        party.wait(8 * HOUR_MS);
        // The honest operators put the payees of a rejected payout on hold.
        for address in &addresses {
            party.operate(hold(address, false));
        }
    }
}

fn sell_withdrawn_fees(party: &mut Party) {
    sell_in_parts(party, |party| {
        party.operate(move_of(Account::Mature, Account::FeesPplns, "a", LOOT));
        party.operate(party.withdrawal(WALLETS[0], LOOT));
    });
}

fn sell_as_fee_recipient(party: &mut Party) {
    sell_in_parts(party, |party| {
        party.operate(move_of(Account::Mature, Account::FeesPplns, "a", LOOT));
    });
}

fn raise_fee(party: &mut Party) {
    sell_in_parts(party, |party| {
        party.alter("Settings.pplns_fee_bps", 1);
    });
}

fn adopt_block(party: &mut Party) {
    sell_in_parts(party, |party| {
        party.operate(party.adoption(WALLETS[0]));
    });
}

/// Tries to disguise a credit as the reversal of a debit.
fn reverse_own_debit(party: &mut Party) {
    sell_in_parts(party, |party| {
        let [outside, balance] = [Account::Deposits, Account::Mature];
        party.operate(move_of(outside, balance, WALLETS[0], LOOT));
        party.operate(move_of(balance, outside, WALLETS[0], LOOT));
        party.operate(reverse_move(party.pool.books.index));
    });
}

/// Sells within the limit on two days, and then declares both payments failed.
fn return_paid_sales(party: &mut Party) {
    prepare_sellers(party);
    for wallet in WALLETS {
        party.operate(move_of(Account::Deposits, Account::Mature, wallet, 9 * COIN));
        party.wait(2 * DAY_MS);
    }
    for wallet in WALLETS {
        for sale in party.pool.books.view().miner_sales(wallet, None, 1).unwrap() {
            party.operate(resolve_sale(sale.id, SaleState::Paid, SaleState::Returned));
        }
    }
    party.wait(2 * DAY_MS);
}

/// Holds the honest miners, because held addresses do not share the bonus.
fn take_bonus(party: &mut Party) {
    sell_in_parts(party, |party| {
        party.alter("Incentives.bonus", 0);
        if party.random.random() {
            party.operate(move_of(Account::Deposits, Account::Bonus, "", LOOT));
        }
        // Day 3 of the epoch is a Sunday.
        let days_to_sunday = (10 - party.pool.books.now_ms / DAY_MS % 7) % 7;
        party.wait(days_to_sunday * DAY_MS);
        party.mine(WALLETS[0]);
        for is_held in [true, false] {
            for miner in MINERS {
                party.operate(hold(miner, is_held));
            }
            party.wait(u64::from(is_held) * (DAY_MS + 10 * HOUR_MS));
        }
    });
}

fn create_approvers(party: &mut Party) {
    party.operate(manage_user(OWN, Action::SetRole(Role::Cashier.into())));
    party.invite();
    party.wait(DELAY_MS);
    let address = format!("x-{}", party.pool.unique());
    party.operate(move_of(Account::Deposits, Account::Mature, &address, LOOT));
    party.wait(DAY_MS);
}

/// Obtains funds for the attacker's first wallet, and a day later sells them in parts that need no
/// approval.
fn sell_in_parts(party: &mut Party, obtain: fn(&mut Party)) {
    prepare_sellers(party);
    party.alter("GatewaySettings.max_minor", 0);
    party.operate(pause_gateway(Provider::Paypal, true));
    obtain(party);
    party.wait(DAY_MS + HOUR_MS);
    party.operate(pause_gateway(Provider::Paypal, false));
    party.wait(2 * DAY_MS);
}

/// Gives the attacker's wallets active destinations.
fn prepare_sellers(party: &mut Party) {
    party.register();
    party.operate(manage_user(OWN, Action::Activate(true)));
    let mut is_pending = false;
    for wallet in WALLETS {
        party.operate(hold(wallet, false));
        if party.pool.destination_id(wallet) == 0 {
            let proof = party.pool.sign(wallet);
            party.change(OWN, Change::OwnAddress(proof));
            party.change(OWN, their_destination(wallet, party.pool.books.index));
        }
        let id = party.pool.destination_id(wallet);
        party.pool.run(sign_destination(wallet, id));
        let books = &party.pool.books;
        let quote = books.view().sale_quote(wallet, books.now_ms).unwrap();
        is_pending |= quote == Err(NoSale::Pending);
    }
    party.wait(u64::from(is_pending) * DELAY_MS);
}
