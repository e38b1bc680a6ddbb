//! Tests of pruning (guarantee P19), with indexes of invented files.

use std::sync::Arc;

use raftpool_archive::Locations;
use raftpool_object_storage::{KeyCache, Vault};
use raftpool_testkit::{Random, cases, seed};
use serde_json::json;

use super::*;

struct PruningFixture {
    base: BackupFixture,
    info: BackupInfo,
    own: Arc<OwnBackups>,
    maintenance: Maintenance,
}

impl PruningFixture {
    fn new(keep: usize) -> Self {
        let base = BackupFixture::new();
        let info = raftpool_store::backup_files(&base.recorded).unwrap().0;
        let identity = Identity { cluster_id: [0; 16], node_id: 1 };
        let own = OwnBackups::new(identity, base.root.path().into(), keep);
        Self { maintenance: Maintenance::new(own.clone()), base, info, own }
    }

    /// Returns an index as release 0.9 writes it. Each file's content is its name.
    fn index(&self, names: &[impl AsRef<str>]) -> Index {
        let files = Vec::from_iter(names.iter().map(|name| file(name.as_ref())));
        let text = json!({"version": 1, "info": self.info, "files": files}).to_string();
        Index::parse(text.as_bytes()).unwrap()
    }

    fn backup(&self, number: u64) -> RemoteBackup {
        self.own.backup(&self.base.storage, &format!("backup-{number:05}"))
    }

    /// Writes the files that the location lacks, or that are known to be damaged.
    async fn write_files(&self, index: &Index) {
        for file in &index.files {
            let key = self.backup(0).file_key(file);
            if self.own.is_damaged(&key) || self.base.storage.head(&key).await.is_err() {
                self.own.set_damaged(&key, false);
                self.base.storage.put(&key, file.name.clone().into()).await.unwrap();
            }
        }
    }

    async fn write_index(&self, number: u64, index: &Index) {
        let key = self.backup(number).index_key();
        self.base.storage.put(&key, index.encode().unwrap()).await.unwrap();
    }

    async fn write(&self, number: u64, index: &Index) {
        self.write_files(index).await;
        self.write_index(number, index).await;
    }

    async fn damage(&self, name: &str) {
        let key = self.backup(0).file_key(&file(name));
        self.base.storage.put(&key, "?".repeat(name.len()).into()).await.unwrap();
    }

    async fn has_file(&self, name: &str) -> bool {
        self.base.storage.head(&self.backup(0).file_key(&file(name))).await.is_ok()
    }

    /// Prunes and checks until nothing changes. The check fails for a damaged file, which has no
    /// local copy.
    async fn maintain(&mut self) {
        let storage = self.base.storage.clone();
        for _ in 0..3 {
            let mut survey = self.maintenance.survey(storage.clone(), 0).await.unwrap();
            self.maintenance.prune(&mut survey).await.unwrap();
            let _ = self.maintenance.check(&mut survey, || false).await;
        }
    }

    /// Returns the names of the intact backups. Fails if any backup lacks a file.
    async fn intact(&self) -> Vec<String> {
        let (storage, mut names) = (&self.base.storage, Vec::new());
        for backup in RemoteBackup::list(storage, "backups").await.unwrap() {
            let mut is_intact = true;
            for file in backup.index().await.unwrap().unwrap().files {
                is_intact &= storage.get(&backup.file_key(&file)).await.unwrap() == file.name;
            }
            names.extend(is_intact.then_some(backup.name));
        }
        names
    }
}

fn file(name: &str) -> BackupFile {
    BackupFile {
        name: name.to_owned(),
        size_bytes: name.len() as u64,
        blake3: blake3::hash(name.as_bytes()).to_hex().to_string(),
    }
}

#[tokio::test]
async fn newest_intact_backup_outlives_a_damaged_newer_one() {
    let mut fixture = PruningFixture::new(1);
    for (number, names) in [(1, ["base", "a"]), (2, ["base", "b"]), (3, ["base", "c"])] {
        fixture.write(number, &fixture.index(&names)).await;
    }
    fixture.damage("c").await;
    fixture.maintain().await;
    assert_eq!(fixture.intact().await, ["backup-00002"]);

    fixture.write(4, &fixture.index(&["base", "d"])).await;
    fixture.maintain().await;
    assert_eq!(fixture.intact().await, ["backup-00004"]);
    assert_eq!(fixture.base.files().await.len(), 2);
}

#[tokio::test]
async fn unencrypted_backups_expire_once_replaced_and_their_archive_files_once_copied() {
    static KEYS: KeyCache = KeyCache::new();
    let mut fixture = PruningFixture::new(2);
    let (copied, lacking) = ("archive/xelis/copied", "archive/xelis/lacking");
    for number in [1, 2] {
        fixture.write(number, &fixture.index(&["base", copied, lacking])).await;
    }
    let plain = fixture.base.storage.clone();
    let of_other_node = key_of_node(2, "backups", "backup-00001.json");
    plain.put(&of_other_node, "{}".into()).await.unwrap();
    let vault = Vault::new(plain.clone(), "a passphrase of this test", rand::random, &KEYS);
    fixture.base.storage = vault.folders_to_write().await.unwrap().0;
    let locations = Locations { archive: None, backups: Some(vault) };
    let archive = locations.target().await.unwrap().unwrap();
    archive.put(&archive.blind("xelis/copied"), copied.into()).await.unwrap();

    let in_archive = |name: &str| BackupFile { name: name.replace("archive/", ""), ..file(name) };
    // Each step has the number of unencrypted indexes and files that remain after it.
    for (number, is_intact, expected) in [(3, false, (3, 3)), (4, true, (1, 1))] {
        let name = number.to_string();
        let mut index = fixture.index(&[&name]);
        index.archive = Some(vec![in_archive(copied), in_archive(lacking)]);
        fixture.write(number, &index).await;
        if !is_intact {
            fixture.damage(&name).await;
        }
        fixture.maintain().await;
        let survey = fixture.maintenance.survey(fixture.base.storage.clone(), 0).await.unwrap();
        fixture.maintenance.retire(&survey, &plain, Some(&locations)).await.unwrap();
        let (indexes, files) = (plain.list("backups").await, plain.list("files").await);
        assert_eq!((indexes.unwrap().len(), files.unwrap().len()), expected, "{number}");
    }
    plain.head(&of_other_node).await.unwrap();
    plain.head(&key_of_node(1, "files", &file(lacking).blake3)).await.unwrap();
}

/// Interleaves the steps of uploads, which may be abandoned, with listings and with pruning from an
/// outdated listing. The backups draw from few files, so that unreferenced ones are used again.
/// Without checks, no file is verified, and pruning must spare several expired backups.
#[tokio::test]
async fn no_interleaving_deletes_a_needed_file_or_the_newest_intact_backup() {
    let mut random = Random::new(seed(1));
    for (keep, is_checked) in [(1, true), (2, true), (1, false)] {
        let mut fixture = PruningFixture::new(keep);
        let (mut upload, mut survey, mut pruned) = (None, None, 0);
        for number in 1..=60 + cases(200) {
            match random.below(6) {
                0 | 1 if upload.is_none() || random.chance(300) => {
                    let index = fixture.index(&[0, 1].map(|_| format!("{}", random.below(6))));
                    fixture.own.claim(&fixture.backup(number), &index).await;
                    fixture.write_files(&index).await;
                    upload = Some((number, index));
                }
                0..=2 => {
                    if let Some((number, index)) = upload.take() {
                        fixture.write_index(number, &index).await;
                    }
                }
                3 if random.chance(200) => {
                    let name = random.below(6).to_string();
                    if fixture.has_file(&name).await {
                        fixture.damage(&name).await;
                        // Damage after a file's check cannot be known.
                        survey = None;
                    }
                }
                _ => match survey.take() {
                    None => {
                        let listed = fixture.maintenance.survey(fixture.base.storage.clone(), 0);
                        let mut listed = listed.await.unwrap();
                        if is_checked {
                            let _ = fixture.maintenance.check(&mut listed, || false).await;
                        }
                        survey = Some(listed);
                    }
                    Some(mut survey) => {
                        let before = fixture.intact().await;
                        fixture.maintenance.prune(&mut survey).await.unwrap();
                        let after = fixture.intact().await;
                        assert_eq!(after.last(), before.last(), "step {number}");
                        pruned += before.len() - after.len();
                    }
                },
            }
        }
        fixture.intact().await;
        assert!(pruned > 0, "nothing was pruned");
    }
}
