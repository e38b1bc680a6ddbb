//! Queries for sales, destinations and gateways.

use raftpool_proto::command::{GatewaySettings, Provider};
use raftpool_proto::ledger::SalesHead;

use super::destination::awaits_signature;
use super::settings::is_offered;
use super::transition::sale_id_of;
use super::{Destination, Gateway, Sale};
use crate::accounting::journal::view::JournalEntry;
use crate::recipients::policy::pending_until_ms;
use crate::recipients::user_records::following::followed;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, text};
use crate::storage::version::Rule;

/// Sale queries.
impl LedgerView<'_> {
    /// Returns the terms of sales. The provider list is empty if none are configured.
    pub fn gateway_settings(&self) -> Result<GatewaySettings> {
        let terms = self.settings()?.and_then(|settings| settings.gateway);
        Ok(*terms.unwrap_or_default())
    }

    /// Returns a provider's pause state and latest reconciliation.
    pub fn gateway(&self, provider: Provider) -> Result<Gateway> {
        Ok(self.load(key::gateway_of(provider))?.unwrap_or_default())
    }

    /// Returns whether reserving and sending a provider's sales is paused. Pausing payouts also
    /// pauses sales, because after a restore a lost payout may have paid the same balances.
    pub fn are_sales_paused(&self, provider: Provider) -> Result<bool> {
        Ok(self.gateway(provider)?.is_paused || self.payouts_paused()?.is_some())
    }

    /// Returns whether the ledger keeps all of a provider's miners waiting. After a day without a
    /// price they no longer wait, because they are paid on chain.
    pub fn are_sales_delayed(&self, provider: Provider, now_ms: u64) -> Result<bool> {
        Ok(self.awaits_price(now_ms)?
            || self.are_sales_paused(provider)?
            || self.lacks_funds(provider, now_ms)?)
    }

    pub(super) fn awaits_price(&self, now_ms: u64) -> Result<bool> {
        let currency = self.gateway_settings()?.currency;
        Ok(self.price_nano_in(&currency, now_ms)?.is_none() && self.has_recent_price(&currency)?)
    }

    /// Returns an address's destination, even if it is pending, and the ID of the owning account.
    pub fn destination(&self, miner: &str) -> Result<Option<(u64, Destination)>> {
        let coin = self.coin_id().field().into();
        let Some(owner) = self.load(key::destination_user(coin, miner))? else {
            return Ok(None);
        };
        let user = self.user(owner.number)?.unwrap_or_default();
        let destination = followed(&user, miner).and_then(|it| it.destination.clone());
        Ok(destination.map(|destination| (user.id, destination)))
    }

    /// Returns whether an address is excluded from on-chain payouts because it has an active
    /// destination.
    pub fn is_paid_in_fiat(&self, miner: &str) -> Result<bool> {
        self.is_paid_in_fiat_at(miner, self.time_ms()?)
    }

    pub(super) fn is_paid_in_fiat_at(&self, miner: &str, now_ms: u64) -> Result<bool> {
        let Some((_, destination)) = self.destination(miner)? else {
            return Ok(false);
        };
        let is_in_effect =
            !self.is_new_destination(&destination, now_ms)? && !awaits_signature(&destination);
        let terms = self.gateway_settings()?;
        let is_chosen = is_in_effect && is_offered(&terms, destination.provider());
        // Without a price, fall back to on-chain payouts, or the address would not be paid at all.
        Ok(is_chosen
            && self.has_recent_price(&terms.currency)?
            && !self.is_final_remainder(miner, now_ms)?)
    }

    /// Returns whether a destination is in its first waiting period. During one that a restore has
    /// imposed, which has no session, the balance waits instead of being paid on chain.
    pub(super) fn is_new_destination(
        &self,
        destination: &Destination,
        now_ms: u64,
    ) -> Result<bool> {
        let is_restored = destination.pending.is_some_and(|it| it.session_id == 0)
            && self.has_rule(Rule::SellersAwaitPool)?;
        Ok(!is_restored && pending_until_ms(destination.pending, now_ms).is_some())
    }

    /// Returns the time until which a balance is not paid on chain because its sales were stopped,
    /// if that is in the future.
    pub fn wallet_payouts_from_ms(&self, miner: &str) -> Result<Option<u64>> {
        let Some((_, destination)) = self.destination(miner)? else {
            return Ok(None);
        };
        let from_ms = destination.wallet_payouts_from_ms;
        Ok((self.time_ms()? < from_ms).then_some(from_ms))
    }

    /// Returns the ID that the next reservation must use.
    pub fn next_sale_id(&self) -> Result<u64> {
        Ok(self.sales_head()?.last_id + 1)
    }

    pub fn sale(&self, id: u64) -> Result<Option<Sale>> {
        self.load(key::sale(id))
    }

    /// Returns the address's sale that a journal entry records.
    pub fn sale_of_entry(&self, entry: &JournalEntry, miner: &str) -> Result<Option<Sale>> {
        let sale = sale_id_of(entry).map(|id| self.sale(id)).transpose()?;
        Ok(sale.flatten().filter(|sale| sale.miner == miner))
    }

    /// Returns the sale with the given idempotency key.
    pub fn sale_by_key(&self, sale_key: &str) -> Result<Option<Sale>> {
        let found = self.load(key::sale_key(sale_key))?;
        found.map(|it| self.indexed_sale(it.number)).transpose()
    }

    /// Returns the open sales, oldest first.
    pub fn open_sales(&self) -> Result<Vec<Sale>> {
        let ids = self.sales_head()?.open_ids.into_iter();
        ids.map(|id| self.indexed_sale(id)).collect()
    }

    /// Lists sales with IDs below `before`, newest first.
    pub fn sales(&self, before: Option<u64>, limit: usize) -> Result<Vec<Sale>> {
        self.page_rev(key::sales_below(before), limit, |_, sale| Ok(sale))
    }

    /// Lists an address's sales with IDs below `before`, newest first, including those of previous
    /// owners.
    pub fn miner_sales(&self, miner: &str, before: Option<u64>, limit: usize) -> Result<Vec<Sale>> {
        let range = key::miner_sales_below(miner, before);
        self.page_rev(range, limit, |_, found| self.indexed_sale(found.number))
    }

    pub(super) fn addresses_with_destination(&self) -> Result<Vec<String>> {
        let range = key::destination_users(self.coin_id());
        self.page(range, usize::MAX, |found, _| text(key::text_after_number(found)))
    }

    pub(super) fn price_nano_in(&self, currency: &str, now_ms: u64) -> Result<Option<u64>> {
        Ok(self.current_price(now_ms)?.filter(|it| it.currency == currency).map(|it| it.price_nano))
    }

    pub(super) fn sales_head(&self) -> Result<SalesHead> {
        Ok(self.load(key::sales_head())?.unwrap_or_default())
    }

    /// Returns whether an address is paid in fiat by a node that cannot use the `disabled`
    /// providers, or its balance waits because those payments were stopped.
    pub fn is_sold_without(&self, disabled: &[Provider], miner: &str) -> Result<bool> {
        if !self.is_paid_in_fiat(miner)? {
            return Ok(self.wallet_payouts_from_ms(miner)?.is_some());
        }
        let destination = self.destination(miner)?;
        Ok(destination.is_some_and(|(_, it)| !disabled.contains(&it.provider())))
    }

    fn indexed_sale(&self, id: u64) -> Result<Sale> {
        self.sale(id)?.ok_or_else(|| damaged("sale index"))
    }
}
