//! Asks the operator to confirm a change that was just shown, or to choose.

use std::io::{BufRead, IsTerminal, Write};

use anyhow::{Context, ensure};

use crate::contract::UsageError;

/// Fails unless the operator agrees, or has agreed in advance with `--yes`.
pub(crate) fn confirm(question: &str, is_agreed: bool) -> anyhow::Result<()> {
    if is_agreed {
        return Ok(());
    }
    let response = ask(&format!("{question} [y/N]"))?.ok_or_else(|| {
        let cause = "cannot prompt for confirmation without a terminal";
        UsageError(format!("nothing was changed: {cause}; pass --yes"))
    })?;
    ensure!(matches!(response.to_lowercase().as_str(), "y" | "yes"), "nothing was changed");
    Ok(())
}

/// Returns the operator's response, or `None` without a terminal.
pub(crate) fn ask(question: &str) -> anyhow::Result<Option<String>> {
    let stdin = std::io::stdin();
    if !stdin.is_terminal() {
        return Ok(None);
    }
    print!("{question} ");
    std::io::stdout().flush().context("cannot show the prompt")?;
    let mut response = String::new();
    stdin.lock().read_line(&mut response).context("cannot read the response")?;
    Ok(Some(response.trim().to_owned()))
}
