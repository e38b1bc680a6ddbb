//! Fixed seeds of the simulation. A seed always runs the same way, so none fails by chance.

use std::process::Command;

/// Returns whether the run passed, and its event log.
fn run(arguments: &str) -> (bool, String) {
    // The full suite names an optimised build.
    let program = std::env::var_os("RAFTPOOL_SIM_BINARY");
    let mut command = Command::new(program.unwrap_or(env!("CARGO_BIN_EXE_raftpool-sim").into()));
    let output = command.args(arguments.split(' ')).output().expect("the simulation starts");
    let log = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    (output.status.success(), log.into_owned())
}

#[test]
fn seed_replays_exactly() {
    let events = || {
        let (_, log) = run("--seed=2 --log=info,openraft=off");
        // openraft logs real times, and some lines contain the run's directory or CPU time.
        let lines = log.lines().filter(|it| !it.contains("raftpool-sim-") && !it.contains("CPU"));
        lines.map(str::to_owned).collect::<Vec<_>>()
    };
    let (first, second) = (events(), events());
    assert!(first.iter().any(|line| line.contains("digest")), "{first:#?}");
    first.iter().zip(&second).for_each(|(first, second)| assert_eq!(first, second));
    assert_eq!(first.len(), second.len());
}

macro_rules! passes {
    ($($name:ident: $arguments:literal,)*) => {$(
        #[test]
        fn $name() {
            let (has_passed, log) = run($arguments);
            assert!(has_passed, "{log}");
            println!("{log}");
        }
    )*};
}

mod quick {
    use super::run;

    passes! {
        guarantees_hold_for_a_process_fault: "--seed=0",
        guarantees_hold_for_a_network_fault: "--seed=7",
        guarantees_hold_for_one_node: "--nodes=1 --seeds=4 --jobs=1",
    }
}

passes! {
    // Together with the quick ones, these seeds have every kind of fault as their lasting one.
    guarantees_hold_for_process_faults: "--seed=1 --seeds=6 --jobs=1",
    guarantees_hold_for_network_faults: "--seed=8 --seeds=5 --jobs=1",
    guarantees_hold_for_disk_and_clock_faults: "--seed=13 --seeds=4 --jobs=1",
    guarantees_hold_for_chain_faults: "--seed=17 --seeds=8 --jobs=1",
    guarantees_hold_for_operator_actions: "--seed=25 --seeds=6 --jobs=1",
    miners_earn_what_the_model_says: "--scenario=earnings --seeds=3 --jobs=1",
    ledger_equals_the_wallet_after_disasters: "--scenario=disasters --seeds=6 --jobs=1",
    side_blocks_raise_no_alarm_and_start_no_rescan: "--scenario=side-blocks",
    killing_the_leader_delays_shares_by_less_than_a_second: "--scenario=election",
    loss_of_a_leader_on_another_continent_costs_three_seconds: "--scenario=continents",
    overload_of_all_nodes_causes_no_election: "--scenario=overload",
    node_without_a_quorum_accepts_nothing_and_releases_its_miners: "--scenario=lost-majority",
    drained_leader_gives_up_its_miners_and_its_leadership: "--scenario=drain",
    add_through_a_partitioned_leader_is_completed_by_its_successor: "--scenario=interrupted-add",
    interrupted_swap_and_removal_are_finished: "--scenario=interrupted-changes",
    miners_are_paid_once_whenever_the_leader_fails: "--scenario=payout-crashes",
    pool_mines_credits_and_pays_for_400_days: "--scenario=calendar",
}

/// All 108 cases. The seeds of one test differ in the host, the direction and the size of packets.
mod host_links {
    use super::run;

    passes! {
        guarantees_hold_if_all_are_dropped: "--scenario=host-link --seed=0 --seeds=12 --jobs=1",
        guarantees_hold_if_all_are_rejected: "--scenario=host-link --seed=12 --seeds=12 --jobs=1",
        guarantees_hold_if_all_are_delayed: "--scenario=host-link --seed=24 --seeds=12 --jobs=1",
        guarantees_hold_if_new_ones_are_dropped: "--scenario=host-link --seed=36 --seeds=12 --jobs=1",
        guarantees_hold_if_new_ones_are_rejected: "--scenario=host-link --seed=48 --seeds=12 --jobs=1",
        guarantees_hold_if_new_ones_are_delayed: "--scenario=host-link --seed=60 --seeds=12 --jobs=1",
        guarantees_hold_if_old_ones_are_dropped: "--scenario=host-link --seed=72 --seeds=12 --jobs=1",
        guarantees_hold_if_old_ones_are_rejected: "--scenario=host-link --seed=84 --seeds=12 --jobs=1",
        guarantees_hold_if_old_ones_are_delayed: "--scenario=host-link --seed=96 --seeds=12 --jobs=1",
    }
}

#[test]
fn guarantees_hold_for_every_value_of_each_property_of_a_link_fault() {
    // Even seeds strike the leader, and odd ones a follower.
    for (seed, fault) in [
        (10, "Both, connections: All, is_only_large: true, effect: Drop"),
        (65, "Outbound, connections: New, is_only_large: false, effect: Delay"),
        (84, "Inbound, connections: Existing, is_only_large: false, effect: Reject"),
    ] {
        let (has_passed, log) = run(&format!("--scenario=host-link --seed={seed}"));
        assert!(has_passed && log.contains(fault), "{log}");
    }
}

#[test]
fn finds_leader_that_keeps_leading_with_a_closed_port_or_without_large_packets() {
    for seed in [0, 10] {
        let (_, log) = run(&format!("--scenario=host-link --seed={seed} --bug=keeps-leading"));
        assert!(log.contains("FAILED: P6"), "{log}");
    }
}

/// A change to any crate changes what a seed does, so each test searches for its bug. In some seeds,
/// the bug violates another guarantee first.
macro_rules! finds {
    ($($name:ident: $arguments:literal => $violation:literal,)*) => {$(
        #[test]
        fn $name() {
            let mut logs = (0..40).map(|seed| run(&format!("--seed={seed} {}", $arguments)).1);
            let violation = concat!("FAILED: ", $violation);
            assert!(logs.any(|log| log.contains(violation)), "no seed violates {}", $violation);
        }
    )*};
}

finds! {
    finds_acknowledgement_before_commit: "--bug=acknowledge-before-commit --fault=partition" => "P1",
    finds_missing_log_flush: "--bug=no-log-flush --fault=power-failure" => "P1",
    finds_double_credit: "--bug=no-duplicate-filter --fault=partition" => "P2",
    finds_send_before_store: "--bug=send-before-store" => "P3",
    finds_excessive_settlement: "--bug=settle-too-much --fault=transfer" => "P4",
    finds_wallet_surplus: "--bug=settle-too-little --fault=transfer" => "P4",
    finds_wrong_pps_rate: "--bug=wrong-rate --scenario=earnings" => "P14",
    finds_missing_wallet_failover: "--bug=no-peer-wallets --fault=dead-wallet" => "P10",
    finds_node_that_keeps_its_miners: "--bug=keeps-miners --fault=partition" => "P6",
    finds_admission_while_behind: "--bug=admits-while-behind --fault=absence" => "P6",
    finds_unnoticed_fork: "--bug=no-peer-daemons --fault=forked-daemon" => "P6",
}
