//! Tests of remote backups in a directory: deduplication, retention with multiple nodes,
//! interruptions and corruption. Most use no encryption, which hides the keys that they inspect.

mod pruning;

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use raftpool_store::{Identity, list_backups, verify_backup};
use raftpool_testkit::copy_all;
use tempfile::TempDir;

use super::*;

/// Contains a backup created by release 0.2.0.
const RECORDED: &str = "../../tests/testdata/data-directories/release-0.2.0.tar.gz";

struct BackupFixture {
    root: TempDir,
    storage: Storage,
    recorded: PathBuf,
}

impl BackupFixture {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join(RECORDED);
        let archive = flate2::read::GzDecoder::new(fs::File::open(archive).unwrap());
        let mut archive = tar::Archive::new(archive);
        archive.unpack(root.path()).unwrap();
        fs::create_dir(root.path().join("remote")).unwrap();
        let mut found = list_backups(&root.path().join("backups")).unwrap();
        Self {
            storage: Storage::directory(root.path().join("remote")),
            recorded: found.remove(0).path,
            root,
        }
    }

    /// Uploads the recorded backup under the name `backup-NUMBER`, and then prunes and checks.
    async fn upload(&self, node_id: u64, number: u32, now_ms: u64) -> anyhow::Result<()> {
        let name = format!("backup-{number}");
        let directory = raftpool_base::durable::parent(&self.recorded);
        copy_all(&self.recorded, &directory.join(&name))?;
        let own = OwnBackups::new(Identity { cluster_id: [0; 16], node_id }, directory.into(), 2);
        own.upload(&self.storage, &name, now_ms).await?;
        let mut maintenance = Maintenance::new(own);
        let mut survey = maintenance.survey(self.storage.clone(), now_ms).await?;
        let pruned = maintenance.prune(&mut survey).await;
        maintenance.check(&mut survey, || false).await?;
        pruned
    }

    /// Downloads and verifies every remote backup, and returns their names.
    async fn verified(&self) -> anyhow::Result<Vec<String>> {
        let mut names = Vec::new();
        for backup in RemoteBackup::list(&self.storage, "backups").await? {
            let target = tempfile::tempdir()?;
            let nothing = (self.root.path(), &Checks::default());
            download(&backup, target.path(), nothing).await?;
            verify_backup(target.path(), |_| Ok(()))?;
            names.push(backup.name);
        }
        Ok(names)
    }

    async fn files(&self) -> Vec<Object> {
        self.storage.list("files").await.unwrap()
    }
}

fn key_of_node(node_id: u64, kind: &str, name: &str) -> String {
    format!("{kind}/{}-node-{node_id}/{name}", "0".repeat(32))
}

#[tokio::test]
async fn retention_deletes_only_own_unreferenced_files() {
    let fixture = BackupFixture::new();
    let storage = &fixture.storage;
    fixture.upload(1, 1, 0).await.unwrap();
    let first = fixture.files().await;
    // Simulate interrupted uploads. Node 10's may still be running.
    let orphans = [1, 10].map(|node| key_of_node(node, "files", "orphan"));
    for key in &orphans {
        storage.put(key, "x".into()).await.unwrap();
    }
    fixture.upload(1, 3, 0).await.unwrap();
    fixture.upload(1, 4, 0).await.unwrap();
    let mut files = fixture.files().await;
    assert_eq!(files.pop().unwrap().key, orphans[1]);
    assert_eq!(files, first, "no file was written twice");

    fixture.upload(10, 5, 0).await.unwrap();
    fixture.upload(1, 2, 0).await.unwrap();
    let names = fixture.verified().await.unwrap();
    assert_eq!(names, ["backup-2", "backup-4", "backup-5"]);
}

#[tokio::test]
async fn no_file_is_deleted_while_an_unreadable_index_is_kept() {
    let fixture = BackupFixture::new();
    let storage = &fixture.storage;
    let index = key_of_node(1, "backups", "backup-1.json");
    let file = key_of_node(1, "files", "needed");
    let newer = "{\"version\": 2}";
    storage.put(&index, newer.into()).await.unwrap();
    storage.put(&file, "x".into()).await.unwrap();
    let error = fixture.upload(1, 2, 0).await.unwrap_err().to_string();
    assert!(error.contains(&index), "{error}");
    storage.head(&file).await.unwrap();
    let error = format!("{:#}", fixture.verified().await.unwrap_err());
    assert!(error.contains("use a newer binary"), "{error}");
    fixture.upload(1, 3, 0).await.unwrap();
    assert!(storage.head(&file).await.unwrap_err().is_missing());
}

#[tokio::test]
async fn remote_corruption_is_reported_and_repaired_within_a_week() {
    let fixture = BackupFixture::new();
    fixture.upload(1, 1, 0).await.unwrap();
    let largest = fixture.files().await.into_iter();
    let key = largest.max_by_key(|it| it.size_bytes).unwrap().key;
    let path = fixture.root.path().join("remote").join(&key);
    let modified = fs::metadata(&path).unwrap().modified().unwrap();
    let mut bytes = fs::read(&path).unwrap();
    bytes[0] ^= 1;
    fs::write(&path, bytes).unwrap();
    let file = fs::File::options().write(true).open(&path).unwrap();
    file.set_modified(modified).unwrap();

    fixture.upload(1, 2, REMOTE_LIFETIME_MS - 1).await.unwrap();
    let error = fixture.verified().await.unwrap_err().to_string();
    assert!(error.contains(&key) && error.contains("damaged"), "{error}");
    fixture.upload(1, 3, REMOTE_LIFETIME_MS).await.unwrap();
    assert_eq!(fixture.verified().await.unwrap(), ["backup-2", "backup-3"]);
}

#[tokio::test]
async fn repair_skips_a_local_copy_that_is_damaged_too() {
    let fixture = BackupFixture::new();
    fixture.upload(1, 1, 0).await.unwrap();
    fixture.upload(1, 2, 0).await.unwrap();
    let files = raftpool_store::backup_files(&fixture.recorded).unwrap().1;
    let current = files.iter().find(|file| file.name == "CURRENT").unwrap();
    fixture.storage.put(&key_of_node(1, "files", &current.blake3), "x".into()).await.unwrap();
    let directory = raftpool_base::durable::parent(&fixture.recorded);
    fs::write(directory.join("backup-2/CURRENT"), "damaged").unwrap();

    let own = OwnBackups::new(Identity { cluster_id: [0; 16], node_id: 1 }, directory.into(), 2);
    let mut maintenance = Maintenance::new(own);
    let survey = maintenance.survey(fixture.storage.clone(), REMOTE_LIFETIME_MS).await;
    maintenance.check(&mut survey.unwrap(), || false).await.unwrap();
    assert_eq!(fixture.verified().await.unwrap(), ["backup-1", "backup-2"]);
}

#[tokio::test]
async fn corrupt_local_backup_is_not_uploaded() {
    let fixture = BackupFixture::new();
    let intact = raftpool_store::backup_files(&fixture.recorded).unwrap().1;
    let current = intact.iter().find(|file| file.name == "CURRENT").unwrap();
    fs::write(fixture.recorded.join("CURRENT"), "damaged").unwrap();
    let error = fixture.upload(1, 1, 0).await.unwrap_err().to_string();
    assert!(error.contains("CURRENT"), "{error}");
    assert!(RemoteBackup::list(&fixture.storage, "backups").await.unwrap().is_empty());
    let keys: BTreeSet<_> = fixture.files().await.into_iter().map(|it| it.key).collect();
    assert!(!keys.contains(&key_of_node(1, "files", &current.blake3)));
}

#[tokio::test]
async fn damaged_index_is_replaced_from_the_local_backup() {
    let fixture = BackupFixture::new();
    fixture.upload(1, 1, 0).await.unwrap();
    let index = key_of_node(1, "backups", "backup-1.json");
    fixture.storage.put(&index, "{".into()).await.unwrap();
    fixture.upload(1, 2, 0).await.unwrap();
    assert_eq!(fixture.verified().await.unwrap(), ["backup-1", "backup-2"]);
}

#[tokio::test]
async fn check_continues_after_each_restart() {
    let fixture = BackupFixture::new();
    fixture.upload(1, 1, 0).await.unwrap();
    let directory = raftpool_base::durable::parent(&fixture.recorded);
    let count = fixture.files().await.len();
    let mut results = Vec::new();
    for _ in 0..=count {
        let own =
            OwnBackups::new(Identity { cluster_id: [0; 16], node_id: 1 }, directory.into(), 2);
        let mut maintenance = Maintenance::new(own);
        let survey = maintenance.survey(fixture.storage.clone(), REMOTE_LIFETIME_MS).await;
        results.push(maintenance.check(&mut survey.unwrap(), || true).await.unwrap());
    }
    let mut expected = vec![CheckProgress::Interrupted; count - 1];
    expected.extend([CheckProgress::Finished, CheckProgress::NothingDue]);
    assert_eq!(results, expected);
}
