//! Opens the sales that the ledger finds due, and times those that wait for a limit.

use raftpool_ledger::command::ReserveSale;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::sales::DueSale;

use super::{Driver, Step};

/// Time between two rounds of reservations for one coin and provider.
const INTERVAL_MS: u64 = 10_000;
const RESERVATIONS_MAX: usize = 16;

impl Driver {
    /// Sends each sale before the next is reserved, because it may use up the daily limit or the
    /// pool's funds.
    pub(super) async fn reserve(&mut self) -> Step {
        let now_ms = self.now_ms();
        if now_ms < self.leader_state.next_reservation_ms {
            return Ok(());
        }
        self.leader_state.next_reservation_ms = now_ms + INTERVAL_MS;
        let mut due = self.view(|view| view.due_sales(now_ms))?;
        due.retain(|it| it.provider == self.deps.id);
        self.update_backlog(&due);
        for next in due.iter().filter(|it| it.blocker.is_none()).take(RESERVATIONS_MAX) {
            if let Some(sale_id) = self.reserve_for(&next.miner).await?
                && let Some(sale) = self.view(|view| view.sale(sale_id))?
            {
                self.advance(&sale).await?;
            }
        }
        Ok(())
    }

    /// Reserves a sale if the address can be paid now, and returns its ID.
    pub(super) async fn reserve_for(&self, miner: &str) -> Step<Option<u64>> {
        let (id, now_ms) = (self.deps.id, self.now_ms());
        let is_due = self.view(|view| {
            Ok(view.destination(miner)?.is_some_and(|(_, it)| it.provider() == id)
                && view.sale_quote(miner, now_ms)?.is_ok())
        })?;
        if !is_due || self.working_provider().is_none() || self.deps.keys.is_none() {
            return Ok(None);
        }
        // The other provider's driver can take the ID first, at most for one round of its own sales.
        for _ in 0..=RESERVATIONS_MAX {
            let sale_id = self.view(|view| view.next_sale_id())?;
            let reserve = ReserveSale { term: self.term(), sale_id, miner: miner.to_owned() };
            if self.propose(Body::ReserveSale(reserve)).await? {
                return Ok(Some(sale_id));
            }
            if self.view(|view| view.next_sale_id())? == sale_id {
                break;
            }
        }
        Ok(None)
    }

    /// A new leader takes the places in the queue for the start of the waits, so that an election
    /// ends no alarm.
    fn update_backlog(&mut self, due: &[DueSale]) {
        let now_ms = self.now_ms();
        let known = self.leader_state.backlog.take();
        let waiting = due.iter().filter_map(|sale| {
            let known_ms = known.as_ref().and_then(|it| it.get(&sale.miner).copied());
            let first_ms = if known.is_some() { now_ms } else { sale.since_ms };
            let since_ms = match sale.blocker {
                // Others may take a new day's limit before this balance has its turn.
                None => known_ms,
                Some(blocker) if blocker.is_backlog() => known_ms.or(Some(first_ms)),
                Some(_) => None,
            };
            Some((sale.miner.clone(), since_ms?))
        });
        self.leader_state.backlog = Some(waiting.collect());
    }
}
