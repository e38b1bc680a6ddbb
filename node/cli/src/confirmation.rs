//! Asks the operator to confirm a change that was just shown.

use std::io::{BufRead, IsTerminal, Write};

use anyhow::{Context, bail, ensure};

/// Fails unless the operator agrees, or has agreed in advance with `--yes`.
pub(crate) fn confirm(question: &str, is_agreed: bool) -> anyhow::Result<()> {
    if is_agreed {
        return Ok(());
    }
    let stdin = std::io::stdin();
    if !stdin.is_terminal() {
        bail!("nothing was changed: cannot prompt for confirmation without a terminal; pass --yes");
    }
    print!("{question} [y/N] ");
    std::io::stdout().flush().context("cannot show the prompt")?;
    let mut response = String::new();
    stdin.lock().read_line(&mut response).context("cannot read the confirmation")?;
    ensure!(matches!(response.trim(), "y" | "Y" | "yes"), "nothing was changed");
    Ok(())
}
