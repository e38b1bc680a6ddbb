//! `raftpool account list`

use clap::Args;
use raftpool_api::accounts::admin_types::UserRow;
use raftpool_api::paths;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::ago;
use serde_json::json;

use crate::arguments::{OutputFormat, QueryArgs};

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    query: QueryArgs,
    /// List only accounts whose name starts with this text, or that track this address
    #[arg(long, value_name = "TEXT", value_parser = crate::arguments::name)]
    search: Option<String>,
    /// List only accounts that have a role
    #[arg(long)]
    operators: bool,
}

pub(super) async fn execute(args: &ListArgs) -> anyhow::Result<()> {
    let rows = fetch_all(args).await?;
    match args.query.output {
        OutputFormat::Json => println!("{:#}", json!({ "items": rows })),
        OutputFormat::Text if rows.is_empty() => println!("no accounts"),
        OutputFormat::Text => print_table(&rows, now_ms()),
    }
    Ok(())
}

async fn fetch_all(args: &ListArgs) -> anyhow::Result<Vec<UserRow>> {
    let client = args.query.node.client()?;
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

fn print_table(rows: &[UserRow], now_ms: u64) {
    let width = rows.iter().map(|row| row.name.len()).fold(4, usize::max);
    let print = |[name, role, state, factor, created]: [&str; 5]| {
        println!("{name:<width$}  {role:<7}  {state:<9}  {factor:<3}  {created}");
    };
    print(["NAME", "ROLE", "STATE", "2FA", "CREATED"]);
    for row in rows {
        let role = row.role.as_ref().map_or("-", |role| role.as_str());
        let state = match (row.is_suspended, row.is_pending) {
            (_, true) => "pending",
            (true, false) => "suspended",
            (false, false) => "active",
        };
        let factor = if row.has_second_factor { "yes" } else { "no" };
        print([&row.name, role, state, factor, &ago(row.created_at_ms, now_ms)]);
    }
}
