//! Follows the advice about a damaged or outdated CA.

use std::fs;

use anyhow::{Context, Result};
use raftpool_tests::command::{ensure_contains, run_cli};
use raftpool_tests::wait;

use crate::ci::join::certificates::{
    ROTATE, STATUS, advised, issue_arguments, path, printed, start_three_voters,
};

#[tokio::test(flavor = "multi_thread")]
async fn node_with_a_damaged_or_outdated_ca_names_the_file_and_a_working_remedy() -> Result<()> {
    let (pool, second, third) = start_three_voters().await?;
    let (node, current) = (&pool.node, pool.directory().join("data/ca"));
    for name in ["data/certificate.pem", "data/ca/history", "data/ca/ca.pem"] {
        node.retry_cli(ROTATE, &[]).await?;
        third.kill().await;
        let mut bytes = fs::read(path(&third, name))?;
        bytes[40] ^= 1;
        fs::write(path(&third, name), bytes)?;
        let advice = third.start_expecting_failure().await?;
        ensure_contains(&advice, name)?;
        run_cli(&advised(&advice, "cluster issue", &current)?)?;
        if let Some((_, rest)) = advice.split_once("and then move ") {
            fs::remove_dir_all(rest.split_once(" away").context("no directory")?.0)?;
        }
        third.start(&[]).await?;
        ensure_contains(&node.retry_cli(STATUS, &[]).await?, "is healthy")?;
    }

    // The disk returns to before the first rotation.
    second.kill().await;
    fs::remove_dir_all(path(&second, "data/ca"))?;
    fs::remove_file(path(&second, "data/certificate.pem"))?;
    second.start(&[]).await?;
    let cause = format!("not signed by a CA in {}", path(&second, "certificates/ca.pem").display());
    wait::until_ok("both sides explain", || async {
        ensure_contains(&second.log(), &cause)?;
        ensure_contains(&printed(&second, STATUS)?, &cause)?;
        ensure_contains(&printed(node, STATUS)?, "run `raftpool cluster issue` for that node")
    })
    .await?;
    run_cli(&[&issue_arguments(&current, &second, "2")[..], &["--with-ca".to_owned()]].concat())?;
    ensure_contains(&node.retry_cli(STATUS, &[]).await?, "is healthy")
}
