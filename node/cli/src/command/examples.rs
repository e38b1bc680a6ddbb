//! The "Examples:" sections of the help. A test in `help.rs` parses every command line in them.

pub(super) const FIRST_STEPS: &str = r"Examples:
  # Try a simulated pool, which needs no other software
  raftpool demo

  # Configure, check and start a real pool; see `raftpool help one-node`
  raftpool config init single --pool-address ADDRESS \
    --wallet http://127.0.0.1:8081 --output raftpool.toml
  raftpool doctor raftpool.toml
  raftpool run raftpool.toml";

pub(super) const STATUS: &str = r"Examples:
  # Check whether the pool works
  raftpool status

  # The same, for a script
  raftpool status --json";

pub(super) const RUN: &str = r"Examples:
  # Start a node
  raftpool run";

pub(super) const MINER: &str = r"Examples:
  # Mine on all cores
  raftpool miner --pool pool.example:5077 --address xel:MINER_ADDRESS \
    --worker rig1

  # Mine on two threads, with a failover node
  raftpool miner --pool node-1.pool.example:5077 \
    --pool node-2.pool.example:5077 --address xel:MINER_ADDRESS --threads 2

  # Show a miner's funds, and when it is paid next
  raftpool miner show xel:MINER_ADDRESS";

pub(super) const CONFIG_INIT: &str = r"Examples:
  # Configure a single-node pool
  raftpool config init single --pool-address xel:POOL_ADDRESS \
    --wallet http://127.0.0.1:8081 --output raftpool.toml

  # Configure node 2 of a cluster
  raftpool config init member --id 2 --pool-address xel:POOL_ADDRESS \
    --wallet http://127.0.0.1:8081 \
    --cluster-address node-2.pool.example:5078 \
    --peer node-1.pool.example:5078 --output raftpool.toml";

pub(super) const CONFIG_CHECK: &str = r"Examples:
  # Validate a file before you start or restart the node
  raftpool config check";

pub(super) const CLUSTER_INVITE: &str = r"Examples:
  # Expand a standalone node to three nodes
  raftpool cluster invite --count 2 \
    --address node-1.pool.example:5078 --miner-host node-1.pool.example

  # Invite a replacement for node 3
  raftpool cluster invite --replace 3

  # Invite a server in another region, which gets no secrets
  raftpool cluster invite --mining-only";

pub(super) const CLUSTER_JOIN: &str = r"Examples:
  # Paste the invitation at the prompt, and run the node as a systemd service
  raftpool cluster join - --miner-host node-2.pool.example

  # Read the invitation from a file
  raftpool cluster join - --miner-host node-2.pool.example < invitation.txt

  # Join under a host name, and run the node in this terminal
  raftpool cluster join raftpool.toml INVITATION \
    --address node-2.pool.example:5078 --miner-host node-2.pool.example";

pub(super) const CLUSTER_INIT: &str = r"Examples:
  # Bootstrap the cluster; run this on the first node only
  raftpool cluster init";

pub(super) const CLUSTER_ISSUE: &str = r"Examples:
  # Issue a certificate for node 2, with automatic renewal
  raftpool cluster issue 2 --ca authority --out certificates-2 --with-ca

  # Issue a 90-day certificate without giving the node the CA key
  raftpool cluster issue 4 --ca authority --out certificates-4 --days 90";

pub(super) const CLUSTER_ADD: &str = r"Examples:
  # Add nodes 2 and 3 as learners, then promote both to voters
  raftpool cluster add 2 node-2.pool.example:5078
  raftpool cluster add 3 node-3.pool.example:5078
  raftpool cluster promote 2 3";

pub(super) const CLUSTER_REPLACE: &str = r"Examples:
  # Replace node 3 with the new node 4
  raftpool cluster replace 3 4 node-4.pool.example:5078";

pub(super) const CLUSTER_REMOVE: &str = r"Examples:
  # Remove node 4
  raftpool cluster remove 4";

pub(super) const CLUSTER_STATUS: &str = r"Examples:
  # Show a table of all nodes
  raftpool cluster status

  # Print the status as JSON
  raftpool cluster status --output json";

pub(super) const NODE_DRAIN: &str = r"Examples:
  # Disconnect the miners over two minutes
  raftpool node drain --over 2m

  # Return the node to service
  raftpool node undrain";

pub(super) const COIN_LIST: &str = r"Examples:
  # List the coins, then show the payouts of one
  raftpool coin list
  raftpool payout status --coin monero";

pub(super) const COIN_CLOSE: &str = r#"Examples:
  # Stop mining Monero, and pay its balances
  raftpool coin close --coin monero --reason "the next fork"

  # Mine it again
  raftpool coin close --coin monero --undo --reason "upgraded""#;

pub(super) const PAYOUT_STATUS: &str = r"Examples:
  # Show the payout status
  raftpool payout status

  # Print the status as JSON
  raftpool payout status --output json";

pub(super) const PAYOUT_PAUSE: &str = r#"Examples:
  # Pause payouts, and resume them later
  raftpool payout pause --reason "wallet maintenance"
  raftpool payout resume --reason "maintenance complete""#;

pub(super) const PAYOUT_RESUME: &str = r#"Examples:
  # End your own pause
  raftpool payout resume

  # End another operator's pause, and then the audit's
  raftpool payout resume --pause 1042 --reason "agreed with ann"
  raftpool payout resume --pause audit --reason "it was our transfer""#;

pub(super) const PAYOUT_HOLD: &str = r#"Examples:
  # Hold payouts to an address, and remove the hold later
  raftpool payout hold xel:MINER_ADDRESS --reason "under review"
  raftpool payout unhold xel:MINER_ADDRESS \
    --reason "review complete""#;

pub(super) const PAYOUT_APPROVE: &str = r#"Examples:
  # Approve the open payout
  raftpool payout approve

  # Approve payout 42
  raftpool payout approve 42 --reason "amounts checked""#;

pub(super) const PAYOUT_CANCEL: &str = r#"Examples:
  # Pause payouts, then cancel the open payout
  raftpool payout pause --reason "wrong threshold"
  raftpool payout cancel --reason "wrong threshold""#;

pub(super) const GATEWAY_STATUS: &str = r"Examples:
  # Show the open sales, then approve one
  raftpool gateway status
  raftpool gateway approve 42";

pub(super) const GATEWAY_RESOLVE: &str = r#"Examples:
  # The provider lists the payment as completed
  raftpool gateway resolve 42 --as paid \
    --provider-id PAYMENT_ID --reason "listed as completed"

  # The provider confirms that it made no payment
  raftpool gateway resolve 42 --as returned \
    --reason "no payment was made""#;

pub(super) const GATEWAY_EXPORT: &str = r"Examples:
  # Print the sales of November 2026
  raftpool gateway export 2026-11";

pub(super) const POOL_SET: &str = r#"Examples:
  # Change a fee, the payout threshold and the payout interval
  raftpool pool set pplns_fee 0.9% --reason "lower PPLNS fee"
  raftpool pool set payout_threshold "0.5 XEL"
  raftpool pool set payout_interval 30m

  # Offer only PPLNS for Monero, without a confirmation prompt
  raftpool pool set schemes pplns --coin monero --yes

  # Credit the pool's fees to an address every day
  raftpool pool set fee_recipients xel:OWN_ADDRESS=100%

  # Stop requiring approvals
  raftpool pool set payout_approval_above none"#;

pub(super) const POOL_APPLY: &str = r#"Examples:
  # Preview the changes
  raftpool pool apply --dry-run

  # Apply them without a confirmation prompt
  raftpool pool apply --yes --reason "lower PPLNS fee"

  # Apply [coins.monero.settings]
  raftpool pool apply --coin monero"#;

pub(super) const POOL_MOVE: &str = r#"Examples:
  # Fund the reserve after sending 500 XEL to the pool wallet address
  raftpool pool move --from deposits --to reserve \
    --amount 500XEL --reason "initial reserve"

  # Make 50 XEL of the reserve's surplus available as fees
  raftpool pool move --from reserve --to fees_pps \
    --amount 50XEL --reason "reserve surplus"

  # Withdraw 150 XEL that the pool has bought through a payment gateway
  raftpool pool move --from bought --to mature \
    --miner xel:MINER_ADDRESS --amount 150XEL --reason "sell on an exchange"

  # In a pool with several coins, name the coin
  raftpool pool move --coin monero --from deposits --to reserve \
    --amount 5XMR --reason "initial reserve""#;

pub(super) const TOKEN_CREATE: &str = r"Examples:
  # Create a token for all workers of an address
  raftpool token create xel:MINER_ADDRESS --label garage

  # Create a token for one worker that expires in 30 days
  raftpool token create xel:MINER_ADDRESS --worker rig1 \
    --days 30";

pub(super) const ACCOUNT_CREATE: &str = r"Examples:
  # Create the first owner and print a generated password
  raftpool account create admin --role owner

  # Create a support account with the password from a file
  raftpool account create alice --role support \
    --password-file password.txt";

pub(super) const NOTIFICATION_TEST: &str = r"Examples:
  # Send a test email
  raftpool notification test --to you@example.org

  # Send a test message to a Telegram chat
  raftpool notification test --channel telegram --to 123456789";

pub(super) const BACKUP_CREATE: &str = r"Examples:
  # Create a backup, verify it, and list all backups
  raftpool backup create
  raftpool backup verify
  raftpool backup list";

pub(super) const BACKUP_RESTORE: &str = r"Examples:
  # Restore the newest backup, or one from `raftpool backup list`
  raftpool backup restore
  raftpool backup restore BACKUP_NAME

  # After starting the node, record the lost payouts and blocks of each coin
  raftpool payout recover";

pub(super) const LEDGER_VERIFY: &str = r"Examples:
  # Verify the ledger of a running or stopped node
  raftpool ledger verify

  # Also read the entries that were verified before, and the whole archive
  raftpool ledger verify --full";

pub(super) const LEDGER_EXPORT: &str = r"Examples:
  # Export the whole ledger and check the export
  raftpool ledger export --output ledger.jsonl
  raftpool ledger replay ledger.jsonl

  # Export one miner's entries for one month as CSV
  raftpool ledger export --format csv \
    --miner xel:MINER_ADDRESS --since 2026-11-01 --until 2026-12-01";

pub(super) const DOCTOR: &str = r"Examples:
  # Check the host and the node
  raftpool doctor

  # Print the findings as JSON
  raftpool doctor --output json";

pub(super) const IMPORT: &str = r#"Examples:
  # Preview the balances in a CSV file
  raftpool import balances.csv --dry-run

  # Import xelis-pool's database, including credits for immature blocks
  raftpool import pool.db --pending import \
    --reason "Balance at the previous pool""#;
