//! The hasher process: worker threads that serve requests, and a main loop that manages the seeds.

mod plan;
mod store;

use std::convert::Infallible;
use std::io::{self, BufReader, ErrorKind};
use std::os::unix::net::UnixStream;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};

use parking_lot::{Mutex, RwLock};
use raftpool_base::error::chain;

use self::store::{BuildResult, Store};
use crate::engine::{Engine, EngineError};
use crate::protocol::{
    HashRequest, HashResponse, REPORT_INTERVAL, RequestKind, ResponseKind, VERSION, invalid,
};
use crate::seeds::Seeds;
use crate::{Algorithm, Mode, Seed, THREADS_MAX};

const EVENTS_MAX: usize = 16;

/// The reason the hasher stopped.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// The connection failed, or the node sent an invalid message.
    #[error("cannot communicate with the node")]
    Connection(#[from] io::Error),
    /// The node runs an incompatible release.
    #[error("unsupported protocol version {0}: expected {VERSION}; restart the node")]
    Version(u32),
    #[error("cannot start a thread")]
    Thread(#[source] io::Error),
    #[error("the {0} thread panicked")]
    Panic(&'static str),
    /// The RandomX library failed.
    #[error(transparent)]
    Engine(#[from] EngineError),
}

/// A message to the main loop.
enum Event {
    Seeds(Seeds),
    Built(BuildResult),
    Failed(ServeError),
}

/// State shared by the hashing threads.
struct Workers {
    socket: UnixStream,
    /// The thread that reads a request also serves it, which saves a context switch per hash.
    reader: Mutex<BufReader<UnixStream>>,
    engines: RwLock<Vec<(Seed, Arc<Engine>)>>,
    events: SyncSender<Event>,
}

/// Serves the node on `socket` until it disconnects. The caller must then exit the process, because
/// threads may still be running. `on_alive` is called at least once a second.
///
/// # Errors
///
/// Fails if the self-test, an allocation or the protocol fails. The reason is also sent to the
/// node.
pub fn serve(socket: &UnixStream, on_alive: impl Fn()) -> Result<(), ServeError> {
    // If memory runs out, the kernel should kill the hasher rather than the node.
    let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
    let Err(error) = run(socket, on_alive);
    if let ServeError::Connection(cause) = &error
        && matches!(
            cause.kind(),
            ErrorKind::UnexpectedEof | ErrorKind::BrokenPipe | ErrorKind::ConnectionReset
        )
    {
        return Ok(());
    }
    let _ = ResponseKind::Failure(chain(&error)).send(socket);
    Err(error)
}

fn run(socket: &UnixStream, on_alive: impl Fn()) -> Result<Infallible, ServeError> {
    let mut reader = BufReader::new(socket.try_clone()?);
    let RequestKind::Start(start) = RequestKind::receive(&mut reader)? else {
        return Err(invalid("expected a start message").into());
    };
    if start.version != VERSION {
        return Err(ServeError::Version(start.version));
    }
    let (events, inbox) = sync_channel(EVENTS_MAX);
    let mut store = Store::start(Mode::from_code(start.mode)?, events.clone())?;
    let workers = Arc::new(Workers {
        socket: socket.try_clone()?,
        reader: Mutex::new(reader),
        engines: RwLock::default(),
        events: events.clone(),
    });
    for _ in 0..(start.threads as usize).clamp(1, THREADS_MAX) {
        let workers = Arc::clone(&workers);
        spawn("hash", &events, move || {
            let Err(error) = workers.run();
            Event::Failed(error)
        })?;
    }
    loop {
        // This also detects a closed connection while all hashing threads are stuck.
        ResponseKind::Report(store.report()).send(socket)?;
        on_alive();
        match inbox.recv_timeout(REPORT_INTERVAL) {
            Ok(Event::Seeds(seeds)) => store.set_seeds(&seeds),
            Ok(Event::Built(built)) => store.finish(built)?,
            Ok(Event::Failed(error)) => return Err(error),
            Err(_) => {}
        }
        store.advance()?;
        let replaced = std::mem::replace(&mut *workers.engines.write(), store.engines());
        // Freeing a dataset is slow, so it happens outside the lock.
        drop(replaced);
    }
}

impl Workers {
    fn run(&self) -> Result<Infallible, ServeError> {
        loop {
            let mut reader = self.reader.lock();
            match RequestKind::receive(&mut *reader)? {
                RequestKind::Hash(request) => {
                    drop(reader);
                    ResponseKind::Hash(self.hash(&request)?).send(&self.socket)?;
                }
                // Holding the lock keeps successive lists in order.
                RequestKind::Seeds(list) => {
                    let _ = self.events.send(Event::Seeds(list.seeds()));
                }
                RequestKind::Start(_) => return Err(invalid("unexpected start message").into()),
            }
        }
    }

    fn hash(&self, request: &HashRequest) -> Result<HashResponse, ServeError> {
        let algorithm = Algorithm::from_code(request.algorithm)?;
        let engines = self.engines.read();
        let found = engines.iter().find(|(seed, _)| request.seed == *seed);
        let engine = found.map(|(_, engine)| Arc::clone(engine));
        drop(engines);
        let hash = match engine {
            Some(engine) => engine.hash(algorithm, &request.blob)?.to_vec(),
            None => Vec::new(),
        };
        Ok(HashResponse { id: request.id, hash })
    }
}

/// Runs `task` on a new thread and sends its result to the main loop.
fn spawn(
    name: &'static str,
    events: &SyncSender<Event>,
    task: impl FnOnce() -> Event + Send + 'static,
) -> Result<(), ServeError> {
    let events = events.clone();
    let thread = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let event = catch_unwind(AssertUnwindSafe(task));
        let _ = events.send(event.unwrap_or(Event::Failed(ServeError::Panic(name))));
    });
    thread.map(drop).map_err(ServeError::Thread)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::Start;

    #[test]
    fn version_mismatch_is_reported_to_node() {
        let (mut node, hasher) = UnixStream::pair().unwrap();
        let start = Start { version: VERSION + 1, threads: 1, mode: 0 };
        RequestKind::Start(start).send(&node).unwrap();
        let error = serve(&hasher, || ()).unwrap_err();
        assert!(matches!(error, ServeError::Version(_)), "{error}");
        let response = ResponseKind::receive(&mut node).unwrap();
        assert_eq!(response, ResponseKind::Failure(error.to_string()));
    }
}
