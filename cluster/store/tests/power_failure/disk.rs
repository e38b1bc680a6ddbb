//! A model of the disk below RocksDB, in which only `fsync` makes anything durable.
//!
//! This binary replaces the C library's `fsync` and `fdatasync`. A call for a watched file records its
//! content, and one for a directory its entries. An [`Image`] has what was recorded, and a random part
//! of what was written since.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read, Seek};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use raftpool_testkit::Random;

const SECTOR_BYTES: usize = 512;
/// How often the power fails just before an `fsync` ends.
const FAILURES_PER_MILLE: u64 = 60;

/// Locked while an image is created, so that no `fsync` ends meanwhile.
static DISK: Mutex<Option<Disk>> = Mutex::new(None);

/// Starts to model the disk below `root`, whose present files are durable.
pub fn watch(root: &Path, seed: u64) {
    let mut disk = Disk {
        root: root.canonicalize().unwrap(),
        inodes: BTreeMap::new(),
        random: Random::new(seed),
        acknowledged: 0,
        images: Vec::new(),
    };
    disk.sync_tree(root);
    *DISK.lock() = Some(disk);
}

/// Records that later images must contain the operations up to this one.
pub fn acknowledge(operation: usize) {
    DISK.lock().as_mut().unwrap().acknowledged = operation;
}

/// Ends the model, and returns the results of power failures now and at random earlier moments.
pub fn finish() -> Vec<Image> {
    let mut locked = DISK.lock();
    let mut disk = locked.take().unwrap();
    disk.fail();
    disk.images
}

/// The files after a power failure.
#[derive(Default)]
pub struct Image {
    pub acknowledged: usize,
    /// Describes the data that was lost.
    pub losses: Vec<String>,
    directories: Vec<PathBuf>,
    files: Vec<(PathBuf, Vec<u8>)>,
}

impl Image {
    pub fn write_to(&self, root: &Path) {
        for directory in &self.directories {
            fs::create_dir_all(root.join(directory)).unwrap();
        }
        for (path, content) in &self.files {
            fs::write(root.join(path), content).unwrap();
        }
    }
}

struct Disk {
    root: PathBuf,
    inodes: BTreeMap<u64, Inode>,
    random: Random,
    acknowledged: usize,
    images: Vec<Image>,
}

struct Inode {
    /// Keeps a deleted file readable, and its number from being reused.
    file: File,
    synced_content: Vec<u8>,
    synced_entries: Entries,
}

type Entries = BTreeMap<OsString, u64>;

impl Inode {
    fn is_directory(&self) -> bool {
        self.file.metadata().unwrap().is_dir()
    }

    fn content(&self) -> Vec<u8> {
        let mut content = Vec::new();
        (&self.file).rewind().unwrap();
        (&self.file).read_to_end(&mut content).unwrap();
        content
    }
}

impl Disk {
    fn open(&mut self, path: &Path) -> io::Result<u64> {
        let file = File::open(path)?;
        let number = file.metadata()?.ino();
        let inode = Inode { file, synced_content: Vec::new(), synced_entries: Entries::new() };
        self.inodes.entry(number).or_insert(inode);
        Ok(number)
    }

    fn entries(&mut self, directory: u64) -> Entries {
        let path = path_of(std::os::fd::AsRawFd::as_raw_fd(&self.inodes[&directory].file));
        loop {
            let entries = fs::read_dir(&path).unwrap().flatten();
            match entries.map(|it| Ok((it.file_name(), self.open(&it.path())?))).collect() {
                Ok(entries) => return entries,
                // Another thread has removed or renamed a file.
                Err::<_, io::Error>(error) => assert_eq!(error.kind(), io::ErrorKind::NotFound),
            }
        }
    }

    fn sync(&mut self, path: &Path) {
        let number = self.open(path).unwrap();
        if self.inodes[&number].is_directory() {
            self.inodes.get_mut(&number).unwrap().synced_entries = self.entries(number);
        } else {
            self.inodes.get_mut(&number).unwrap().synced_content = self.inodes[&number].content();
        }
    }

    fn sync_tree(&mut self, path: &Path) {
        self.sync(path);
        for entry in fs::read_dir(path).into_iter().flatten() {
            self.sync_tree(&entry.unwrap().path());
        }
    }

    fn fail(&mut self) {
        let mut image = Image { acknowledged: self.acknowledged, ..Image::default() };
        self.add_to(&mut image, self.root.metadata().unwrap().ino(), PathBuf::new());
        self.images.push(image);
    }

    fn add_to(&mut self, image: &mut Image, number: u64, path: PathBuf) {
        let inode = &self.inodes[&number];
        if inode.is_directory() {
            let mut entries = inode.synced_entries.clone();
            if self.random.chance(500) {
                entries = self.entries(number);
            }
            // RocksDB never reads its text logs, which are most of the data.
            entries.retain(|name, _| !name.to_string_lossy().starts_with("LOG"));
            for (name, child) in entries {
                self.add_to(image, child, path.join(name));
            }
            return image.directories.push(path);
        }
        let mut content = inode.content();
        let synced = inode.synced_content.len();
        let written = content.len();
        if written > synced && content.starts_with(&inode.synced_content) {
            let torn = synced + self.random.below((written - synced) as u64) as usize;
            let torn = (torn - torn % SECTOR_BYTES).max(synced);
            let kept = self.random.pick(&[synced, torn, torn, written]);
            // The file's size can reach the disk before its data.
            let size = self.random.pick(&[kept, written]);
            content.truncate(kept);
            content.resize(size, 0);
            let path = path.display();
            image.losses.push(format!("{path}: {synced} synced, {kept} kept, size {size}"));
        } else if self.random.chance(500) {
            content.clone_from(&inode.synced_content);
        }
        image.files.push((path, content));
    }
}

fn path_of(descriptor: i32) -> PathBuf {
    format!("/proc/self/fd/{descriptor}").into()
}

/// Returns `false` if the file is not watched.
fn sync_in_model(descriptor: i32) -> bool {
    let path = path_of(descriptor);
    let mut disk = DISK.lock();
    let is_watched = |root| path.read_link().is_ok_and(|target| target.starts_with(root));
    let Some(disk) = disk.as_mut().filter(|disk| is_watched(disk.root.clone())) else {
        return false;
    };
    if disk.random.chance(FAILURES_PER_MILLE) {
        disk.fail();
    }
    disk.sync(&path);
    true
}

#[expect(unsafe_code, reason = "RocksDB's C API has no file layer")]
mod interposed {
    use std::ffi::c_int;

    #[unsafe(no_mangle)]
    extern "C" fn fsync(descriptor: c_int) -> c_int {
        if super::sync_in_model(descriptor) {
            return 0;
        }
        // SAFETY: the call takes no pointers.
        unsafe { libc::syscall(libc::SYS_fsync, descriptor) as c_int }
    }

    #[unsafe(no_mangle)]
    extern "C" fn fdatasync(descriptor: c_int) -> c_int {
        fsync(descriptor)
    }
}
