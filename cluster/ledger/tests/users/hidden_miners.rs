//! Whose miners the finalization of `Rule::HiddenByDefault` hides (guarantee P20).

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::version::PUBLIC_MINERS_REASON;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Rule};

use super::fixture::*;

#[derive(Debug, Clone, Copy)]
enum Event {
    Finalize(u32),
    /// Creates the pool with Monero, or adds Monero to it, with public lists.
    Monero,
    Xelis,
    SetHidden(bool),
    SetFee,
    /// A node starts with `miners_hidden = false` in its file.
    Configured,
}
use Event::*;

fn pool(history: &[Event]) -> TestLedger {
    let mut pool = TestLedger {
        state: MemoryState::default(),
        now_ms: 1,
        author: "test".into(),
        index: 0,
        coin: CoinId::DEFAULT,
    };
    for event in history {
        let current = read(&pool, |view| view.settings().unwrap());
        let mut settings = current.clone().unwrap_or_default();
        let mut coin = pool.coin;
        let body = match *event {
            Finalize(version) => finalize_at(version, 1),
            Xelis => change_settings(sample_settings()),
            Monero => {
                coin = if current.is_some() { SAMPLE_COIN } else { CoinId::DEFAULT };
                let definition = CoinDefinition { id: coin.number(), ..sample_coin() };
                add_coin(definition, sample_coin_settings())
            }
            SetHidden(miners_hidden) => change_settings(Settings { miners_hidden, ..settings }),
            SetFee => {
                settings.pplns_fee_bps += 1;
                change_settings(settings)
            }
            Configured => Body::ChangeSettings(ChangeSettings {
                settings: current,
                reason: PUBLIC_MINERS_REASON.into(),
                replaces: None,
            }),
        };
        pool.apply_ok(body);
        pool.coin = coin;
    }
    pool
}

fn read<T>(pool: &TestLedger, read: impl FnOnce(&LedgerView<'_>) -> T) -> T {
    pool.view().in_coin(pool.coin, read)
}

fn is_hidden(pool: &TestLedger) -> bool {
    read(pool, |view| view.are_miners_hidden().unwrap())
}

fn restore(version: u32) -> Body {
    Body::RecordRestore(RecordRestore { version, reason: "test".into(), ..Default::default() })
}

#[test]
fn monero_miners_are_hidden_unless_an_operator_has_chosen_public_lists() {
    let histories: [(&[Event], bool); 13] = [
        (&[Finalize(16), Monero], true),
        (&[Finalize(16), Xelis, Monero], true),
        (&[Finalize(16), Monero, Finalize(17), SetFee, Finalize(18), SetFee], true),
        (&[Finalize(16), Xelis, Monero, Finalize(18), SetFee], true),
        // The ledger no longer knows when version 17 began.
        (&[Finalize(16), Xelis, Finalize(17), Monero, Finalize(18)], true),
        (&[Finalize(16), Xelis], false),
        (&[Finalize(16), Monero, Finalize(17), SetHidden(true), SetHidden(false), SetFee], false),
        (&[Finalize(16), Xelis, Monero, Finalize(18), SetHidden(true), SetHidden(false)], false),
        (&[Finalize(16), Monero, Finalize(18), Configured, SetFee], false),
        (&[Finalize(16), Xelis, Monero, Configured], false),
        (&[Finalize(17), Monero, Finalize(18)], false),
        (&[Finalize(17), Xelis, Monero, Finalize(18)], false),
        (&[Finalize(16), Xelis, Finalize(18), Monero], false),
    ];
    for (history, expected) in histories {
        let raises: [fn(u32) -> Body; 2] = [|version| finalize_at(version, 1), restore];
        for raise in raises {
            let hidden = [Rule::HiddenByDefault.version() - 1, COMMAND_VERSION].map(|version| {
                let mut pool = pool(history);
                let before = read(&pool, |view| view.settings().unwrap().unwrap());
                pool.apply_ok(raise(version));
                let after = read(&pool, |view| view.settings().unwrap().unwrap());
                assert_eq!(Settings { miners_hidden: false, ..after }, before);
                is_hidden(&pool)
            });
            assert_eq!(hidden, [false, expected], "{history:?}");
        }
    }
}

#[test]
fn hiding_is_audited_concerns_only_monero_and_happens_once() {
    let mut pool = pool(&[Finalize(16), Xelis, Monero, Finalize(COMMAND_VERSION)]);
    let audited = read(&pool, |view| view.settings_before(u64::MAX, 1).unwrap().unwrap());
    assert!(audited.miners_hidden && !pool.view().are_miners_hidden().unwrap());
    pool.apply_ok(change_settings(sample_coin_settings()));
    pool.apply_ok(finalize_at(COMMAND_VERSION, 1));
    pool.apply_ok(restore(COMMAND_VERSION));
    assert!(!is_hidden(&pool));
}
