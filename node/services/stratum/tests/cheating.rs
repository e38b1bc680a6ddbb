//! Guarantee P14: a miner gains nothing by reacting to its hashes.
//!
//! A strategy is a random list of moves for each result of a hash, so no attack is spelled out. Each
//! strategy mines against two real servers with one ledger. Its earnings are compared with those of a
//! twin, who submits the same hashes at once, and whose earnings this file calculates.

pub mod rig;

use std::collections::VecDeque;
use std::time::Duration;

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, AddressProof, Incentives, Scheme, SetReferrer};
use raftpool_ledger::testing::*;
use raftpool_ledger::{Clock, Outcome};
use raftpool_testkit::{Random, seed, setting};
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_testkit::*;

use rig::{Login, Protocol, Rig, meets};

const NETWORK_DIFFICULTY: u64 = 4;
const SHARE_DIFFICULTY: u64 = 2;
/// The PPLNS window, in shares.
const WINDOW: u64 = 32;
const HASHES: u64 = 16;
const SCHEMES: [Scheme; 4] = [Scheme::Pplns, Scheme::Solo, Scheme::Pps, Scheme::Fpps];
const ADDRESSES: [&str; 2] = [MINER, OTHER_MINER];

#[derive(Debug, Clone, Copy)]
enum Move {
    /// Changes the scheme in the address's settings.
    Prefer(Scheme),
    /// Logs in on the same connection, for the first time if the strategy hashes before its login.
    LogIn(Login),
    /// Submits the hash on a new connection to one of the nodes.
    SubmitElsewhere(usize, Login),
    Submit,
    /// Waits until the pool has noticed all changes, and has issued another job.
    Wait,
    /// Submits the hash only after the next one.
    Reorder,
    JoinAccount,
    TakeReferrer,
}

#[derive(Debug)]
struct Strategy {
    protocol: Protocol,
    /// The address's scheme while the miner hashes.
    scheme: Scheme,
    /// Whether the miner reads its job on another connection, and logs in only after hashing.
    hashes_before_login: bool,
    /// The moves after a miss, a share and a block. The hash is then submitted in any case.
    moves: [Vec<Move>; 3],
}

impl Strategy {
    fn draw(random: &mut Random) -> Self {
        let protocol = random.pick(&[
            Protocol::Stratum,
            Protocol::Stratum,
            Protocol::Getwork,
            Protocol::Xatum,
        ]);
        Self {
            protocol,
            scheme: random.pick(&SCHEMES),
            hashes_before_login: protocol == Protocol::Stratum && random.chance(400),
            moves: [(); 3].map(|()| (0..random.below(4)).map(|_| draw_move(random)).collect()),
        }
    }
}

fn draw_move(random: &mut Random) -> Move {
    let login = Login {
        address: random.pick(&ADDRESSES),
        worker: random.pick(&["rig", "other"]),
        scheme: random.chance(700).then(|| random.pick(&SCHEMES)),
        difficulty: random.pick(&[1, SHARE_DIFFICULTY, NETWORK_DIFFICULTY]),
    };
    match random.below(12) {
        0..3 => Move::Prefer(random.pick(&SCHEMES)),
        3..6 => Move::LogIn(login),
        6 => Move::SubmitElsewhere(random.pick(&[0, 1]), login),
        7 => Move::Submit,
        8 => Move::Wait,
        9 => Move::Reorder,
        10 => Move::JoinAccount,
        _ => Move::TakeReferrer,
    }
}

/// The honest twin, in a pool without fees.
struct Twin {
    scheme: Scheme,
    /// Whether each share in the window is the twin's.
    window: VecDeque<bool>,
    earned_atomic: u64,
    blocks: u64,
}

impl Twin {
    fn enter_window(&mut self, is_own: bool) {
        self.window.pop_front();
        self.window.push_back(is_own);
    }

    fn share_block(&mut self) {
        let own: u64 = self.window.iter().map(|is_own| u64::from(*is_own)).sum();
        self.earned_atomic += EXPECTED_REWARD_ATOMIC * own / WINDOW;
    }

    fn submit(&mut self, is_block: bool) {
        self.blocks += u64::from(is_block);
        match self.scheme {
            Scheme::Pplns => {
                self.enter_window(true);
                if is_block {
                    self.share_block();
                }
            }
            Scheme::Solo => self.earned_atomic += u64::from(is_block) * EXPECTED_REWARD_ATOMIC,
            _ => {
                self.earned_atomic += EXPECTED_REWARD_ATOMIC * SHARE_DIFFICULTY / NETWORK_DIFFICULTY
            }
        }
    }
}

struct Game {
    nodes: [Pool; 2],
    height: u64,
    twin: Twin,
    /// The hash that waits for the next one.
    held: Option<(Rig, MinerWork)>,
    has_reordered: bool,
}

impl Game {
    async fn start(strategy: &Strategy) -> Self {
        let cluster = GatedCluster::new();
        cluster.command(1, finalize_version(1));
        cluster.change_settings(|settings| {
            settings.pps_offered = true;
            settings.fpps_offered = true;
            settings.pplns_fee_bps = 0;
            settings.solo_fee_bps = 0;
            settings.pplns_window_milli =
                (1_000 * WINDOW * SHARE_DIFFICULTY / NETWORK_DIFFICULTY).try_into().unwrap();
            settings.incentives =
                Some(Incentives { referral_bps: 1_000, ..Default::default() }.into());
        });
        // The honest work pushes the shares that make the addresses known out of the window.
        let mut shares = ADDRESSES.map(|address| sample_share(address, 1, 1_000)).to_vec();
        shares.push(sample_share("honest", WINDOW * SHARE_DIFFICULTY, NETWORK_DIFFICULTY));
        cluster.command(1, credit_shares(1, shares));
        let start_node = async |node_id| {
            let mut config = config();
            // The choice between difficulties must stay open on this small network.
            config.limits.window_shares_min = 1;
            // A cheat can avoid bans by changing its names.
            config.section.bans.shares_min = 1_000;
            // The verifier threads do not follow the clock that waiting advances.
            config.limits.no_quorum_wait_ms = 86_400_000;
            let identity = raftpool_stratum::NodeIdentity { node_id, epoch: 1 };
            let node = Pool::as_node(config, cluster.clone(), identity).await;
            node.new_template(template_of(100, NETWORK_DIFFICULTY));
            node
        };
        let nodes = [start_node(2).await, start_node(3).await];
        let window = (0..WINDOW).map(|_| false).collect();
        let twin = Twin { scheme: strategy.scheme, window, earned_atomic: 0, blocks: 0 };
        let game = Self { nodes, height: 100, twin, held: None, has_reordered: false };
        let referrer = SetReferrer { code: "abcd2345".into(), payee: OTHER_MINER.into() };
        for body in [
            move_funds(Account::Deposits, Account::Reserve, 100 * EXPECTED_REWARD_ATOMIC),
            register_user(1, "farm", "s"),
            follow_address("s", OTHER_MINER),
            as_user("s", Change::SetReferrer(referrer)),
            open_owner_session(MINER, &[7; 32], game.nodes[0].clock.now_ms() + 1_800_000),
        ] {
            assert_eq!(game.run(body), Outcome::Done);
        }
        game
    }

    fn run(&self, body: Body) -> Outcome {
        self.nodes[0].cluster.command(self.nodes[0].clock.now_ms(), body)
    }

    /// Computes one hash, and reacts to it.
    async fn play(&mut self, strategy: &Strategy, nonce: u64) {
        assert_eq!(self.run(prefer_scheme(MINER, strategy.scheme)), Outcome::Done);
        let login =
            Login { address: MINER, worker: "rig", scheme: None, difficulty: SHARE_DIFFICULTY };
        let mut rig = Rig::connect(&self.nodes[0], strategy.protocol, login).await;
        let mut work = MinerWork { nonce, ..rig.work() };
        if strategy.hashes_before_login {
            (rig, work.extra_nonce) = Rig::subscribe(&self.nodes[0]).await;
        }
        let is_share = meets(&work, SHARE_DIFFICULTY);
        let is_block = is_share && meets(&work, NETWORK_DIFFICULTY);
        if is_share {
            self.twin.submit(is_block);
        }
        let moves = &strategy.moves[usize::from(is_share) + usize::from(is_block)];
        for next in moves {
            self.make_move(*next, strategy.protocol, &mut rig, &work).await;
        }
        rig.log_in(login).await;
        if self.held.is_none() && moves.iter().any(|it| matches!(it, Move::Reorder)) {
            self.held = Some((rig, work));
            self.has_reordered = true;
            return;
        }
        rig.submit(&work).await;
        self.submit_held().await;
    }

    async fn submit_held(&mut self) {
        if let Some((mut rig, work)) = self.held.take() {
            rig.submit(&work).await;
        }
    }

    async fn make_move(&mut self, next: Move, protocol: Protocol, rig: &mut Rig, work: &MinerWork) {
        match next {
            Move::Prefer(scheme) => {
                assert_eq!(self.run(prefer_scheme(MINER, scheme)), Outcome::Done)
            }
            Move::LogIn(login) => rig.log_in(login).await,
            Move::SubmitElsewhere(node, login) => {
                Rig::connect(&self.nodes[node], protocol, login).await.submit(work).await;
            }
            Move::Submit => rig.submit(work).await,
            Move::Wait => {
                tokio::time::pause();
                tokio::time::sleep(Duration::from_millis(2_300)).await;
                tokio::time::resume();
                self.height += 1;
                let template = template_of(self.height, NETWORK_DIFFICULTY);
                for node in &self.nodes {
                    let mut observer = node.miner(MINER, "x").await;
                    node.new_template(template.clone());
                    observer.next_job().await;
                }
                rig.wait_for_job(template.work_hash.0).await;
            }
            Move::Reorder => {}
            // The ledger rejects these two if they are repeated.
            Move::JoinAccount => {
                let proof = AddressProof { miner: MINER.into(), owner_session_hash: vec![7; 32] };
                self.run(as_user("s", Change::OwnAddress(proof)));
            }
            Move::TakeReferrer => drop(self.run(bind_referral_code(MINER, &[7; 32], "abcd2345"))),
        }
    }

    /// Has another miner find a PPLNS block.
    fn mine_honestly(&mut self, round: u64) {
        let share = sample_share("honest", SHARE_DIFFICULTY, NETWORK_DIFFICULTY);
        let hash = [u8::try_from(round).unwrap(); 32];
        assert_eq!(self.run(record_block(hash, self.height, share)), Outcome::Done);
        self.twin.enter_window(false);
        self.twin.share_block();
    }

    /// Settles all blocks, and returns the earnings of the cheat's addresses.
    fn settle(&self) -> u64 {
        for block in self.nodes[0].read(|view| view.blocks(None, usize::MAX)) {
            let hash = block.hash.as_slice().try_into().unwrap();
            assert_eq!(self.run(settle_block(hash, EXPECTED_REWARD_ATOMIC, 1)), Outcome::Done);
        }
        ADDRESSES.iter().map(|it| self.nodes[0].ledger_miner(it).unwrap().earned_atomic).sum()
    }
}

#[tokio::test]
async fn miner_that_reacts_to_its_hashes_earns_no_more_than_an_honest_twin() {
    let mut random = Random::new(seed(14));
    let strategies = setting("RAFTPOOL_TEST_ROUNDS", 60);
    let mut gains = Vec::new();
    let mut ties = 0;
    for _ in 0..strategies {
        let strategy = Strategy::draw(&mut random);
        let mut game = Game::start(&strategy).await;
        for round in 0..HASHES {
            game.play(&strategy, random.next_u64()).await;
            if round % 4 == 3 {
                game.mine_honestly(round);
            }
        }
        game.submit_held().await;
        let earned_atomic = game.settle();
        let mut fair_atomic = game.twin.earned_atomic;
        ties += u64::from(earned_atomic == fair_atomic);
        if strategy.scheme == Scheme::Pplns && game.has_reordered {
            // The advantage that the manual states: a share can overtake its miner's own block.
            fair_atomic += game.twin.blocks * EXPECTED_REWARD_ATOMIC.div_ceil(WINDOW);
        }
        if earned_atomic > fair_atomic {
            gains.push(format!("{earned_atomic} instead of {fair_atomic}: {strategy:?}"));
        }
    }
    assert!(gains.is_empty(), "{} strategies gain:\n{}", gains.len(), gains.join("\n"));
    assert!(ties > strategies / 2, "only {ties} strategies earned what the twin did");
}
