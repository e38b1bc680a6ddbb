//! A pool with several sellers, whose payments are read from the provider's records.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, GatewaySettings, NotificationEvent, NotificationKind, Provider, SetMinerPreferences,
};
use raftpool_ledger::sales::{Sale, awaits_approval};
use raftpool_ledger::{Clock, testing};

use crate::fixture::GatewayFixture;

pub const COIN: u64 = 100_000_000;
/// The sellers' numbers, which are also the IDs of their accounts.
pub const SELLERS: [u8; 4] = [2, 3, 4, 5];

/// The manual's terms. At the initial price of 1 USD, a coin is worth 98 cents.
pub fn terms() -> GatewaySettings {
    GatewaySettings {
        fee_bps: 0,
        fee_minor: 0,
        min_minor: 2_000,
        daily_limit_minor: 100_000,
        ..testing::sample_gateway()
    }
}

/// The same without a lower maximum for the first sale.
pub fn established() -> GatewaySettings {
    GatewaySettings { first_max_minor: terms().max_minor, ..terms() }
}

pub fn address(seller: u8) -> String {
    format!("seller{seller}")
}

impl GatewayFixture {
    /// Starts at midnight, with one atomic unit in each seller's balance.
    pub async fn with_sellers(provider: Provider, terms: GatewaySettings) -> Self {
        let fixture = Self::with(provider, terms, 1).await;
        for seller in SELLERS {
            fixture.credit(seller, 1);
            fixture.fake.onboard(&fixture.destination(seller));
            fixture.add_seller(seller, &address(seller), &fixture.destination(seller));
        }
        fixture.clock.advance(3 * DAY_MS - fixture.clock.now_ms() % DAY_MS);
        fixture
    }

    pub fn destination(&self, seller: u8) -> String {
        match self.deps.id {
            Provider::Paypal => format!("seller{seller}@example.org"),
            _ => format!("acct_seller{seller}"),
        }
    }

    pub fn credit(&self, seller: u8, amount_atomic: u64) {
        let (from, to) = (Account::Deposits, Account::Mature);
        self.apply(testing::move_miner_funds(from, to, &address(seller), amount_atomic));
    }

    pub fn set_minimum(&self, seller: u8, payout_threshold_atomic: u64) {
        self.apply(Body::SetMinerPreferences(SetMinerPreferences {
            miner: address(seller),
            payout_threshold_atomic,
            reason: "test".into(),
            ..SetMinerPreferences::default()
        }));
    }

    /// Takes two steps an hour, because a replacement is sent in the step after its reservation.
    pub async fn pass_hours(&mut self, hours: u64) {
        for _ in 0..hours {
            self.step_after(HOUR_MS).await;
            self.step_after(0).await;
        }
    }

    pub fn unapproved(&self) -> Vec<Sale> {
        self.view(|view| view.open_sales()).into_iter().filter(awaits_approval).collect()
    }

    pub fn approve_all(&self) {
        for sale in self.unapproved() {
            self.apply(testing::approve_sale(sale.id));
        }
    }

    /// Returns the cents of each payment that the provider has accepted for a seller.
    pub fn received(&self, seller: u8) -> Vec<u64> {
        let destination = self.destination(seller);
        let own =
            self.fake.charges().into_iter().filter(|it| it.payment.destination == destination);
        own.map(|it| it.amount_minor).collect()
    }

    pub fn events(&self, seller: u8, kind: NotificationKind) -> Vec<NotificationEvent> {
        let notifications = self.view(|view| view.user_notifications(seller.into(), None, 100));
        notifications.into_iter().flat_map(|it| it.facts).filter(|it| it.kind() == kind).collect()
    }
}
