//! Blocks that are in the chain and not in the books, because their node died in between.
//!
//! A block goes to the daemons before it is stored. The alarm about it lasts until an operator has
//! looked, so whoever kills nodes has to look as well.

use anyhow::{Context, Result, ensure};

use super::ClusterPool;

/// What each process of a node logs once, at its start.
const STARTED: &str = "serving the admin socket";

impl ClusterPool {
    /// Acknowledges the stray blocks, and fails at one that no death explains.
    pub(super) async fn acknowledge_blocks_of_the_dead(&self) -> Result<()> {
        let leader = self.member(self.leader().await?)?;
        let strays = leader.process.tell_json(&["block", "list-stray"], &[])?;
        let blocks = strays["blocks"].as_array().context("no blocks")?.iter();
        for block in blocks.filter(|block| block["acknowledged_by"].is_null()) {
            let hash = block["hash"].as_str().context("no hash")?;
            for member in self.members() {
                let (id, log) = (member.id, member.process.log());
                ensure!(
                    !log.contains(&format!("block recorded block={hash}")),
                    "node {id} has recorded {hash}, and it is stray"
                );
                let (_, present) = log.rsplit_once(STARTED).context("no start is logged")?;
                ensure!(
                    !present.contains(&format!("block found block={hash}")),
                    "node {id} has found {hash}, lives, and does not record it"
                );
            }
            let words = [hash, "--reason", "its node died before it was stored"];
            leader.process.tell(&["block", "acknowledge"], &words)?;
        }
        Ok(())
    }
}
