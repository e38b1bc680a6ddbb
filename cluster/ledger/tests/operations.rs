//! A command with an operation ID is applied at most once (guarantee P4).

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, Command, Operation};
use raftpool_ledger::testing::{
    MemoryCluster, add_coin, change_settings, finalize_at, move_funds, reverse_move, sample_coin,
    sample_coin_settings, sample_settings,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Outcome, Rule, compose, verify};

fn pool(version: u32) -> MemoryCluster {
    let cluster = MemoryCluster::new();
    let coin = add_coin(sample_coin(), sample_coin_settings());
    for body in [change_settings(sample_settings()), finalize_at(version, 1), coin] {
        assert!(applies(&cluster, compose("test", 1, body)));
    }
    cluster
}

fn with_id(id: &str, body: Body) -> Command {
    let operation = Operation { id: id.into(), request_digest: vec![7; 32] };
    Command { operation: Some(Box::new(operation)), ..compose("otto", 1, body) }
}

fn deposit(amount_atomic: u64) -> Body {
    move_funds(Account::Deposits, Account::Reserve, amount_atomic)
}

fn applies(cluster: &MemoryCluster, command: Command) -> bool {
    cluster.propose_now(command).unwrap().outcome == Outcome::Done
}

fn reserve_atomic(cluster: &MemoryCluster) -> u128 {
    LedgerView::new(&cluster.state()).accounts().unwrap().reserve_atomic
}

#[test]
fn id_is_used_once_for_all_commands_coins_and_times() {
    let cluster = pool(Rule::OperationIds.version());
    let index = cluster.propose_now(with_id("a", deposit(5))).unwrap().index;
    assert!(applies(&cluster, with_id("b", deposit(5))));
    let restarted = MemoryCluster::with_state(cluster.state());
    for repeat in [
        with_id("a", deposit(5)),
        with_id("a", deposit(6)),
        with_id("a", reverse_move(index)),
        Command { coin: sample_coin().id, ..with_id("a", deposit(5)) },
        Command { proposed_at_ms: 400 * 86_400_000, ..with_id("a", deposit(5)) },
    ] {
        assert!(!applies(&restarted, repeat));
    }
    assert_eq!(reserve_atomic(&restarted), 10);
    assert!(applies(&restarted, Command { coin: sample_coin().id, ..with_id("c", deposit(5)) }));
    let state = restarted.state();
    assert_eq!(LedgerView::new(&state).operation("a").unwrap().unwrap().index, index);
    assert!(LedgerView::new(&state).operation("c").unwrap().is_some());
    assert_eq!(verify(&state).unwrap(), vec![]);
}

#[test]
fn rejected_command_leaves_its_id_unused() {
    let cluster = pool(Rule::OperationIds.version());
    assert!(!applies(&cluster, with_id("a", deposit(0))));
    for invalid in [String::new(), "x".repeat(129)] {
        assert!(!applies(&cluster, with_id(&invalid, deposit(3))));
    }
    assert!(applies(&cluster, with_id("a", deposit(5))));
    assert_eq!(reserve_atomic(&cluster), 5);
}

#[test]
fn id_has_no_effect_while_a_member_may_drop_it() {
    let [new, old] = [(); 2].map(|()| pool(Rule::OperationIds.version() - 1));
    assert!(applies(&new, with_id("a", deposit(5))));
    assert!(applies(&old, compose("otto", 1, deposit(5))));
    assert_eq!(new.state().pairs(), old.state().pairs());
}
