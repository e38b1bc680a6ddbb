//! Checks that the access table matches the ledger, both in who may use each path and in which
//! paths move funds.
//!
//! Roles are not compared here: the panel's check reads them from the table, and `users::operators`
//! tests it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use prost::Message;
use protox::prost_reflect::{DescriptorPool, DynamicMessage, Value};
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::access::{Access, Effect, PATHS, Path, path_of};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::apply_entry;
use raftpool_ledger::view::{Accounts, LedgerView};
use raftpool_ledger::weights::MINERS_PER_STEP;
use raftpool_ledger::{COMMAND_VERSION, EntryContext};

use super::commands::owner_change;
use super::pool::{HOLDER, Pool, REWARD};
use super::settings::with_altered_field;
use crate::users::fixture::*;

/// A command with empty fields for every row that is not a field.
pub static BLANKS: LazyLock<BTreeMap<&str, Body>> = LazyLock::new(|| {
    let pause = |until_reconciled| PausePayouts {
        paused: true,
        until_reconciled,
        ..PausePayouts::default()
    };
    let cases = [
        Body::PausePayouts(pause(false)),
        Body::PausePayouts(pause(true)),
        Body::HoldAddress(HoldAddress { kind: StopKind::WalletMove.into(), ..Default::default() }),
        Body::SettleBlock(SettleBlock { reason: "test".into(), ..SettleBlock::default() }),
        pause_gateway(Provider::Paypal, true),
        Body::PauseGateway(PauseGateway { until_reconciled: true, ..PauseGateway::default() }),
        resolve_sale(0, SaleState::Reserved, SaleState::Returned),
        sample_price("USD", 1, 0),
        // An empty address would match an unset payee.
        as_user("", Change::UnfollowAddress("b".into())),
    ];
    let schema = schema();
    let bodies = variants::<Command>(&schema, "Command")
        .into_iter()
        .filter_map(|command| command.body)
        .chain(variants(&schema, "ByUser").into_iter().map(Body::ByUser))
        .chain(variants(&schema, "ManageUser").into_iter().map(Body::ManageUser))
        .chain(cases);
    let named = bodies.filter_map(|body| Some((path_of(&body)?.name, body)));
    named.collect()
});

fn schema() -> DescriptorPool {
    let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../../proto/proto");
    protox::Compiler::new([directory])
        .unwrap()
        .open_file("command.proto")
        .unwrap()
        .descriptor_pool()
}

/// Returns the message once for each field of its `oneof`, set to an empty value.
fn variants<M: Message + Default>(schema: &DescriptorPool, name: &str) -> Vec<M> {
    let descriptor = schema.get_message_by_name(&format!("raftpool.command.v1.{name}")).unwrap();
    let oneof = descriptor.oneofs().next().unwrap();
    let variant = |field| {
        let mut message = DynamicMessage::new(descriptor.clone());
        message.set_field(&field, Value::default_value_for_field(&field));
        message.transcode_to().unwrap()
    };
    oneof.fields().map(variant).collect()
}

/// Returns the row of a command, unwrapping an operator's command first.
pub fn row_of(body: &Body) -> Option<Path> {
    match body {
        Body::ByOperator(outer) => path_of(outer.command.as_ref()?.body.as_ref()?),
        body => path_of(body),
    }
}

/// Returns the name of a command's row and its observed effect on the accounts. Panics if the
/// effect exceeds the declared one.
pub fn observe(
    row: Option<Path>,
    before: &Accounts,
    after: &Accounts,
) -> Option<(&'static str, Effect)> {
    let outflows =
        |it: &Accounts| (it.paid_atomic, it.sold_atomic, it.network_fees_atomic, it.losses_atomic);
    let observed = if outflows(before) != outflows(after) {
        Effect::Payment
    } else if before != after {
        Effect::Transfer
    } else {
        Effect::Neutral
    };
    let declared = row.map_or(Effect::Neutral, |row| row.effect);
    assert!(observed <= declared, "{row:?} caused a {observed:?}");
    Some((row?.name, observed))
}

pub fn is_setting(path: &Path) -> bool {
    let message = path.name.split_once('.').map(|parts| parts.0);
    matches!(message, Some("Settings" | "Incentives" | "GatewaySettings"))
}

#[test]
fn every_row_is_reached_by_a_command() {
    for path in PATHS {
        let is_field = is_setting(path) || path.name.starts_with("ChangeByOwner.");
        assert_eq!(BLANKS.contains_key(path.name), !is_field, "{path:?}");
    }
}

#[test]
fn rows_move_funds_exactly_as_declared() {
    let mut pool = Pool::new(COMMAND_VERSION, false, 0);
    use_rare_paths(&mut pool);
    let mut state = MemoryState::default();
    let accounts = |state: &MemoryState| LedgerView::new(state).accounts().unwrap();
    for (command, index) in crate::golden::recorded().iter().zip(1..) {
        let before = accounts(&state);
        apply_entry(&mut state, EntryContext { index, term: 1 }, command).unwrap();
        let row = row_of(command.body.as_ref().unwrap());
        pool.effects.extend(observe(row, &before, &accounts(&state)));
    }
    for path in PATHS.iter().filter(|path| path.effect >= Effect::Transfer) {
        assert!(pool.effects.contains(&(path.name, path.effect)), "{path:?}");
    }
}

/// Exercises the paths that move no funds in the recorded log.
fn use_rare_paths(pool: &mut Pool) {
    let (backup, sale) = loop {
        let backup = pool.ledger.state.clone();
        pool.round();
        if let Some(sale) = pool.ledger.view().open_sales().unwrap().pop() {
            break (backup, sale);
        }
        assert!(pool.counts.rounds < 20);
    };
    let current = std::mem::replace(&mut pool.ledger.state, backup);
    assert!(pool.run(pause_gateway(Provider::Paypal, true)));
    assert!(pool.run(record_sale(&sale, SaleState::Paid)));
    pool.ledger.state = current;
    pool.round();
    assert!(pool.run(note_refund(sale.id, 100)));
    assert!(pool.run(settle_refund(sale.id, 100, Account::Bought)));
    let next_id = sale.id + 1;
    while pool.ledger.view().sale(next_id).unwrap().is_none() {
        pool.round();
        assert!(pool.counts.rounds < 20);
    }
    assert!(pool.run(resolve_sale(next_id, SaleState::Reserved, SaleState::Returned)));

    let share = |number| sample_share(&format!("m{number}"), 1, 1_000);
    let shares = (0..=MINERS_PER_STEP).map(share).collect();
    assert!(pool.run(credit_shares(pool.ledger.index, shares)));
    assert!(pool.run(record_block([1; 32], 100, share(0))));
    assert!(pool.run(settle_block([1; 32], REWARD, 100)));
    assert!(pool.run(distribute_block([1; 32])));
    assert!(pool.run(record_block([2; 32], 101, share(0))));
    assert!(pool.run(settle_block([2; 32], REWARD, 101)));
    assert!(pool.run(distribute_blocks(1)));
}

/// Returns the holder's read-only link, API token, old session and fresh session, and a wallet
/// session.
fn credentials(pool: &mut Pool) -> [Vec<u8>; 5] {
    assert!(pool.log_in(HOLDER, CredentialKind::Session, "old"));
    for (kind, text) in [(CredentialKind::ReadLink, "link"), (CredentialKind::ApiToken, "token")] {
        let change = Change::CreateCredential(sample_credential(kind, text));
        assert!(pool.run(as_user("old", change)));
    }
    pool.ledger.now_ms += HOUR_MS;
    assert!(pool.log_in(HOLDER, CredentialKind::Session, "fresh"));
    let wallet = pool.sign("a").owner_session_hash;
    [hash("link"), hash("token"), hash("old"), hash("fresh"), wallet]
}

#[test]
fn credential_permissions_match_the_table() {
    let mut pool = Pool::new(COMMAND_VERSION, false, 0);
    let credentials = credentials(&mut pool);
    for path in PATHS {
        let expected = match path.access {
            Access::ReadOnly => [true, true, true, true, false],
            Access::ApiToken => [false, true, true, true, false],
            Access::Session => [false, false, true, true, false],
            Access::FreshSession => [false, false, false, true, false],
            Access::OwnerSession => [false, false, true, true, true],
            Access::FreshOwnerSession => [false, false, false, true, true],
            Access::WalletSession => [false, false, false, false, true],
            _ => continue,
        };
        let is_admitted = |credential: Vec<u8>| {
            let body = owner_change(path.name, "a", &credential, true);
            let body = body.unwrap_or_else(|| match BLANKS[path.name].clone() {
                Body::ByUser(command) => {
                    Body::ByUser(ByUser { credential_hash: credential, ..command })
                }
                other => panic!("{other:?} carries no credential"),
            });
            let is_by_user = matches!(body, Body::ByUser(_));
            let command = raftpool_ledger::compose("test", pool.ledger.now_ms, body);
            match pool.ledger.view().preview_rejection(&command).unwrap() {
                Some(Rejection::User(SessionExpired | SessionNeeded | StepUpNeeded)) => false,
                // For `OwnAddress`, this rejects the empty signature and not the credential.
                Some(Rejection::OwnerSessionExpired) => is_by_user,
                _ => true,
            }
        };
        assert_eq!(credentials.clone().map(is_admitted), expected, "{path:?}");
    }
}

#[test]
fn one_owner_cannot_replace_the_default_cap_of_regions() {
    for (version, is_accepted) in [(18, true), (19, false)] {
        let mut pool = Pool::new(version, false, 0);
        assert!(pool.run(create_user(10, "ann", Role::Owner)));
        assert!(pool.log_in(10, CredentialKind::PanelSession, "ann"));
        let raised = Settings { mining_only_hashrate_max: u64::MAX, ..pool.settings() };
        assert_eq!(pool.run_as("ann", as_operator("ann", change_settings(raised))), is_accepted);
    }
}

#[test]
fn owner_settings_permissions_match_the_table() {
    let mut pool = Pool::new(COMMAND_VERSION, false, 0);
    assert!(pool.run(create_user(10, "ann", Role::Owner)));
    assert!(pool.log_in(10, CredentialKind::PanelSession, "ann"));
    let current = Settings { mining_only_hashrate_max: 2_000, ..pool.settings() };
    assert!(pool.run(change_settings(current.clone())));
    let now_ms = pool.ledger.now_ms;
    let is_accepted = |body| {
        let command = raftpool_ledger::compose("ann", now_ms, body);
        pool.ledger.view().preview_rejection(&command).unwrap().is_none()
    };
    for path in PATHS.iter().filter(|path| is_setting(path)) {
        let candidates = [0, 1].map(|choice| with_altered_field(&current, path.name, choice));
        let changes = candidates.into_iter().filter(|it| *it != current);
        let valid = changes.map(change_settings);
        let valid = valid.filter(|body| is_accepted(body.clone()));
        let in_panel = Vec::from_iter(valid.map(|body| is_accepted(as_operator("ann", body))));
        let observed = if in_panel.is_empty() {
            Access::Node
        } else if in_panel.contains(&false) {
            Access::RestrictedOwner
        } else {
            Access::Operator(Role::Owner)
        };
        assert_eq!(observed, path.access, "{path:?}");
    }
}
