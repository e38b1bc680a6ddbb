//! Handles blocks that are on the chain but not in the ledger, because their node was killed before
//! recording them.
//!
//! A block is submitted to the daemons before it is stored. The resulting alarm stays until an
//! operator acknowledges the block, so tests that kill nodes must do the same.

use anyhow::{Context, Result, ensure};

use super::ClusterPool;

/// A message that each node process logs exactly once, at startup.
const STARTED: &str = "serving the admin socket";

impl ClusterPool {
    /// Acknowledges all stray blocks. Fails if one is not explained by a killed node.
    pub(super) async fn acknowledge_stray_blocks(&self) -> Result<()> {
        let leader = self.member(self.leader().await?)?;
        let strays = leader.process.run_cli_json(&["block", "list-stray"], &[])?;
        let blocks = strays["blocks"].as_array().context("no blocks")?.iter();
        for block in blocks.filter(|block| block["acknowledged_by"].is_null()) {
            let hash = block["hash"].as_str().context("no hash")?;
            for member in self.members() {
                let (id, log) = (member.id, member.process.log());
                ensure!(
                    !log.contains(&format!("block recorded block={hash}")),
                    "node {id} has recorded {hash}, and it is stray"
                );
                let (_, current_log) = log.rsplit_once(STARTED).context("no start is logged")?;
                ensure!(
                    !current_log.contains(&format!("block found block={hash}")),
                    "node {id} has found {hash}, lives, and does not record it"
                );
            }
            let args = [hash, "--reason", "its node died before it was stored"];
            leader.process.run_cli(&["block", "acknowledge"], &args)?;
        }
        Ok(())
    }
}
