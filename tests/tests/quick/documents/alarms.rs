//! The manual lists every state in which payouts wait.

use anyhow::{Result, ensure};
use raftpool_alarms::{AlarmKind, Source};
use raftpool_tests::files::read;

#[test]
fn every_payout_alarm_is_documented() -> Result<()> {
    let page = read("docs/operations/payout-states.md")?;
    for kind in AlarmKind::raised_by(Source::Payout) {
        ensure!(page.contains(&format!("`{kind}`")), "{kind} is not listed");
    }
    Ok(())
}
