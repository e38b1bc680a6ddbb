//! Restoring a backup that predates blocks and payouts, also to integrated addresses and under PPS.

use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use raftpool_payout::AlarmKind;
use raftpool_raft::certified_name;
use raftpool_tests::command::{ensure_contains, run};
use raftpool_tests::processes::{MINERS, Pool};
use raftpool_tests::scenario::{
    PoolView, atomic, executed, find_block, hashing_options, mine_until, mine_until_paid,
};
use raftpool_tests::wait;
use raftpool_xelis_chain::{Address, Network};
use serde_json::{Value, json};

use crate::fixtures::runbooks::{
    alarm, check_paid_exactly, follow_runbook, mine_block, restore_procedure, run_all, send_coins,
    start, wallet_atomic,
};

/// Returns three addresses of one exchange: plain, with a 32-bit deposit ID, and with a long memo.
fn addresses() -> Result<[String; 3]> {
    let key = *Address::parse(MINERS[1], Network::Devnet)?.public_key();
    let memo = [&[0, 1, 255][..], &[b'm'; 255]].concat();
    let with = |data| anyhow::Ok(Address::with_data(key, data, Network::Devnet)?.to_string());
    Ok([with(Vec::new())?, with(vec![0, 4, 0, 0, 0, 7])?, with(memo)?])
}

/// Mines one share for each address. Each share is a block.
async fn mine(pool: &Pool, password: &str) -> Result<()> {
    mine_with(pool, &addresses()?, password).await
}

async fn mine_with(pool: &Pool, addresses: &[String], password: &str) -> Result<()> {
    for address in addresses {
        let mut miner = pool.node.connect_miner(address, "rig", password).await?;
        mine_block(pool, &mut miner).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
    }
    Ok(())
}

async fn paid_to_each(pool: &Pool) -> Result<Vec<u128>> {
    paid_to(pool, &addresses()?).await
}

async fn paid_to(pool: &Pool, addresses: &[String]) -> Result<Vec<u128>> {
    let mut paid_to_each = Vec::new();
    for address in addresses {
        let miner = pool.api(&format!("/api/v1/miners/{address}")).await?;
        paid_to_each.push(atomic(&miner["paid_atomic"]).context("paid")?);
    }
    Ok(paid_to_each)
}

#[tokio::test(flavor = "multi_thread")]
async fn integrated_addresses_keep_their_data_and_separate_balances() -> Result<()> {
    let pool = start(hashing_options()).await?;
    mine(&pool, "x").await?;
    // The audit compares the ledger with the on-chain payments for each combination of key and
    // data.
    check_paid_exactly(&pool).await?;
    let paid = paid_to_each(&pool).await?;
    ensure!(paid[0] > paid[1] && paid[1] > paid[2] && paid[2] > 0, "{paid:?}");
    let own = Address::parse(&pool.network.addresses.pool_address, Network::Devnet)?;
    let own = own.with_json(&json!(7), Network::Devnet).context("an address")?;
    let login = pool.node.connect_miner(own.as_str(), "rig", "x").await;
    ensure!(login.is_err(), "the pool would have to pay itself");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn five_commands_restore_a_pool_that_lost_paid_and_unpaid_blocks() -> Result<()> {
    let mut pool = start_with_backups().await?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    back_up(&mut pool).await?;
    let miner = format!("/api/v1/miners/{}", MINERS[0]);
    let figure = async |pool: &Pool, name: &str| {
        atomic(&pool.api(&miner).await?[name]).with_context(|| name.to_owned())
    };
    let kept = figure(&pool, "paid_atomic").await?;
    for _ in 0..2 {
        find_block(&pool).await?;
    }
    mine_until_paid(&pool).await?;
    let paid = figure(&pool, "paid_atomic").await?;
    pool.node.run_cli(&["payout", "pause"], &[])?;
    for _ in 0..2 {
        find_block(&pool).await?;
    }
    mine_until(&pool, "the blocks are settled", "/api/v1/pool", |response| {
        (response["totals"]["blocks_maturing"] == 0).then_some(())
    })
    .await?;
    let unpaid = figure(&pool, "balance_atomic").await?;
    ensure!(paid > kept && unpaid > 0);
    pool.kill_node().await;
    std::fs::remove_dir_all(pool.directory().join("data"))?;

    let commands = restore_procedure()?;
    let [restore, start, recover, simulate, resume] = commands.as_slice() else {
        bail!("expected five commands: {commands:?}");
    };
    ensure!(start.starts_with("systemctl "), "{start}");
    run_all((&pool).into(), [restore.as_str()].into_iter(), &[]).await?;
    pool.start_node(&[]).await?;
    let node = &pool.node;
    check_status_names_only_the_recovery(&pool).await?;
    let report = run(&["doctor".as_ref(), pool.config_file().as_os_str()])?.stdout;
    let report = String::from_utf8(report)?;
    ensure!(report.contains("payout recover") && !report.contains("payout resume"), "{report}");
    let early = node.cli_error(&["block", "distribute"], &["--all"])?;
    ensure_contains(&early, "reconcile the ledger first")?;
    ensure_contains(&node.usage_error(&["payout", "recover"], &[])?, "pass --yes")?;
    ensure_contains(&node.cli_error(&["payout", "resume"], &[])?, "reconcile it with the chain")?;

    let recover = format!("{recover} --yes");
    let printed = run_all((&pool).into(), [recover.as_str()].into_iter(), &[]).await?;
    ensure_contains(&printed, "recorded 4 blocks")?;
    ensure!(figure(&pool, "balance_atomic").await? == unpaid, "{printed}");
    // The previews of single blocks would each have claimed the same lost payout.
    let line = printed.lines().find(|line| line.contains("was paid before the restore"));
    let amounts = line.context("nothing was paid before")?.split_whitespace();
    let amounts = Vec::from_iter(amounts.filter_map(|it| it.replace('.', "").parse::<u128>().ok()));
    ensure!(matches!(amounts[..], [all, before] if all - before == unpaid), "{unpaid}: {printed}");
    let again = node.run_cli(&["payout", "recover"], &[])?;
    ensure_contains(&again, "no stray block awaits distribution")?;
    let printed = run_all((&pool).into(), [simulate.as_str(), resume].into_iter(), &[]).await?;
    ensure!(!printed.contains("be reconciled") && !printed.contains("not covered"), "{printed}");
    check_paid_exactly(&pool).await.map(drop)
}

async fn check_status_names_only_the_recovery(pool: &Pool) -> Result<()> {
    alarm(pool, AlarmKind::StrayBlocks).await?;
    alarm(pool, AlarmKind::UnexplainedNonce).await?;
    let config = pool.config_file();
    wait::until_ok("the status has one problem", || async {
        let output = run(&["status".as_ref(), config.as_os_str(), "--output=json".as_ref()])?;
        let status: Value = serde_json::from_slice(&output.stdout)?;
        let problems = &status["problems"];
        // The severity shows that the status includes the unknown transaction.
        ensure!(problems[0]["severity"] == "critical" && problems[2].is_null(), "{problems}");
        ensure_contains(&problems[1]["summary"].to_string(), "no operator has a notification")?;
        ensure_contains(&problems[0]["next_step"].to_string(), "payout recover")
    })
    .await
}

/// With `RAFTPOOL_TEST_LOST_BLOCKS`, this measures a large recovery.
#[tokio::test(flavor = "multi_thread")]
async fn recovery_credits_every_lost_block_and_none_to_a_newcomer() -> Result<()> {
    let count: u64 = std::env::var("RAFTPOOL_TEST_LOST_BLOCKS").map_or(Ok(40), |it| it.parse())?;
    let mut pool = start_with_backups().await?;
    find_block(&pool).await?;
    let backup = back_up(&mut pool).await?;
    pool.kill_node().await;
    let own = json!({"count": 1, "miner": pool.network.addresses.pool_address});
    for _ in 0..count {
        pool.network.control("produce_blocks", own.clone()).await?;
    }
    // The lost cluster pays after these blocks, so each of them may have to repay that.
    pool.start_node(&[]).await?;
    mine_until_paid(&pool).await?;

    let began = Instant::now();
    lose_and_restore(&mut pool, &backup).await?;
    mine_with(&pool, &[MINERS[1].to_owned()], "x").await?;
    let printed = pool.node.run_cli(&["payout", "recover"], &["--yes"])?;
    let process = pool.node.id().await.context("the node has stopped")?;
    let memory = std::fs::read_to_string(format!("/proc/{process}/status"))?;
    let peak = memory.lines().find(|line| line.starts_with("VmHWM")).context("peak memory")?;
    println!("{count} lost blocks: {:.1?}, {peak}", began.elapsed());

    ensure!(pool.api("/api/v1/pool").await?["totals"]["blocks_settled"] == count + 1);
    ensure!(!printed.contains("surplus") && !printed.contains(MINERS[1]), "{printed}");
    pool.node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    check_paid_exactly(&pool).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn restored_member_gets_a_new_id_and_certificate_and_can_invite() -> Result<()> {
    let mut pool = start_with_backups().await?;
    pool.node.replace_in_config("[node]\n", "[node]\nid = 1 # the first\n")?;
    let address = raftpool_testkit::free_address().to_string();
    pool.node.run_cli(&["cluster", "invite"], &["--address", &address])?;
    let first = back_up(&mut pool).await?;
    let certificates = pool.directory().join("certificates");
    let mut names = vec![certified_name(&certificates)?];
    pool.kill_node().await;
    ensure_contains(&pool.node.cli_error(&["backup", "restore"], &[])?, "is not empty")?;
    ensure!(certified_name(&certificates)? == names[0], "a node with data lost its certificate");

    // The second restore must not reuse the cluster ID of the first, whose certificate it finds.
    for _ in 0..2 {
        pool.kill_node().await;
        std::fs::remove_dir_all(pool.directory().join("data"))?;
        pool.node.run_cli(&["backup", "restore"], &[&first])?;
        let name = certified_name(&certificates)?;
        ensure!(name.node_id == 2 && names.iter().all(|it| it.cluster_id != name.cluster_id));
        names.push(name);
        pool.start_node(&[]).await?;
        wait::until_ok("it invites", || async { pool.node.run_cli(&["cluster", "invite"], &[]) })
            .await?;
        pool.node.run_cli(&["backup", "create"], &[])?;
    }
    ensure_contains(&std::fs::read_to_string(pool.config_file())?, "id = 2 # the first\n")
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_keeps_the_reserve_covered_and_credits_nothing_twice() -> Result<()> {
    let mut pool = start_with_backups().await?;
    pool.node.apply_settings("schemes = [\"pplns\", \"pps\"]")?;
    // A reserve below one block reward counts as exhausted.
    for _ in 0..2 {
        let amount = send_coins((&pool).into()).await?;
        follow_runbook(&pool, "ReserveLow", "Fix", &[("AMOUNT", &amount)]).await?;
    }
    mine(&pool, "scheme=pps").await?;
    find_block(&pool).await?;
    check_paid_exactly(&pool).await?;
    let backup = back_up(&mut pool).await?;

    mine(&pool, "scheme=pps").await?;
    let pplns_block = find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let paid = paid_to_each(&pool).await?;
    lose_and_restore(&mut pool, &backup).await?;

    let through = PoolView::from(&pool);
    let reconcile = ["raftpool payout reconcile --apply --reason TEXT"];
    run_all(through, reconcile.into_iter(), &[]).await?;
    ensure!(paid_to_each(&pool).await? == paid, "the payouts were charged to other addresses");
    let reserve = pool.api("/api/v1/reserve").await?;
    let reserve = atomic(&reserve["reserve"]["held_atomic"]).context("reserve")?;
    ensure!(reserve <= wallet_atomic(through).await?);
    distribute_lost_blocks(through, &pplns_block).await?;
    check_paid_exactly(&pool).await?;
    ensure!(paid_to_each(&pool).await? == paid, "somebody was paid again");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn runbook_pays_lost_solo_blocks_to_their_finder_once() -> Result<()> {
    let mut pool = start_with_backups().await?;
    let find_solo = async |pool: &Pool| {
        mine_with(pool, &[MINERS[1].to_owned()], "scheme=solo").await?;
        let blocks = pool.api("/api/v1/blocks?limit=1").await?;
        blocks["items"][0]["hash"].as_str().map(str::to_owned).context("hash")
    };
    find_solo(&pool).await?;
    find_block(&pool).await?;
    let backup = back_up(&mut pool).await?;
    let paid_block = find_solo(&pool).await?;
    mine_until_paid(&pool).await?;
    pool.node.run_cli(&["payout", "pause"], &[])?;
    let unpaid_block = find_solo(&pool).await?;
    find_block(&pool).await?;
    pool.network.produce_blocks(10).await?;
    lose_and_restore(&mut pool, &backup).await?;

    let question = pool.node.cli_error(&["payout", "recover"], &["--yes"])?;
    ensure_contains(&question, "each solo block to its finder")?;
    ensure_contains(&question, "pass --scheme pplns or --scheme pps,")?;
    for hash in [&paid_block, &unpaid_block] {
        let values = [("HASH", hash.as_str()), ("ADDRESS", MINERS[1])];
        follow_runbook(&pool, "recovery/RestoreFromBackup", "Solo blocks", &values).await?;
    }
    pool.node.run_cli(&["payout", "recover"], &["--yes", "--scheme", "pplns"])?;
    pool.node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    check_paid_exactly(&pool).await?;
    // The five blocks have almost equal rewards, and three of them are solo.
    let (received, _) = executed(&pool.network).await?;
    let solo_percent = 100 * received[MINERS[1]] / received.values().sum::<u128>();
    ensure!((59..=60).contains(&solo_percent), "{received:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn guessed_payees_are_marked_and_ambiguous_ones_must_be_named() -> Result<()> {
    let key = *Address::parse(MINERS[1], Network::Devnet)?.public_key();
    let with = |data| anyhow::Ok(Address::with_data(key, data, Network::Devnet)?.to_string());
    let narrow = with(vec![0, 3, 0x12, 0x67])?;
    let wide = with(vec![0, 5, 0, 0, 0, 0, 0, 0, 0x12, 0x67])?;
    let map = with(vec![2, 1, 1, 2, b'i', b'd', 0, 2, 9])?;
    let addresses = [narrow, wide, map];
    let mut pool = start_with_backups().await?;
    mine_with(&pool, &addresses[..2], "x").await?;
    check_paid_exactly(&pool).await?;
    let backup = back_up(&mut pool).await?;
    let kept = pool.api("/api/v1/pool").await?["totals"]["payouts"].as_u64();
    mine_with(&pool, &addresses, "x").await?;
    mine_until_paid(&pool).await?;
    let paid = paid_to(&pool, &addresses).await?;
    let mut options = Vec::from(["--apply", "--reason", "lost"].map(String::from));
    for address in &addresses[..2] {
        let payouts = pool.api(&format!("/api/v1/miners/{address}/payouts")).await?;
        let payouts = payouts["items"].as_array().context("payouts")?.iter();
        for lost in payouts.filter(|it| it["payout"]["id"].as_u64() > kept) {
            let hash = lost["payout"]["tx_hash"].as_str().context("hash")?;
            let amount = atomic(&lost["transfer_atomic"]).context("amount")?;
            options.push(format!("--paid={hash}:{address}:{amount}atomic"));
        }
    }
    let printed = lose_and_restore(&mut pool, &backup).await?;
    ensure!(printed.contains("payment destinations") && printed.contains("bought coins"));

    let (command, options) =
        (["payout", "reconcile"], Vec::from_iter(options.iter().map(|it| &**it)));
    let preview = ["raftpool payout reconcile"].into_iter();
    let preview = run_all(PoolView::from(&pool), preview, &[]).await?;
    for expected in [
        format!("candidate: {}", addresses[0]),
        format!("candidate: {}", addresses[1]),
        r#"guessed from the data {"id":9}"#.to_owned(),
    ] {
        ensure!(preview.contains(&expected), "{preview}");
    }
    let rejection = pool.node.cli_error(&command, &options[..3])?;
    ensure!(rejection.contains("cannot be identified"), "{rejection}");
    pool.node.run_cli(&command, &options)?;
    ensure!(paid_to(&pool, &addresses).await? == paid);
    Ok(())
}

async fn start_with_backups() -> Result<Pool> {
    let mut pool = start(hashing_options()).await?;
    let backups = pool.directory().join("backups");
    let section = format!("[backup]\ndirectory = {backups:?}\nafter_payouts = false\n");
    pool.node.append_to_config(&section)?;
    pool.stop_node().await;
    pool.start_node(&[]).await?;
    Ok(pool)
}

async fn back_up(pool: &mut Pool) -> Result<String> {
    pool.stop_node().await;
    pool.node.run_cli(&["backup", "create"], &[])?;
    let listed = pool.node.run_cli(&["backup", "list"], &[])?;
    let newest = listed.lines().rfind(|line| line.contains(": complete, "));
    let backup = newest.and_then(|line| line.split(':').next()).context("a backup")?.to_owned();
    pool.start_node(&[]).await?;
    Ok(backup)
}

/// Kills the node and restores the backup into a new data directory. Returns the output of `backup
/// restore`.
async fn lose_and_restore(pool: &mut Pool, backup: &str) -> Result<String> {
    pool.kill_node().await;
    pool.node.replace_in_config("data_directory = \"data\"", "data_directory = \"restored\"")?;
    let printed = pool.node.run_cli(&["backup", "restore"], &[backup])?;
    pool.start_node(&[]).await?;
    Ok(printed)
}

async fn distribute_lost_blocks(pool: PoolView<'_>, pplns_block: &str) -> Result<()> {
    while !alarm(pool, AlarmKind::StrayBlocks).await?.contains("4 blocks") {}
    let payouts = pool.node.api("/api/v1/pool").await?["totals"]["payouts"].clone();
    let listed = pool.node.run_cli_json(&["block", "list-stray"], &[])?;
    let blocks = listed["blocks"].as_array().context("blocks")?.iter();
    for block in blocks.filter(|block| block["acknowledged_by"].is_null()) {
        let hash = block["hash"].as_str().context("hash")?;
        if hash != pplns_block {
            let to_reserve = [hash, "--scheme", "pps", "--apply", "--reason", "lost"];
            pool.node.run_cli(&["block", "distribute"], &to_reserve)?;
        }
    }
    let question = pool.node.cli_error(&["payout", "recover"], &["--yes"])?;
    ensure!(question.contains(" % pps") && question.contains(" % pplns"), "{question}");
    ensure!(!question.contains("solo"), "{question}");
    let printed = pool.node.run_cli(&["payout", "recover"], &["--yes", "--scheme", "pplns"])?;
    ensure_contains(&printed, "was paid before the restore")?;
    pool.node.run_cli(&["payout", "resume"], &["--pause=restore"])?;
    mine_until_paid(pool).await?;
    let now = &pool.node.api("/api/v1/pool").await?["totals"]["payouts"];
    ensure!(*now == payouts, "a lost block was paid twice");
    Ok(())
}
