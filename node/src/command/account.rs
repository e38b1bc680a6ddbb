//! `raftpool account`

mod key;
mod list;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use raftpool_api::dto::panel::{
    CreateUserRequest, PasswordRequest, RoleRequest, SuspendRequest, UserRequest,
};
use raftpool_api::paths;

use crate::admin_client::AdminClient;
use crate::arguments::reason;
use crate::config::read_secret;
use crate::system::user_name;

pub(super) use key::make_key_file;

const ROLES: [&str; 5] = ["viewer", "support", "cashier", "owner", "none"];

/// Look after people's accounts: their key file, operators and roles, suspension, lost factors
///
/// Miners make their accounts in the browser; the first owner of the panel is made here. All
/// but `key` ask the running node that the configuration file describes, through the socket
/// `admin.sock` in its data directory. See `raftpool help accounts` and `raftpool help panel`;
/// the accounts of the bookkeeping are shown by `raftpool pool accounts`.
#[derive(Debug, Subcommand)]
pub(crate) enum AccountCommand {
    /// Make the file with the key that seals passwords, second factors and contacts
    ///
    /// Make it once, and copy it to every node. No backup has it.
    Key(key::KeyArgs),
    /// Make an account, such as the first owner, also while registration is closed
    Create(CreateArgs),
    /// Show accounts with their role and state
    List(list::ListArgs),
    /// Give an account a role in the panel, or take it away; the last owner stays
    Role(RoleArgs),
    /// Keep an account from logging in; its addresses mine and are paid as before
    Suspend(AccountArgs),
    /// Let an account log in that is suspended, or that waits for approval
    Resume(AccountArgs),
    /// Take authenticator app, passkeys and recovery codes away, and end the sessions
    ///
    /// The password alone then logs in: make sure of who asks for this.
    ResetFactors(AccountArgs),
    /// Give an account a new password, and end its sessions; its second factors stay
    Password(PasswordArgs),
    /// Delete an account with its groups and contacts, for good; balances stay with their addresses
    Delete(AccountArgs),
}

/// Which account, and why.
#[derive(Debug, Args)]
pub(crate) struct AccountArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// The account's name
    #[arg(value_parser = crate::arguments::name)]
    name: String,
    /// Why: one line, kept in the books for ever
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
}

/// A new account.
#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Its name and password
    #[command(flatten)]
    new: PasswordArgs,
    /// What it may do in the panel
    #[arg(long, default_value = "none", value_parser = ROLES, ignore_case = true)]
    role: String,
}

/// Whose password, and which.
#[derive(Debug, Args)]
pub(crate) struct PasswordArgs {
    /// Which account, and why
    #[command(flatten)]
    account: AccountArgs,
    /// File with its password; without it one is made, and printed this once
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

/// Whose role, and which.
#[derive(Debug, Args)]
pub(crate) struct RoleArgs {
    /// Which account, and why
    #[command(flatten)]
    account: AccountArgs,
    /// What it may do in the panel from now on
    #[arg(value_parser = ROLES, ignore_case = true)]
    role: String,
}

pub(super) async fn execute(command: &AccountCommand) -> anyhow::Result<ExitCode> {
    match command {
        AccountCommand::Key(args) => key::execute(args)?,
        AccountCommand::Create(args) => create(args).await?,
        AccountCommand::List(args) => list::execute(args).await?,
        AccountCommand::Role(args) => set_role(args).await?,
        AccountCommand::Suspend(args) => suspend(args, true).await?,
        AccountCommand::Resume(args) => suspend(args, false).await?,
        AccountCommand::ResetFactors(args) => reset_factors(args).await?,
        AccountCommand::Password(args) => set_password(args).await?,
        AccountCommand::Delete(args) => delete(args).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// 96 random bits, in groups that can be typed.
pub(super) fn new_password() -> String {
    rand::random::<[[u8; 3]; 4]>().map(hex::encode).join("-")
}

async fn create(CreateArgs { new, role }: &CreateArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&new.account.config)?;
    let request = CreateUserRequest {
        author: user_name(),
        reason: reason(new.account.reason.as_deref(), "account made"),
        name: new.account.name.clone(),
        password: new.password()?,
        role: Some(role.clone()),
    };
    let index = client.post(paths::CREATE_USER, &request).await?.index;
    new.tell("has an account", index, &request.password);
    Ok(())
}

async fn set_password(args: &PasswordArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.account.config)?;
    let request = PasswordRequest {
        author: user_name(),
        reason: reason(args.account.reason.as_deref(), "password set"),
        name: args.account.name.clone(),
        password: args.password()?,
    };
    let index = client.post(paths::SET_PASSWORD, &request).await?.index;
    args.tell("has a new password", index, &request.password);
    Ok(())
}

async fn set_role(RoleArgs { account, role }: &RoleArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&account.config)?;
    let request = RoleRequest {
        author: user_name(),
        reason: reason(account.reason.as_deref(), "role set"),
        name: account.name.clone(),
        role: Some(role.clone()),
    };
    let index = client.post(paths::SET_ROLE, &request).await?.index;
    println!(
        "the role of {} is {role} since log index {index}",
        account.name
    );
    Ok(())
}

async fn suspend(args: &AccountArgs, is_suspended: bool) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let state = if is_suspended { "suspended" } else { "let in" };
    let request = SuspendRequest {
        author: user_name(),
        reason: reason(args.reason.as_deref(), state),
        name: args.name.clone(),
        is_suspended,
    };
    let index = client.post(paths::SUSPEND_USER, &request).await?.index;
    println!("{} is {state} since log index {index}", args.name);
    Ok(())
}

async fn reset_factors(args: &AccountArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let request = args.request("factors taken away");
    let index = client.post(paths::RESET_FACTORS, &request).await?.index;
    println!(
        "{} has no second factor and no session since log index {index}: its password alone logs in",
        args.name
    );
    Ok(())
}

async fn delete(args: &AccountArgs) -> anyhow::Result<()> {
    let client = AdminClient::of(&args.config)?;
    let request = args.request("account deleted");
    let index = client.post(paths::DELETE_USER, &request).await?.index;
    println!("{} is deleted since log index {index}", args.name);
    Ok(())
}

impl AccountArgs {
    fn request(&self, action: &str) -> UserRequest {
        UserRequest {
            author: user_name(),
            reason: reason(self.reason.as_deref(), action),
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

    /// A password that was made here goes alone to standard output, so that a script gets nothing else.
    fn tell(&self, what: &str, index: u64, password: &str) {
        let done = format!("{} {what} since log index {index}", self.account.name);
        if self.password_file.is_some() {
            println!("{done}");
        } else {
            eprintln!("{done}; the password cannot be shown again:");
            println!("{password}");
        }
    }
}
