//! The steps that an operator follows after a restore.

use raftpool_ledger::testing::report_block;

use super::*;

impl<N: Network> Pool<N> {
    pub(super) async fn follow_runbook(&mut self) {
        self.restore_and_reconcile().await;
        self.repeat_lost_credits();
        self.repeat_lost_deposits();
        self.pause(false, false);
    }

    pub(super) fn record_restore(&self) {
        self.apply(Body::RecordRestore(RecordRestore {
            version: COMMAND_VERSION,
            reason: "restored".into(),
            ..RecordRestore::default()
        }));
        self.pause(true, true);
    }

    pub(super) async fn restore_and_reconcile(&mut self) {
        self.record_restore();
        // For an output-based wallet, only the funding record can reveal a restore from too recent
        // a height.
        let has_funding = self.view(|view| view.wallet_history()).funding.is_some();
        if self.below(3) == 0 && (has_funding || self.params.id.is_default()) {
            self.situations.insert("an incomplete wallet");
            let height = self.below(self.network.height() + 1);
            self.pool.network.restore_wallet(height);
        }
        let is_gateway_first = self.below(2) == 0;
        if is_gateway_first {
            self.reconcile_gateways();
        }
        self.reconcile().await;
        if !is_gateway_first {
            self.reconcile_gateways();
        }
    }

    fn reconcile_gateways(&mut self) {
        for sale in self.records.sales.clone() {
            if self.view(|view| view.sale_by_key(&sale.key)).is_none() {
                self.situations.insert("a lost sale");
                self.apply(record_sale(&sale, SaleState::Paid));
            }
        }
        for provider in PROVIDERS {
            self.apply(reconcile_gateway(provider, self.now_ms(), &[]));
            self.apply(pause_gateway(provider, false));
        }
    }

    /// Repeats `payout reconcile` until it succeeds. If waiting does not help, the wallet is
    /// restored in full.
    pub(super) async fn reconcile(&mut self) {
        let mut last = None;
        for attempt in 0..16 {
            self.settle_blocks();
            let steps = self.below(6);
            self.work(steps).await;
            let queries = self.leader().driver.queries();
            match queries.reconciliation().await {
                Ok(preview) if preview.problems.is_empty() => {
                    let statements = self.look_up_payees(&preview);
                    let found = queries.reconciliation_with(&statements).await.unwrap();
                    if self.record(found) {
                        return;
                    }
                }
                blocked => last = Some(blocked),
            }
            if attempt == 3 {
                self.pool.network.restore_wallet(0);
                self.leader = None;
            }
            self.network.mine(STABLE_BLOCKS);
        }
        panic!("reconciliation stays blocked: {last:#?}");
    }

    /// The operator consults the logs only for transfers that the preview marks as uncertain.
    fn look_up_payees(&mut self, preview: &Reconciliation) -> Statements {
        let mut statements = Statements::default();
        let mut is_needed = false;
        statements.trusts_daemon = true;
        for transaction in self.network.transactions() {
            let hash = transaction.hash;
            let Some(spend) = preview.spends.iter().find(|it| it.tx_hash == hash) else {
                continue;
            };
            if transaction.transfers[0].0 == STRANGER {
                statements.write_off.push(hex::encode(hash));
                continue;
            }
            let marked = Vec::from_iter(preview.uncertain.iter().filter(|it| it.tx_hash == hash));
            let is_unknown = spend.payees.is_empty() && marked.is_empty();
            for (address, amount_atomic) in transaction.transfers {
                let mark = marked.iter().find(|it| it.entry.amount_atomic == amount_atomic);
                let situation = match mark.map(|it| it.guess.as_ref()) {
                    None if !is_unknown => continue,
                    None => "unknown payees",
                    Some(None) => "an ambiguous payee",
                    Some(Some(guess)) if *guess == address => "a right guess",
                    Some(Some(_)) => "a wrong guess",
                };
                assert!(self.backed_up.is_none(), "{situation}, and the logs are lost");
                self.situations.insert(situation);
                is_needed |= situation != "a right guess";
                let paid = PaidTo { address, amount_atomic };
                statements.paid.push((hex::encode(hash), paid));
            }
        }
        if !is_needed {
            statements.paid.clear();
        }
        statements
    }

    /// Records the reconciliation. Returns `false` if another must follow: after a reversal, or after
    /// closing a payout as a rejection instructs.
    fn record(&mut self, found: Reconciliation) -> bool {
        for spend in &found.spends {
            self.situations.insert(if spend.is_written_off {
                "a write-off"
            } else {
                "a lost payout"
            });
            if spend.payees.iter().any(|it| it.address == self.addresses[0]) {
                self.situations.insert("a lost payment to the operator");
            }
        }
        self.situations.extend(found.repairs.iter().map(|it| it.kind().as_str_name()));
        for command in found.commands("test").unwrap() {
            let outcome = self.propose(command);
            if outcome != Outcome::Done {
                println!("{outcome:?}");
                match self.reopened_payout_named_in(&outcome) {
                    Some(payout) => self.close_by_force(&payout),
                    None => self.close_payout(),
                }
                return false;
            }
        }
        !found.is_reversal()
    }

    fn reopened_payout_named_in(&self, rejection: &Outcome) -> Option<Payout> {
        let output = format!("{rejection:?}");
        let mut open = self.open_payouts().into_iter();
        open.find(|payout| output.contains(&format!("reopened payout {}:", payout.id)))
    }

    pub(super) fn close_by_force(&self, payout: &Payout) {
        if payout.variants.is_empty() {
            self.cancel(payout.id);
        } else {
            self.apply(abandon_payout(payout.id, "test", true));
        }
    }

    /// Cancels an unsigned payout, or abandons one whose slot the leader has seen used.
    pub(super) fn close_payout(&mut self) {
        let open = self.open_payouts();
        let queries = self.leader().driver.queries();
        let is_taken = |id| queries.nonce_of(id).is_some_and(|it| it.is_used_by_another);
        if let Some(unsigned) = open.iter().find(|it| it.variants.is_empty()) {
            self.cancel(unsigned.id);
        } else if let Some(taken) = open.iter().find(|it| is_taken(it.id)) {
            self.apply(abandon_payout(taken.id, "test", false));
        }
    }

    fn cancel(&self, payout_id: u64) {
        self.apply(Body::ReleasePayout(ReleasePayout {
            payout_id,
            reason: "test".into(),
            term: 1,
            is_manual: true,
        }));
    }

    pub(super) fn repeat_lost_credits(&mut self) {
        for (income, miner, mined_at_ms) in self.records.blocks.clone() {
            if self.view(|view| view.block(&income.hash)).is_some()
                || !self.network.has_block(income.hash)
            {
                continue;
            }
            self.situations.insert("a lost block");
            self.apply(report_block(
                income.hash,
                income.height,
                income.height,
                income.amount_atomic,
            ));
            self.apply(Body::AdoptBlock(AdoptBlock {
                hash: income.hash.to_vec(),
                scheme: Scheme::Solo.into(),
                miner,
                mined_at_ms,
                network_difficulty: vec![10],
                reason: "test".into(),
                ..AdoptBlock::default()
            }));
        }
        self.settle_blocks();
        for (miner, amount_atomic) in &self.records.imports {
            if self.view(|view| view.opening_balance(miner)).is_none() {
                self.situations.insert("a lost import");
                self.import(miner, *amount_atomic);
            }
        }
    }

    fn repeat_lost_deposits(&self) {
        let deposited = self.records.imports.values().sum::<u64>() + self.records.reserve_atomic;
        let recorded = self.view(|view| view.accounts()).deposits_atomic;
        let lost_atomic = deposited - u64::try_from(recorded).unwrap();
        if lost_atomic > 0 {
            self.apply(move_funds(Account::Deposits, Account::Reserve, lost_atomic));
        }
    }

    /// Runs until all balances are paid.
    ///
    /// A transaction from the lost cluster may execute after the reconciliation, which pauses
    /// payouts again.
    pub(super) async fn pay_everybody(&mut self) {
        self.network.mine(STABLE_BLOCKS);
        for _ in 0..30 {
            self.network.mine(STABLE_BLOCKS);
            self.settle_blocks();
            self.withdraw();
            self.clock.advance(1_000);
            self.work(12).await;
            if self.view(|view| view.payouts_paused()).is_some() {
                self.situations.insert("an execution after the reconciliation");
                self.reconcile().await;
                self.pause(false, false);
            }
            let threshold_atomic = self.coins(1) / 100;
            let payable = self.view(|view| view.payable(threshold_atomic, 1));
            if payable.is_empty() && self.open_payouts().is_empty() {
                return;
            }
        }
        panic!("payouts do not end: {}", self.leader().driver.step().await);
    }
}
