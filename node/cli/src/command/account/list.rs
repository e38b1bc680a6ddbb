//! `raftpool account list`

use clap::Args;
use raftpool_api::accounts::admin_types::UserRow;
use raftpool_api::paths;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::ago;
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::Report;

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// List only accounts whose name starts with this text, or that track this address
    #[arg(long, value_name = "TEXT", value_parser = crate::arguments::name)]
    search: Option<String>,
    /// List only accounts that have a role
    #[arg(long)]
    operators: bool,
}

pub(super) async fn execute(args: &ListArgs) -> anyhow::Result<Report> {
    let rows = fetch_all(args).await?;
    let text = if rows.is_empty() { "no accounts".into() } else { describe(&rows, now_ms()) };
    Ok(Report::new(text, json!({ "items": rows })))
}

pub(super) fn role_of(row: &UserRow) -> &str {
    row.role.as_ref().map_or("none", |role| role.as_str())
}

pub(super) fn state_of(row: &UserRow) -> &'static str {
    match (row.is_suspended, row.is_pending) {
        (_, true) => "pending",
        (true, false) => "suspended",
        (false, false) => "active",
    }
}

async fn fetch_all(args: &ListArgs) -> anyhow::Result<Vec<UserRow>> {
    let client = args.node.client()?;
    let (mut rows, mut after) = (Vec::new(), None::<String>);
    loop {
        let mut request = paths::USERS.with("limit", PAGE_SIZE);
        for (name, value) in [
            ("search", args.search.as_deref()),
            ("operators", args.operators.then_some("1")),
            ("after", after.as_deref()),
        ] {
            if let Some(value) = value {
                request = request.with(name, value);
            }
        }
        let page = client.get(request).await?.value.users;
        rows.extend(page.items);
        after = page.next_after;
        if after.is_none() {
            return Ok(rows);
        }
    }
}

fn describe(rows: &[UserRow], now_ms: u64) -> String {
    let width = rows.iter().map(|row| row.name.len()).fold(4, usize::max);
    let line = |[name, role, state, factor, created]: [&str; 5]| {
        format!("{name:<width$}  {role:<7}  {state:<9}  {factor:<3}  {created}\n")
    };
    let mut text = line(["NAME", "ROLE", "STATE", "2FA", "CREATED"]);
    for row in rows {
        let role = row.role.as_ref().map_or("-", |role| role.as_str());
        let factor = if row.has_second_factor { "yes" } else { "no" };
        text += &line([&row.name, role, state_of(row), factor, &ago(row.created_at_ms, now_ms)]);
    }
    text
}
