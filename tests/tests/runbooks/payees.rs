//! Addresses that the pool cannot pay are never credited (guarantee P9).

use anyhow::{Result, ensure};
use raftpool_chain::{Address, Network};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::scenario::{find_block, hashing_options, mine_until_paid};

use super::{check_paid_exactly, start};

/// An integrated address whose data is the number 1 as a 128-bit integer.
const WIDE: &str =
    "xet:w6pfeud7h57j3zrtkjfyvapyef92q5wlzrcdx0vzwtpmydz6takszqqxqqqqqqqqqqqqqqqqqqqqqqqqqyvyjljx";

#[tokio::test(flavor = "multi_thread")]
async fn no_command_credits_an_address_that_the_pool_cannot_pay() -> Result<()> {
    let pool = start(hashing_options()).await?;
    find_block(&pool).await?;
    mine_until_paid(&pool).await?;
    let plain = Address::parse(&pool.network.addresses.pool_address, Network::Devnet)?;
    let own = Address::with_data(*plain.public_key(), vec![0, 2, 7], Network::Devnet)?;
    let (node, file) = (&pool.node, pool.directory().join("balances.csv"));
    for (address, reason) in [(WIDE, "128-bit"), (own.as_str(), "its own wallet")] {
        std::fs::write(&file, format!("address,amount\n{address},0.001\n"))?;
        let file = file.display().to_string();
        let commands: [(&[&str], &[&str]); 3] = [
            (&["miner", "adjust"], &[address, "--credit", "1"]),
            (&["pool", "withdraw-fees"], &[address, "--amount", "1"]),
            (&["import"], &[file.as_str(), "--force"]),
        ];
        for (command, options) in commands {
            let options = [options, &["--reason", "test"]].concat();
            ensure_contains(&node.cli_error(command, &options)?, reason)?;
        }
    }
    ensure!(check_paid_exactly(&pool).await? == 1);
    Ok(())
}
