//! Maintenance, and faults that need an operator.

use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use raftpool_ledger::command::HoldAddress;
use raftpool_ledger::command::command::Body;
use raftpool_server::simulation::leave;

use super::{Fault, Injection, PAYOUT_STEPS, any, interrupt_payout};
use crate::checks;
use crate::operator::{self, REASON, repair};
use crate::runtime::note;

/// The period over which a drained node disconnects its miners.
const DRAIN_OVER: Duration = Duration::from_secs(2);

impl Injection<'_> {
    pub(super) async fn drain(self) {
        let _reserved = self.target.reserved.lock().await;
        let Some(process) = self.target.process() else {
            return;
        };
        let exits =
            Vec::from_iter(process.services.lock().as_ref().map(|it| it.stratum.drain_handle()));
        let draining = async {
            leave(&process.raft, &exits, DRAIN_OVER).await;
            std::future::pending::<()>().await;
        };
        tokio::select! {
            () = draining => {}
            () = self.duration => {}
        }
        process.raft.set_draining(false);
        exits.iter().for_each(|exit| exit.open());
    }

    pub(super) async fn transfer(self) {
        if let Some(process) = self.target.process() {
            let to = any(&self.world.machines()).id;
            let result = process.raft.transfer(to).await;
            note(format_args!("transfer to node {to}: {result:?}"));
        }
        self.duration.await;
    }

    pub(super) async fn replace(self) -> anyhow::Result<()> {
        self.target.may_fail.store(true, Relaxed);
        if rand::random() {
            self.target.kill();
        }
        tokio::join!(operator::replace(self.world, &self.target), self.duration).0
    }

    /// Commands may be rejected, and those that stop payouts are undone at the end.
    pub(super) async fn run_commands(self) {
        let (world, reason) = (self.world, || REASON.to_owned());
        let miner = &world.miners[self.target.site].address;
        let hold = |is_held| {
            Body::HoldAddress(HoldAddress {
                miner: miner.clone(),
                is_held,
                reason: reason(),
                ..HoldAddress::default()
            })
        };
        let payout = world.view(|view| view.open_payout()).flatten();
        let release = payout.and_then(|payout| operator::release(world, payout.id));
        for body in [Some(operator::pause(true)), Some(hold(true)), release].into_iter().flatten() {
            if rand::random() {
                // Only a known outcome rules out that the command takes effect after its reversal.
                let proposed = async || operator::propose(world, body.clone()).await;
                world.until("a command has an outcome", operator::TASK_SECONDS, proposed).await;
            }
        }
        self.duration.await;
        for body in [operator::pause(false), hold(false)] {
            let proposed = async || operator::propose(world, body.clone()).await;
            world.until("a command has an outcome", operator::TASK_SECONDS, proposed).await;
        }
    }

    pub(super) async fn restore(self) -> anyhow::Result<()> {
        let backup = operator::back_up(self.world).await;
        self.duration.await;
        operator::lose_and_restore(self.world, &backup).await?;
        repair::resume(self.world).await;
        Ok(())
    }

    pub(super) async fn spend_elsewhere(self) -> anyhow::Result<()> {
        let world = self.world;
        // Before the first payout, the ledger does not know the wallet's nonce.
        checks::payouts_continue(world).await;
        let spending = async {
            let result = world.chain.control.foreign_spend(1);
            note(format_args!("someone else spends from the wallet: {result:?}"));
            world.observed.lock().expects_differences = true;
            self.duration.await;
        };
        let step = (any(&PAYOUT_STEPS), Duration::from_secs(60));
        interrupt_payout(world, Fault::CrashInPayout, step, spending).await?;
        repair::attend(world, checks::payouts_continue(world)).await;
        Ok(())
    }
}
