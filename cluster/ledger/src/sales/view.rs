//! Reading sales, destinations and gateways.

use raftpool_proto::ledger::SalesHead;

use super::destination::awaits_signature;
use super::settings::is_offered;
use super::transition::sale_id_of;
use super::{Destination, Gateway, Sale};
use crate::command::{GatewaySettings, Provider};
use crate::incentives::day_of;
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, text};
use crate::users::{followed, pending_until_ms};
use crate::view::JournalEntry;

/// Sales. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// The terms of sales; without providers if there are none.
    pub fn gateway_settings(&self) -> Result<GatewaySettings> {
        let terms = self.settings()?.and_then(|settings| settings.gateway);
        Ok(*terms.unwrap_or_default())
    }

    /// Whether a provider is paused, and its newest reconciliation.
    pub fn gateway(&self, provider: Provider) -> Result<Gateway> {
        Ok(self.load(key::gateway_of(provider))?.unwrap_or_default())
    }

    /// Whether no sale of a provider is reserved or sent. Pausing payouts pauses sales too: after a
    /// restore, a lost payout may have paid the same balances.
    pub fn are_sales_paused(&self, provider: Provider) -> Result<bool> {
        Ok(self.gateway(provider)?.is_paused || self.payouts_paused()?.is_some())
    }

    /// The sum of the sales of the day (UTC) of `now_ms`, before fees.
    pub fn sales_taken_minor(&self, now_ms: u64) -> Result<u64> {
        let head = self.sales_head()?;
        Ok(if head.day >= day_of(now_ms) { head.day_minor } else { 0 })
    }

    /// The destination of an address, pending or not, with the ID of the account that owns it.
    pub fn destination(&self, miner: &str) -> Result<Option<(u64, Destination)>> {
        let coin = self.coin_id().field().into();
        let Some(owner) = self.load(key::destination_user(coin, miner))? else {
            return Ok(None);
        };
        let user = self.user(owner.number)?.unwrap_or_default();
        let destination = followed(&user, miner).and_then(|it| it.destination.clone());
        Ok(destination.map(|destination| (user.id, destination)))
    }

    /// Whether an address is left out of on-chain payouts, because its destination is in effect.
    pub fn is_paid_in_fiat(&self, miner: &str) -> Result<bool> {
        let Some((_, destination)) = self.destination(miner)? else {
            return Ok(false);
        };
        let is_pending = pending_until_ms(destination.pending, self.time_ms()?).is_some();
        let is_in_effect = !is_pending && !awaits_signature(&destination);
        let terms = self.gateway_settings()?;
        let is_chosen = is_in_effect && is_offered(&terms, destination.provider());
        // Without a price, the address would be paid in neither way.
        Ok(is_chosen && self.has_recent_price(&terms.currency)?)
    }

    /// The ID that the next reservation must carry.
    pub fn next_sale_id(&self) -> Result<u64> {
        Ok(self.sales_head()?.last_id + 1)
    }

    /// One sale.
    pub fn sale(&self, id: u64) -> Result<Option<Sale>> {
        self.load(key::sale(id))
    }

    /// The sale of an address that a journal entry records.
    pub fn sale_of_entry(&self, entry: &JournalEntry, miner: &str) -> Result<Option<Sale>> {
        let sale = sale_id_of(entry).map(|id| self.sale(id)).transpose()?;
        Ok(sale.flatten().filter(|sale| sale.miner == miner))
    }

    /// The sale with an idempotency key.
    pub fn sale_by_key(&self, sale_key: &str) -> Result<Option<Sale>> {
        let found = self.load(key::sale_key(sale_key))?;
        found.map(|it| self.indexed_sale(it.number)).transpose()
    }

    /// The sales that are not closed, oldest first.
    pub fn open_sales(&self) -> Result<Vec<Sale>> {
        let ids = self.sales_head()?.open_ids.into_iter();
        ids.map(|id| self.indexed_sale(id)).collect()
    }

    /// Newest first, below the ID `before`.
    pub fn sales(&self, before: Option<u64>, limit: usize) -> Result<Vec<Sale>> {
        self.page_back(key::sales_below(before), limit, |_, sale| Ok(sale))
    }

    /// The sales of an address under all of its owners, newest first, below the ID `before`.
    pub fn miner_sales(&self, miner: &str, before: Option<u64>, limit: usize) -> Result<Vec<Sale>> {
        let range = key::miner_sales_below(miner, before);
        self.page_back(range, limit, |_, found| self.indexed_sale(found.number))
    }

    pub(super) fn addresses_with_destination(&self) -> Result<Vec<String>> {
        let range = key::destination_users(self.coin_id());
        self.page(range, usize::MAX, |found, _| text(key::text_after_number(found)))
    }

    pub(super) fn sales_head(&self) -> Result<SalesHead> {
        Ok(self.load(key::sales_head())?.unwrap_or_default())
    }

    fn indexed_sale(&self, id: u64) -> Result<Sale> {
        self.sale(id)?.ok_or_else(|| damaged("sale index"))
    }
}
