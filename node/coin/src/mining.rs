//! What the mining server needs to know of a coin: its jobs, its proof of work and its blocks.

use std::pin::Pin;

/// A block template as it is handed out. Connections share it; their protocol adds an extra nonce and a
/// difficulty.
pub trait Job: Send + Sync + 'static {
    /// Rises with every job of this process.
    fn number(&self) -> u64;

    /// The height of the block that it would become.
    fn height(&self) -> u64;

    /// The network's difficulty, big-endian and without leading zeros.
    fn network_difficulty(&self) -> Vec<u8>;

    /// The network's difficulty as far as it fits: no share needs to be harder than a block.
    fn share_difficulty_max(&self) -> u64;

    /// What its block would pay the pool.
    fn reward_atomic(&self) -> u64;
}

/// The addresses that miners may log in with. Errors are messages for the miner.
pub trait Payees: Send + Sync + 'static {
    /// The one spelling under which the ledger knows the address of a login.
    ///
    /// # Errors
    /// When the text is not an address of this network.
    fn canonical_payee(&self, text: &str) -> Result<String, String>;

    /// Applies [`Addresses::check_payee`](crate::Addresses::check_payee) and the rules of the finalized
    /// command version. The pool's plain address may mine for itself; its balance stays in the wallet.
    ///
    /// # Errors
    /// When this pool cannot pay the address.
    fn check_payee(&self, address: &str, pool_address: &str, version: u32) -> Result<(), String>;
}

/// One coin's jobs and proof of work. Only [`Mining::new_hasher`] and [`Mining::hash`] may block.
pub trait Mining: Payees {
    /// Its jobs.
    type Job: Job;
    /// What a miner hashed for one share, of any size, with whatever it claims about the result.
    type Work: Send + 'static;
    /// The state of one verifier thread. It never leaves that thread.
    type Hasher: 'static;

    /// The number of the oldest job whose shares are still checked. It never falls.
    fn oldest_job_number(&self) -> u64;

    /// How many heights the job is behind the chain.
    fn heights_late(&self, job: &Self::Job) -> u64;

    /// Why work on a job is worthless through no fault of its miner, such as a lost daemon or an
    /// unsupported fork. Its shares are rejected as stale with this message.
    fn withdrawal(&self, job: &Self::Job) -> Option<&'static str>;

    /// Distinguishes a work from all others. Duplicates are detected per connection and job number, so
    /// the same work must never be valid for two connections or two job numbers (promise P2).
    fn fingerprint(work: &Self::Work) -> u128;

    /// Called by each verifier thread when it starts, and again after a panic.
    fn new_hasher(&self) -> Self::Hasher;

    /// The proof-of-work hash. The time that it takes is measured and regulates the rate of shares.
    ///
    /// # Errors
    /// When the work is invalid, or cannot be hashed at the moment.
    fn hash(
        hasher: &mut Self::Hasher,
        job: &Self::Job,
        work: &Self::Work,
    ) -> Result<[u8; 32], HashError>;

    /// Whether a hash meets a share difficulty.
    fn meets(hash: &[u8; 32], difficulty: u64) -> bool;

    /// The largest difficulty that a hash meets, for the log.
    fn difficulty_of(hash: &[u8; 32]) -> String;

    /// Whether a hash makes its work a block. A block is submitted, recorded and credited even if its job
    /// is late or withdrawn, so this must be false if the chain could not pay for it.
    fn is_block(&self, job: &Self::Job, hash: &[u8; 32]) -> bool;

    /// The block of a work for which [`Mining::is_block`] holds.
    fn block(&self, job: &Self::Job, work: &Self::Work, count: CountSubmission) -> FoundBlock;
}

/// Why a work has no hash. Both variants carry the message for the miner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HashError {
    /// The miner is at fault, for example because it claimed another hash. This counts toward a ban.
    Invalid(&'static str),
    /// The hasher has failed or is not ready. This never counts against the miner, who may send the
    /// share again.
    Unavailable(&'static str),
}

/// Counts one submission of a block in the metrics, by its result.
pub type CountSubmission = Box<dyn Fn(&'static str) + Send + Sync>;

/// A block that a miner found.
pub struct FoundBlock {
    /// The hash by which the chain knows the block, which need not be its proof-of-work hash.
    pub hash: [u8; 32],
    /// The network's difficulty, for the log.
    pub difficulty: String,
    /// Sends the block to the daemons until the network has it or never will.
    pub submission: Pin<Box<dyn Future<Output = ()> + Send>>,
}
