//! The mining server's interface to a coin: jobs, proof of work and blocks.

use std::pin::Pin;

/// A block template issued to miners. It is shared between connections, whose protocol adds an
/// extra nonce and a difficulty.
pub trait Job: Send + Sync + 'static {
    /// Returns the job number, which increases with every job in this process.
    fn number(&self) -> u64;

    /// Returns the height of the block being mined.
    fn height(&self) -> u64;

    /// Returns the network difficulty as big-endian bytes without leading zeros.
    fn network_difficulty(&self) -> Vec<u8>;

    /// Returns the network difficulty, saturated to `u64`. A share never needs to be harder than a
    /// block.
    fn share_difficulty_max(&self) -> u64;

    /// Returns the amount that the block would pay the pool.
    fn reward_atomic(&self) -> u64;
}

/// Validates the addresses that miners log in with. Errors are messages for the miner.
pub trait Payees: Send + Sync + 'static {
    /// Returns the canonical form of a login address. Fails if `text` is not an address of this
    /// network.
    fn canonical_payee(&self, text: &str) -> Result<String, String>;

    /// Checks that this pool can pay the address, by applying
    /// [`Addresses::check_payee`](crate::Addresses::check_payee).
    ///
    /// The pool's plain address may mine for itself; its balance stays in the wallet.
    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String>;
}

/// One coin's jobs and proof of work. Only [`Mining::new_hasher`] and [`Mining::hash`] may block.
pub trait Mining: Payees {
    type Job: Job;
    /// The data that a miner hashed for one share, with any result that the miner claims. May be
    /// any size.
    type Work: Send + 'static;
    /// Per-thread verifier state, which never leaves its thread.
    type Hasher: 'static;

    /// Returns the number of the oldest job whose shares are still verified. It never decreases.
    fn oldest_job_number(&self) -> u64;

    /// Returns how many heights the job is behind the chain.
    fn heights_late(&self, job: &Self::Job) -> u64;

    /// Returns the reason if the job is unusable through no fault of the miner, such as a lost
    /// daemon or an unsupported fork. The job's shares are rejected as stale with this message.
    fn withdrawal_reason(&self, job: &Self::Job) -> Option<&'static str>;

    /// Returns a value that uniquely identifies the work.
    ///
    /// Duplicates are detected per connection and job number, so the same work must never be valid
    /// for two connections or two job numbers (guarantee P2).
    fn fingerprint(work: &Self::Work) -> u128;

    /// Creates a hasher. Each verifier thread calls this at startup, and again after a panic.
    fn new_hasher(&self) -> Self::Hasher;

    /// Computes the proof-of-work hash. The duration of this call is measured to regulate the share
    /// rate.
    fn hash(
        hasher: &mut Self::Hasher,
        job: &Self::Job,
        work: &Self::Work,
    ) -> Result<[u8; 32], HashError>;

    /// Returns whether a hash meets a share difficulty.
    fn meets(hash: &[u8; 32], difficulty: u64) -> bool;

    /// Returns the highest difficulty that a hash meets, for logging.
    fn difficulty_of(hash: &[u8; 32]) -> String;

    /// Returns whether the hash solves a block.
    ///
    /// A block is submitted, recorded and credited even if its job is late or withdrawn, so this
    /// must return false if the chain could not pay for it.
    fn is_block(&self, job: &Self::Job, hash: &[u8; 32]) -> bool;

    /// Returns whether the miner has sent a hash that satisfies [`Mining::is_block`]. Such work is
    /// verified first, and [`Mining::hash`] must reject it as invalid if the claim is false.
    fn claims_block(&self, _job: &Self::Job, _work: &Self::Work) -> bool {
        false
    }

    /// Builds the block for work that satisfies [`Mining::is_block`].
    fn block(&self, job: &Self::Job, work: &Self::Work, count: CountSubmission) -> FoundBlock;
}

/// An error from [`Mining::hash`]. Both variants carry the message for the miner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashError {
    /// The miner is at fault, for example by claiming a different hash. Counts toward a ban.
    Invalid(&'static str),
    /// The hasher failed or is not ready. Never counts against the miner, who may resubmit the
    /// share.
    Unavailable(&'static str),
}

/// Counts one block submission in the metrics, labelled by its result.
pub type CountSubmission = Box<dyn Fn(&'static str) + Send + Sync>;

/// A block found by a miner.
pub struct FoundBlock {
    /// The block's ID on the chain, which may differ from its proof-of-work hash.
    pub hash: [u8; 32],
    /// The network difficulty, for logging.
    pub difficulty: String,
    /// Submits the block to the daemons until the network has accepted it or can no longer accept
    /// it.
    pub submission: Pin<Box<dyn Future<Output = ()> + Send>>,
}
