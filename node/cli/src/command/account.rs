//! The `raftpool account` command.

mod key;
mod list;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use raftpool_api::accounts::admin_types::{
    CreateUserRequest, PasswordRequest, RoleRequest, SuspendRequest, UserRequest,
};
use raftpool_api::incentives::types::PayeeConfirmation;
use raftpool_api::paths;
use raftpool_server::config::read_secret;
use raftpool_server::system::user_name;

use super::examples;
use crate::arguments::{ConfigArgs, OptionalReason};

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
    /// Also revokes the account's sessions, tokens and links, and reverts its pending changes.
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

pub(super) async fn execute(command: &AccountCommand) -> anyhow::Result<ExitCode> {
    match command {
        AccountCommand::CreateKey(args) => key::execute(args)?,
        AccountCommand::Reencrypt(args) => key::reseal(args).await?,
        AccountCommand::Create(args) => create(args).await?,
        AccountCommand::List(args) => list::execute(args).await?,
        AccountCommand::Role(args) => set_role(args).await?,
        AccountCommand::Suspend(args) => suspend(args, true).await?,
        AccountCommand::Resume(args) => suspend(args, false).await?,
        AccountCommand::ResetFactors(args) => reset_factors(args).await?,
        AccountCommand::Password(args) => set_password(args).await?,
        AccountCommand::ConfirmPayee(args) => confirm_payee(args).await?,
        AccountCommand::Delete(args) => delete(args).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Generates a password of 96 random bits, grouped for easy typing.
fn new_password() -> String {
    rand::random::<[[u8; 3]; 4]>().map(hex::encode).join("-")
}

async fn create(CreateArgs { new, role }: &CreateArgs) -> anyhow::Result<()> {
    let client = new.account.node.client()?;
    let request = CreateUserRequest {
        author: user_name(),
        reason: new.account.reason.text("account created"),
        name: new.account.name.clone(),
        password: new.password()?,
        role: Some(role.clone()),
    };
    let index = client.post(paths::CREATE_USER, &request).await?.index;
    new.print_result("created account", index, &request.password);
    Ok(())
}

async fn set_password(args: &PasswordArgs) -> anyhow::Result<()> {
    let client = args.account.node.client()?;
    let request = PasswordRequest {
        author: user_name(),
        reason: args.account.reason.text("password set"),
        name: args.account.name.clone(),
        password: args.password()?,
    };
    let index = client.post(paths::SET_PASSWORD, &request).await?.index;
    args.print_result("changed the password of", index, &request.password);
    Ok(())
}

async fn confirm_payee(PayeeArgs { account, address }: &PayeeArgs) -> anyhow::Result<()> {
    let client = account.node.client()?;
    let request = PayeeConfirmation {
        author: user_name(),
        reason: account.reason.text("commission address confirmed"),
        name: account.name.clone(),
        payee: address.clone(),
    };
    let index = client.post(paths::CONFIRM_PAYEE, &request).await?.index;
    println!("confirmed the commission address of {} at log index {index}", account.name);
    Ok(())
}

async fn set_role(RoleArgs { account, role }: &RoleArgs) -> anyhow::Result<()> {
    let client = account.node.client()?;
    let request = RoleRequest {
        author: user_name(),
        reason: account.reason.text("role changed"),
        name: account.name.clone(),
        role: Some(role.clone()),
    };
    let index = client.post(paths::SET_ROLE, &request).await?.index;
    println!("set the role of {} to {role} at log index {index}", account.name);
    Ok(())
}

async fn suspend(args: &AccountArgs, is_suspended: bool) -> anyhow::Result<()> {
    let client = args.node.client()?;
    let state = if is_suspended { "account suspended" } else { "account activated" };
    let request = SuspendRequest {
        author: user_name(),
        reason: args.reason.text(state),
        name: args.name.clone(),
        is_suspended,
    };
    let index = client.post(paths::SUSPEND_USER, &request).await?.index;
    let done = if is_suspended { "suspended" } else { "activated" };
    println!("{done} account {} at log index {index}", args.name);
    Ok(())
}

async fn reset_factors(args: &AccountArgs) -> anyhow::Result<()> {
    let client = args.node.client()?;
    let request = args.request("2FA reset");
    let index = client.post(paths::RESET_FACTORS, &request).await?.index;
    println!(
        "removed the 2FA methods and sessions of {} at log index {index}; the password alone is \
         now enough to log in",
        args.name
    );
    Ok(())
}

async fn delete(args: &AccountArgs) -> anyhow::Result<()> {
    let client = args.node.client()?;
    let request = args.request("account deleted");
    let index = client.post(paths::DELETE_USER, &request).await?.index;
    println!("deleted account {} at log index {index}", args.name);
    Ok(())
}

impl AccountArgs {
    fn request(&self, action: &str) -> UserRequest {
        UserRequest {
            author: user_name(),
            reason: self.reason.text(action),
            name: self.name.clone(),
        }
    }
}

impl PasswordArgs {
    fn password(&self) -> anyhow::Result<String> {
        match &self.password_file {
            Some(file) => Ok(read_secret("--password-file", file)?),
            None => Ok(new_password()),
        }
    }

    /// Prints the result. A generated password is the only output on stdout, so that scripts can
    /// capture it.
    fn print_result(&self, action: &str, index: u64, password: &str) {
        let done = format!("{action} {} at log index {index}", self.account.name);
        if self.password_file.is_some() {
            println!("{done}");
        } else {
            eprintln!("{done}; the password cannot be shown again:");
            println!("{password}");
        }
    }
}
