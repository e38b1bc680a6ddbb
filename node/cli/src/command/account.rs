//! The `raftpool account` command.

mod key;
mod list;

use std::path::PathBuf;

use anyhow::bail;
use clap::{Args, Subcommand};
use raftpool_api::accounts::admin_types::{
    CreateUserRequest, PasswordRequest, RoleRequest, Standing, SuspendRequest, UserRequest,
};
use raftpool_api::incentives::types::PayeeConfirmation;
use raftpool_api::input::trimmed;
use raftpool_api::paths;
use raftpool_client::admin_client::{AdminClient, AdminClientError};
use raftpool_server::config::read_secret;
use raftpool_server::system::user_name;
use serde_json::json;

use super::examples;
use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::Report;

const ROLES: [&str; 5] = ["viewer", "support", "cashier", "owner", "none"];

/// Manage user accounts: key file, operator roles, suspension and 2FA resets
///
/// Miners register their accounts in the browser; use `create` for the first owner of the admin
/// panel. All commands except `create-key` connect to the running node that the configuration file
/// describes, through the admin socket (`admin.sock` in its data directory). See `raftpool help
/// accounts` and `raftpool help panel`. For ledger accounts, see `raftpool pool accounts`.
#[derive(Debug, Subcommand)]
pub(crate) enum AccountCommand {
    /// Generate the key file that encrypts passwords, 2FA secrets and contacts
    ///
    /// Generate the file once and copy it to every node. Backups do not include it.
    CreateKey(key::KeyArgs),
    /// Re-encrypt all accounts with the first key in the key file
    ///
    /// Afterwards, the other keys can be removed. Every node must already have the first key. See
    /// `raftpool help accounts`.
    Reencrypt(ConfigArgs),
    /// Create an account, such as the first owner, even while registration is closed
    ///
    /// If an active account has this name and role, it keeps its password, and none is printed.
    #[command(after_help = examples::ACCOUNT_CREATE)]
    Create(CreateArgs),
    /// List accounts with their role and state
    List(list::ListArgs),
    /// Set or remove an account's admin panel role; the last owner cannot be removed
    ///
    /// Setting the present role again confirms the account: its approvals and its first 2FA method
    /// then count immediately. Verify who holds the account first.
    Role(RoleArgs),
    /// Block an account's logins and commissions; its addresses still mine and receive payouts
    Suspend(AccountArgs),
    /// Reactivate a suspended account, or approve a pending one
    Resume(AccountArgs),
    /// Reset the two-factor authentication (2FA) of an account
    ///
    /// Removes its authenticator app, passkeys and recovery codes, and revokes its sessions, tokens
    /// and links. The password alone is then enough to log in, so verify the identity of the person
    /// who requests the reset.
    #[command(name = "reset-2fa")]
    ResetFactors(AccountArgs),
    /// Set a new password for an account
    ///
    /// Also revokes the account's sessions, tokens and links, and reverts its pending changes, even
    /// if the password is the same.
    Password(PasswordArgs),
    /// Confirm an account's new commission address when the previous one's wallet cannot sign
    ///
    /// The account must have chosen the address, and its waiting period still applies. This redirects
    /// the account's referral commissions, so verify the identity of the person who requests it.
    ConfirmPayee(PayeeArgs),
    /// Permanently delete an account, its groups, contacts and referrals; its addresses keep their
    /// balances
    Delete(AccountArgs),
}

#[derive(Debug, Args)]
pub(crate) struct AccountArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Account name
    #[arg(value_parser = crate::arguments::name)]
    name: String,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    #[command(flatten)]
    new: PasswordArgs,
    /// Role in the admin panel
    #[arg(long, default_value = "none", value_parser = ROLES, ignore_case = true)]
    role: String,
}

#[derive(Debug, Args)]
pub(crate) struct PasswordArgs {
    #[command(flatten)]
    account: AccountArgs,
    /// File containing the password; if omitted, a password is generated and printed once
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

/// An account and its new commission address.
#[derive(Debug, Args)]
pub(crate) struct PayeeArgs {
    #[command(flatten)]
    account: AccountArgs,
    /// New commission address, of any coin, exactly as the account shows it
    address: String,
}

#[derive(Debug, Args)]
pub(crate) struct RoleArgs {
    #[command(flatten)]
    account: AccountArgs,
    /// New role in the admin panel
    #[arg(value_parser = ROLES, ignore_case = true)]
    role: String,
}

pub(super) async fn execute(command: &AccountCommand) -> anyhow::Result<Report> {
    match command {
        AccountCommand::CreateKey(args) => key::execute(args),
        AccountCommand::Reencrypt(args) => key::reseal(args).await,
        AccountCommand::Create(args) => create(args).await,
        AccountCommand::List(args) => list::execute(args).await,
        AccountCommand::Role(args) => set_role(args).await,
        AccountCommand::Suspend(args) => suspend(args, true).await,
        AccountCommand::Resume(args) => suspend(args, false).await,
        AccountCommand::ResetFactors(args) => reset_factors(args).await,
        AccountCommand::Password(args) => set_password(args).await,
        AccountCommand::ConfirmPayee(args) => confirm_payee(args).await,
        AccountCommand::Delete(args) => delete(args).await,
    }
}

/// Generates a password of 96 random bits, grouped for easy typing.
fn new_password() -> String {
    rand::random::<[[u8; 3]; 4]>().map(hex::encode).join("-")
}

async fn create(CreateArgs { new, role }: &CreateArgs) -> anyhow::Result<Report> {
    let (account, client) = (&new.account, new.account.node.client()?);
    let request = CreateUserRequest {
        author: user_name(),
        reason: account.reason.text("account created"),
        name: account.name.clone(),
        password: new.password()?,
        role: Some(role.clone()),
    };
    if let Some(Some(Standing { row, .. })) = account.standing(&client).await? {
        let (state, own_role) = (list::state_of(&row), list::role_of(&row));
        let exists = format!("exists, is {state}, and has the role {own_role}");
        if row.is_suspended || row.is_pending || !role.eq_ignore_ascii_case(own_role) {
            bail!("cannot create account {}: it {exists}", account.name);
        }
        let report = account.unchanged(&format!("{exists}; it keeps its password"));
        return Ok(if new.password_file.is_some() { report } else { report.with_secret("") });
    }
    let index = client.post(paths::CREATE_USER, &request).await?.index;
    Ok(new.changed("created account", index, &request.password))
}

async fn set_password(args: &PasswordArgs) -> anyhow::Result<Report> {
    let client = args.account.node.client()?;
    let request = PasswordRequest {
        author: user_name(),
        reason: args.account.reason.text("password set"),
        name: args.account.name.clone(),
        password: args.password()?,
    };
    let index = client.post(paths::SET_PASSWORD, &request).await?.index;
    Ok(args.changed("changed the password of", index, &request.password))
}

async fn confirm_payee(PayeeArgs { account, address }: &PayeeArgs) -> anyhow::Result<Report> {
    let client = account.node.client()?;
    let payee = trimmed(address).to_owned();
    if account.is(&client, |it| it.confirmed_payees.contains(&payee)).await? {
        return Ok(account.unchanged("needs no confirmation of this commission address"));
    }
    let request = PayeeConfirmation {
        author: user_name(),
        reason: account.reason.text("commission address confirmed"),
        name: account.name.clone(),
        payee,
    };
    let index = client.post(paths::CONFIRM_PAYEE, &request).await?.index;
    Ok(account.changed("confirmed the commission address of", index, ""))
}

async fn set_role(RoleArgs { account, role }: &RoleArgs) -> anyhow::Result<Report> {
    let (client, role) = (account.node.client()?, role.to_lowercase());
    if account.is(&client, |it| it.is_confirmed && list::role_of(&it.row) == role).await? {
        return Ok(account.unchanged(&format!("has the role {role}")));
    }
    let request = RoleRequest {
        author: user_name(),
        reason: account.reason.text("role changed"),
        name: account.name.clone(),
        role: Some(role.clone()),
    };
    let index = client.post(paths::SET_ROLE, &request).await?.index;
    let text = format!("set the role of {} to {role} at log index {index}", account.name);
    Ok(Report::changed(text, json!({"name": account.name, "index": index})))
}

async fn suspend(args: &AccountArgs, is_suspended: bool) -> anyhow::Result<Report> {
    let client = args.node.client()?;
    let (state, done) =
        if is_suspended { ("suspended", "suspended") } else { ("active", "activated") };
    if args.is(&client, |it| list::state_of(&it.row) == state).await? {
        return Ok(args.unchanged(&format!("is {state}")));
    }
    let request = SuspendRequest {
        author: user_name(),
        reason: args.reason.text(&format!("account {done}")),
        name: args.name.clone(),
        is_suspended,
    };
    let index = client.post(paths::SUSPEND_USER, &request).await?.index;
    Ok(args.changed(&format!("{done} account"), index, ""))
}

async fn reset_factors(args: &AccountArgs) -> anyhow::Result<Report> {
    let client = args.node.client()?;
    if args.is(&client, |it| it.is_reset).await? {
        return Ok(args.unchanged("has no 2FA method, session, token or link"));
    }
    let index = client.post(paths::RESET_FACTORS, &args.request("2FA reset")).await?.index;
    let note = "; the password alone is now enough to log in";
    Ok(args.changed("removed the 2FA methods and sessions of", index, note))
}

async fn delete(args: &AccountArgs) -> anyhow::Result<Report> {
    let client = args.node.client()?;
    // A deleted miner's name is kept nowhere, so it cannot be told from a mistyped one.
    if matches!(args.standing(&client).await?, Some(None)) {
        return Ok(args.unchanged("does not exist"));
    }
    let index = client.post(paths::DELETE_USER, &args.request("account deleted")).await?.index;
    Ok(args.changed("deleted account", index, ""))
}

impl AccountArgs {
    /// Returns the account if it exists, or `None` if the node has not been upgraded and cannot tell.
    async fn standing(&self, client: &AdminClient) -> anyhow::Result<Option<Option<Standing>>> {
        match client.get(paths::STANDING.with("name", &self.name)).await {
            Ok(found) => Ok(Some(found.value.account)),
            Err(error) => match error.downcast_ref() {
                Some(AdminClientError::Rejected { status: 404, .. }) => Ok(None),
                _ => Err(error),
            },
        }
    }

    /// Returns whether the account exists and meets `condition`.
    async fn is(
        &self,
        client: &AdminClient,
        condition: impl FnOnce(Standing) -> bool,
    ) -> anyhow::Result<bool> {
        Ok(self.standing(client).await?.flatten().is_some_and(condition))
    }

    fn request(&self, action: &str) -> UserRequest {
        UserRequest {
            author: user_name(),
            reason: self.reason.text(action),
            name: self.name.clone(),
        }
    }

    fn changed(&self, action: &str, index: u64, note: &str) -> Report {
        let text = format!("{action} {} at log index {index}{note}", self.name);
        Report::changed(text, json!({"name": self.name, "index": index}))
    }

    fn unchanged(&self, state: &str) -> Report {
        Report::unchanged(&format!("account {} {state}", self.name), json!({"name": self.name}))
    }
}

impl PasswordArgs {
    fn password(&self) -> anyhow::Result<String> {
        match &self.password_file {
            Some(file) => Ok(read_secret("--password-file", file)?),
            None => Ok(new_password()),
        }
    }

    /// Shows the password only if it was generated.
    fn changed(&self, action: &str, index: u64, password: &str) -> Report {
        if self.password_file.is_some() {
            return self.account.changed(action, index, "");
        }
        let report = self.account.changed(action, index, "; the password cannot be shown again:");
        report.with_field("password", password).with_secret(password)
    }
}
