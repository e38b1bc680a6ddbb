//! Tests for directories and failing servers. The system tests use a real S3-compatible server.

use std::net::SocketAddr;

use tokio::io::AsyncReadExt;
use tokio::net::TcpListener;

use super::*;

fn settings_at(address: SocketAddr) -> Bucket {
    Bucket {
        url: format!("http://{address}"),
        is_virtual_hosted: false,
        sends_checksums: false,
        name: "pool".into(),
        prefix: "main".into(),
        region: "us-east-1".into(),
        key_id: "the-key-id".into(),
        secret_key: "hunter2".into(),
        ca_pem: None,
    }
}

fn bucket_at(address: SocketAddr) -> Storage {
    Storage::bucket(&settings_at(address)).unwrap()
}

/// Uploads an empty object, and returns the head of the request in lower case.
async fn upload_request(change: impl FnOnce(&mut Bucket)) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut bucket = settings_at(listener.local_addr().unwrap());
    change(&mut bucket);
    let storage = Storage::bucket(&bucket).unwrap();
    let serve = async {
        let ((mut stream, _), mut request) = (listener.accept().await.unwrap(), Vec::new());
        while !request.ends_with(b"\r\n\r\n") {
            request.push(stream.read_u8().await.unwrap());
        }
        let response = b"HTTP/1.1 200 OK\r\netag: \"1\"\r\ncontent-length: 0\r\n\r\n";
        stream.write_all(response).await.unwrap();
        String::from_utf8(request).unwrap().to_lowercase()
    };
    let (request, ()) = tokio::join!(serve, async { storage.put("a", "".into()).await.unwrap() });
    request
}

/// Starts a server that sends the same response to every bodyless request.
async fn mock_server(status: &str, headers: &str, body: &str) -> Storage {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let storage = bucket_at(listener.local_addr().unwrap());
    let response = format!("HTTP/1.1 {status}\r\nconnection: close\r\n{headers}\r\n{body}");
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                request.push(stream.read_u8().await.unwrap());
            }
            stream.write_all(response.as_bytes()).await.unwrap();
        }
    });
    storage
}

#[tokio::test]
async fn directory_round_trips_objects_and_hides_temporary_files() {
    let root = tempfile::tempdir().unwrap();
    std::fs::create_dir_all(root.path().join("new/objects")).unwrap();
    let storage = Storage::directory(root.path().join("new/objects"));
    assert_eq!(storage.list("").await.unwrap(), []);
    assert!(storage.get("a/b").await.unwrap_err().is_missing());
    storage.put("a/b", "old".into()).await.unwrap();
    storage.put("a/b", "0123456789".into()).await.unwrap();
    let file = root.path().join("copies/b");
    storage.get_to_file("a/b", &file).await.unwrap();
    storage.put_file("ab/c", &file).await.unwrap();
    std::fs::write(root.path().join("new/objects/a/.writing-1"), "half").unwrap();

    assert_eq!(storage.get("ab/c").await.unwrap(), "0123456789");
    let head = storage.head("a/b").await.unwrap();
    assert_eq!(head.size_bytes, 10);
    assert_eq!(storage.list("a").await.unwrap(), [head]);
    assert_eq!(storage.list("").await.unwrap().len(), 2);
    for _ in 0..2 {
        storage.delete("a/b").await.unwrap();
    }
    assert!(storage.head("a/b").await.unwrap_err().is_missing());
}

#[tokio::test]
async fn missing_mount_fails_every_operation_and_creates_nothing() {
    let mount_point = tempfile::tempdir().unwrap();
    let root = mount_point.path().join("pool");
    let storage = Storage::directory(&root);
    for result in [
        storage.put("a/b", "x".into()).await,
        storage.get("a/b").await.map(drop),
        storage.head("a/b").await.map(drop),
        storage.list("").await.map(drop),
        storage.delete("a/b").await,
        storage.probe("1", true).await,
    ] {
        let Err(StorageError::Unreachable { source, .. }) = result else { panic!("{result:?}") };
        assert!(source.to_string().contains("mount its file system"));
    }
    assert!(!root.exists());
    std::fs::create_dir(&root).unwrap();
    storage.probe("1", true).await.unwrap();
    assert_eq!(std::fs::read_dir(&root).unwrap().count(), 0);
}

#[tokio::test]
async fn addressing_and_checksums_follow_the_settings() {
    let plain = upload_request(|_| {}).await;
    assert!(plain.starts_with("put /pool/main/a ") && !plain.contains("x-amz-checksum"));

    let locked = upload_request(|bucket| bucket.sends_checksums = true).await;
    let checksum = "x-amz-checksum-sha256: 47deqpj8hbsa+/timw+5jceuqerkm5nmpjwzg3hsufu=";
    assert!(locked.contains(checksum) && locked.contains(";x-amz-checksum-sha256;"), "{locked}");

    // The bucket and the server together form the loopback address, which needs no resolver.
    let hosted = upload_request(|bucket| {
        (bucket.name, bucket.url) = ("127".into(), bucket.url.replacen("127.", "", 1));
        bucket.is_virtual_hosted = true;
    });
    let hosted = hosted.await;
    assert!(hosted.starts_with("put /main/a ") && hosted.contains("host: 127.0.0.1:"), "{hosted}");
}

#[tokio::test]
async fn a_key_cannot_leave_the_directory() {
    let root = tempfile::tempdir().unwrap();
    let storage = Storage::directory(root.path().join("objects"));
    let absolute = root.path().join("x").display().to_string();
    for key in ["", "../x", "a/../../x", &absolute, "a//b", "a/", "a b"] {
        let error = storage.put(key, "x".into()).await.unwrap_err();
        assert!(matches!(error, StorageError::Invalid { .. }), "{key}");
    }
    assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 0);
}

#[tokio::test]
async fn denial_reports_error_code_without_credentials() {
    let body = "<Error><Code>InvalidAccessKeyId</Code><Id>the-key-id</Id></Error>";
    let storage = mock_server("403 Forbidden", "", body).await;
    let listed = storage.list("").await.unwrap_err();
    for error in [listed, storage.get("a").await.unwrap_err()] {
        assert!(matches!(error, StorageError::Denied { .. }), "{error:?}");
        let text = format!("{error:?} {storage:?}");
        assert!(text.contains("InvalidAccessKeyId"), "{text}");
        assert!(!text.contains("the-key-id") && !text.contains("hunter2"));
    }
}

#[tokio::test]
async fn a_missing_bucket_or_a_failing_server_is_not_a_missing_object() {
    for status in ["404 Not Found", "503 Slow Down"] {
        let storage = mock_server(status, "", "").await;
        let deleted = storage.delete("a").await.unwrap_err();
        for error in [deleted, storage.get("a").await.unwrap_err()] {
            assert!(matches!(error, StorageError::Unreachable { .. }), "{error}");
        }
    }
}

#[tokio::test]
async fn an_interrupted_download_leaves_no_file() {
    let headers = "content-length: 10\r\nlast-modified: Tue, 15 Nov 1994 12:45:26 GMT\r\n";
    let storage = mock_server("200 OK", headers, "half").await;
    let root = tempfile::tempdir().unwrap();
    let fetched = storage.get_to_file("a", &root.path().join("a")).await;
    assert!(matches!(fetched, Err(StorageError::Unreachable { .. })));
    assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_server_that_never_responds_is_unreachable() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let storage = bucket_at(listener.local_addr().unwrap());
    // Spawned, because callers need the futures to be `Send`.
    let root = tempfile::tempdir().unwrap();
    let file = root.path().join("a");
    std::fs::write(&file, "content").unwrap();
    let requests = tokio::spawn(async move {
        [
            storage.put_file("a", &file).await,
            storage.get_to_file("a", &file).await,
            storage.read("a", |_| {}).await,
            storage.head("a").await.map(drop),
            storage.list("a").await.map(drop),
            storage.delete("a").await,
        ]
    });
    for result in requests.await.unwrap() {
        assert!(matches!(result, Err(StorageError::Unreachable { .. })));
    }
}
