//! Changes the node's ID in the text of its configuration file, and keeps everything else.

use anyhow::{Context, ensure};
use serde::Deserialize;
use toml::{Spanned, Value};

use super::{Config, environment};

impl Config {
    /// Replaces the value of `node.id` in the file.
    ///
    /// # Errors
    /// Fails if the file is read-only, or an environment variable sets the ID.
    pub(crate) fn write_node_id(&self, node_id: u64) -> anyhow::Result<()> {
        let text = with_node_id(&raftpool_base::text::read(&self.file)?, node_id);
        let text = text.context("the file does not set it")?;
        let changed = Self::parse_without_secrets(&self.file, &text, environment()?)?;
        ensure!(changed.raw.node.id == node_id, "an environment variable overrides the file");
        Ok(crate::host::files::write(&self.file, text.as_bytes())?)
    }
}

fn with_node_id(text: &str, node_id: u64) -> Option<String> {
    #[derive(Deserialize)]
    struct File {
        node: Node,
    }
    #[derive(Deserialize)]
    struct Node {
        id: Spanned<Value>,
    }
    let span = toml::from_str::<File>(text).ok()?.node.id.span();
    Some(format!("{}{node_id}{}", text.get(..span.start)?, text.get(span.end..)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_value_changes_in_every_notation() {
        for text in [
            "# id = 3\r\n[other]\r\nid = 3\r\n[node]\r\nid = ID # größer\r\n",
            "node = { data_directory = 'id = 3', id=ID }",
            "node.id = ID\nnode.data_directory = 'data'\n",
        ] {
            let changed = with_node_id(&text.replace("ID", "3"), 12);
            assert_eq!(changed, Some(text.replace("ID", "12")));
        }
        assert_eq!(with_node_id("[node]\ndata_directory = 'data'\n", 12), None);
    }
}
