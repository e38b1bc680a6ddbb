//! Follows `docs/setup/rehearsal.md`, and the amounts that `docs/operations/payouts.md` advises.

use anyhow::{Context, Result, ensure};
use raftpool_tests::account::{PASSWORD, TestBrowser};
use raftpool_tests::wait;
use serde_json::Value;

use super::commerce::REFERRER;
use super::inboxes::{OPERATOR, mailbox};
use super::miners::{WITH_ALERTS, account_name};
use super::{Month, Profile, REWARD_ATOMIC};
use crate::fixtures::accounts::{TotpApp, api};

/// The reserve for the default PPS fee.
const RESERVE_REWARDS: u64 = 520;
/// What both limits allow for luck.
const LUCKY_REWARDS: u64 = 10;

impl Profile {
    pub fn approval_limit_atomic(&self) -> u64 {
        (self.blocks_per_day / 4 + LUCKY_REWARDS) * REWARD_ATOMIC
    }

    fn daily_limit_atomic(&self) -> u64 {
        (4 * self.blocks_per_day + LUCKY_REWARDS) * REWARD_ATOMIC
    }

    /// A withdrawal that is paid in three daily parts.
    pub fn surplus_atomic(&self) -> u64 {
        self.daily_limit_atomic() * 5 / 4
    }
}

impl Month {
    pub async fn prepare(&mut self) -> Result<()> {
        self.stage.grow_chain().await?;
        self.stage.change("branding set", &["--link", "Support=help@pool.example"]).await?;
        for (key, limit_atomic) in [
            ("payout_approval_above_atomic", self.profile.approval_limit_atomic()),
            ("payout_daily_limit_atomic", self.profile.daily_limit_atomic()),
        ] {
            self.stage.change("pool set", &[key, &limit_atomic.to_string(), "--yes"]).await?;
        }
        if self.profile.is_busy {
            self.offer_pps().await?;
            self.limit_wallets().await?;
        }
        self.copy_backups()?;
        self.connect_market()?;
        self.restart_nodes().await?;
        if self.market.is_some() {
            self.set_commercial_terms().await?;
        }
        // An account can follow an address only once that has a share.
        self.mine(0).await?;
        let mut sessions = self.create_accounts().await?;
        if self.market.is_some() {
            self.enrol_sellers(&sessions).await?;
            self.refer_miners(&mut sessions[REFERRER]).await?;
        }
        // The checklist has `doctor` too, whose result depends on the machine.
        for id in 1..=3 {
            wait::until_ok("status reports no problem", || async {
                let (has_passed, text) = self.stage.run(id, "status", &[]).await?;
                ensure!(has_passed, "{text}");
                Ok(())
            })
            .await?;
        }
        self.stage.outlast_findings().await
    }

    async fn offer_pps(&mut self) -> Result<()> {
        let withdrawn_atomic = self.profile.surplus_atomic() + self.profile.approval_limit_atomic();
        let amount_atomic = RESERVE_REWARDS * REWARD_ATOMIC + withdrawn_atomic;
        self.verdict.deposit_atomic = amount_atomic;
        self.stage.pool.network.fund_wallet(amount_atomic).await?;
        let amount = format!("--amount={amount_atomic}atomic");
        self.stage.change("pool move", &["--from=deposits", "--to=reserve", &amount]).await?;
        self.stage.change("pool set", &["schemes", "pplns,pps,solo", "--yes"]).await
    }

    /// Sets the limit that `doctor` demands of a pool with a reserve.
    async fn limit_wallets(&self) -> Result<()> {
        let (_, text) = self.stage.run(1, "doctor", &[]).await?;
        let (_, advice) = text.split_once("set it to ").with_context(|| text.clone())?;
        let (limit, _) = advice.split_once(' ').context("no limit")?;
        let section = format!("[wallet]\ndaily_limit_atomic = {limit}");
        for member in self.stage.pool.members() {
            member.process.replace_in_config("[wallet]", &section)?;
        }
        Ok(())
    }

    /// Uses a command, which is the cheapest destination for the month's thousands of backups.
    fn copy_backups(&self) -> Result<()> {
        for member in self.stage.pool.members() {
            let copy = member.directory().join("backup.tar").display().to_string();
            let section =
                format!("\n[backup]\ncopy_command = {:?}\n", ["tar", "-cf", &copy, "{path}"]);
            member.process.append_to_config(&section)?;
        }
        Ok(())
    }

    fn connect_market(&self) -> Result<()> {
        if let Some(market) = &self.market {
            let sections = market.configure(&self.stage.pool.root().join("gateway-secret"))?;
            for member in self.stage.pool.members() {
                member.process.append_to_config(&sections)?;
            }
        }
        Ok(())
    }

    async fn restart_nodes(&self) -> Result<()> {
        for member in self.stage.pool.members() {
            ensure!(member.process.stop().await, "node {} did not stop cleanly", member.id);
            member.process.start(&[]).await?;
            self.stage.await_recovery().await?;
        }
        Ok(())
    }

    /// Returns the miners' sessions.
    async fn create_accounts(&mut self) -> Result<Vec<TestBrowser>> {
        let pool = &self.stage.pool;
        let site = api(&pool.member(1)?.process)?;
        let file = pool.root().join("password");
        std::fs::write(&file, PASSWORD)?;
        let password = format!("--password-file={}", file.display());
        self.stage.change("account create", &["admin", "--role=owner", &password]).await?;
        let mut operator = TestBrowser::new(site);
        operator.log_in("admin", PASSWORD).await?.expect(201)?;
        TotpApp::set_up_at(&mut operator, pool.now_ms()?).await?;
        self.inboxes.server.confirm(&mut operator, OPERATOR).await?;
        let mut sessions = Vec::new();
        for (index, miner) in self.miners.iter().enumerate().take(WITH_ALERTS) {
            let mut browser = TestBrowser::register(site, &account_name(index)).await?;
            self.inboxes.server.confirm(&mut browser, &mailbox(index)).await?;
            let path = format!("/addresses/{}", miner.address);
            browser.send("PUT", &path, Value::Null).await?.expect(204)?;
            sessions.push(browser);
        }
        Ok(sessions)
    }
}
