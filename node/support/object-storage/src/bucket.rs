//! Objects in an S3-compatible bucket.

use std::fmt;
use std::io::{self, Read};
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::path::Path as ObjectPath;
use object_store::{MultipartUpload, ObjectMeta, ObjectStore, ObjectStoreExt, RetryConfig};

use crate::directory::blocking;
use crate::transport::{Denial, Transport};
use crate::{Chunks, OBJECTS_MAX, Object, Source, StorageError, is_key, joined};

/// Timeout for one request including its retries, and for each chunk of a response.
const TIMEOUT: Duration = Duration::from_secs(120);
const RETRIES_MAX: usize = 2;
/// Larger files are uploaded in parts of this size. S3 allows 10,000 parts of at least 5 MiB.
const PART_BYTES: usize = 8 << 20;

/// The address and credentials of a bucket.
#[derive(Clone)]
pub struct Bucket {
    /// The server URL, such as `https://s3.eu-central-1.amazonaws.com`, without the bucket.
    pub url: String,
    /// Whether requests name the bucket in the host name instead of the path.
    pub is_virtual_hosted: bool,
    /// Whether uploads carry a checksum header. Object Lock requires one, and some services reject
    /// it.
    pub sends_checksums: bool,
    pub name: String,
    /// Prepended to every key. Must be empty or a valid key.
    pub prefix: String,
    /// The region for which requests are signed.
    pub region: String,
    pub key_id: String,
    pub secret_key: String,
    /// CA certificates in PEM format that are trusted instead of the system's.
    pub ca_pem: Option<Vec<u8>>,
}

#[derive(Clone)]
pub(crate) struct BucketClient {
    client: AmazonS3,
    prefix: String,
    /// `s3://BUCKET/PREFIX`
    pub(crate) name: String,
}

impl BucketClient {
    pub(crate) fn new(bucket: &Bucket) -> Result<Self, StorageError> {
        let invalid = |problem: String| StorageError::Invalid { problem };
        let name = format!("s3://{}", joined(&bucket.name, &bucket.prefix));
        if !is_key(&bucket.name) || !(bucket.prefix.is_empty() || is_key(&bucket.prefix)) {
            return Err(invalid(format!("invalid bucket or prefix in {name}")));
        }
        // The library panics on values that it cannot put into a header.
        let is_printable =
            |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_graphic());
        if !is_printable(&bucket.key_id) || !is_printable(&bucket.region) {
            return Err(invalid(format!("invalid key ID or region for {name}")));
        }
        let transport = Transport::new(&bucket.url, bucket.ca_pem.as_deref())?;
        let retry = RetryConfig { max_retries: RETRIES_MAX, ..RetryConfig::default() };
        // Without both parts of the key, the library would query the instance metadata service.
        let mut builder = AmazonS3Builder::new()
            .with_access_key_id(&bucket.key_id)
            .with_secret_access_key(&bucket.secret_key)
            .with_endpoint(endpoint(bucket))
            .with_virtual_hosted_style_request(bucket.is_virtual_hosted)
            .with_bucket_name(&bucket.name)
            .with_region(&bucket.region)
            // Not every S3-compatible server implements bulk deletion.
            .with_disable_bulk_delete(true)
            .with_retry(retry)
            .with_http_connector(transport);
        if bucket.sends_checksums {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }
        let client = builder.build();
        Ok(Self {
            client: client.map_err(|error| invalid(format!("cannot use {name}: {error}")))?,
            prefix: bucket.prefix.clone(),
            name,
        })
    }

    pub(crate) fn below(&self, prefix: &str) -> Self {
        Self {
            client: self.client.clone(),
            prefix: joined(&self.prefix, prefix),
            name: self.object(prefix),
        }
    }

    pub(crate) async fn put(&self, key: &str, content: Bytes) -> Result<(), StorageError> {
        let path = self.path(key);
        let put = self.client.put(&path, content.into());
        self.request(key, put).await.map(drop)
    }

    pub(crate) async fn put_file(
        &self,
        key: &str,
        source: Source,
        file: &Path,
    ) -> Result<(), StorageError> {
        let (first, mut source) = next_part(source, file).await?;
        if first.len() < PART_BYTES {
            return self.put(key, first).await;
        }
        let path = self.path(key);
        let mut upload: Box<dyn MultipartUpload> =
            self.request(key, self.client.put_multipart(&path)).await?;
        let sending = async {
            let mut part = first;
            while !part.is_empty() {
                self.request(key, upload.put_part(part.into())).await?;
                (part, source) = next_part(source, file).await?;
            }
            self.request(key, upload.complete()).await.map(drop)
        };
        let sent = sending.await;
        if sent.is_err() {
            // Parts cost money until the upload is aborted, but the first error is the one to report.
            let _ = self.request(key, upload.abort()).await;
        }
        sent
    }

    pub(crate) async fn chunks(&self, key: &str) -> Result<Chunks, StorageError> {
        let path = self.path(key);
        let found = self.find(key, self.client.get(&path)).await?;
        let state = (found.into_stream(), self.object(key));
        let chunks = stream::try_unfold(state, |(mut chunks, object)| async move {
            match with_timeout(chunks.try_next()).await {
                Ok(chunk) => Ok(chunk.map(|chunk| (chunk, (chunks, object)))),
                Err(error) => Err(storage_error(object, &error)),
            }
        });
        Ok(chunks.boxed())
    }

    pub(crate) async fn head(&self, key: &str) -> Result<Object, StorageError> {
        let path = self.path(key);
        let found = self.find(key, self.client.head(&path)).await?;
        Ok(to_object(key, &found))
    }

    /// Stops soon after exceeding `OBJECTS_MAX`, which the caller reports.
    pub(crate) async fn list(&self, prefix: &str) -> Result<Vec<Object>, StorageError> {
        let mut listing = self.client.list(Some(&self.path(prefix)));
        let own = match self.prefix.as_str() {
            "" => String::new(),
            own => format!("{own}/"),
        };
        let mut objects = Vec::new();
        while objects.len() <= OBJECTS_MAX
            && let Some(found) = self.request(prefix, listing.try_next()).await?
        {
            let location: &str = found.location.as_ref();
            let key = location.strip_prefix(&own).filter(|key| is_key(key));
            objects.extend(key.map(|key| to_object(key, &found)));
        }
        Ok(objects)
    }

    pub(crate) async fn delete(&self, key: &str) -> Result<(), StorageError> {
        let path = self.path(key);
        self.find(key, self.client.delete(&path)).await
    }

    /// Sends a request for an object that may be missing.
    async fn find<T>(
        &self,
        key: &str,
        request: impl Future<Output = object_store::Result<T>>,
    ) -> Result<T, StorageError> {
        match with_timeout(request).await {
            Ok(found) => return Ok(found),
            Err(object_store::Error::NotFound { .. }) => {}
            Err(error) => return Err(storage_error(self.object(key), &error)),
        }
        // A missing bucket and a misconfigured proxy also return 404, but cannot be listed.
        let path = self.path(key);
        let listing = self.client.list_with_delimiter(Some(&path));
        self.request(key, listing).await?;
        let object = self.object(key);
        Err(StorageError::Missing { object })
    }

    async fn request<T>(
        &self,
        key: &str,
        request: impl Future<Output = object_store::Result<T>>,
    ) -> Result<T, StorageError> {
        let response = with_timeout(request).await;
        response.map_err(|error| storage_error(self.object(key), &error))
    }

    fn path(&self, key: &str) -> ObjectPath {
        ObjectPath::from(joined(&self.prefix, key))
    }

    fn object(&self, key: &str) -> String {
        joined(&self.name, key)
    }
}

impl fmt::Debug for BucketClient {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.name)
    }
}

/// Returns the URL for the library, which does not add the bucket to a host name itself.
fn endpoint(bucket: &Bucket) -> String {
    if bucket.is_virtual_hosted {
        bucket.url.replacen("://", &format!("://{}.", bucket.name), 1)
    } else {
        bucket.url.clone()
    }
}

async fn with_timeout<T>(
    request: impl Future<Output = object_store::Result<T>>,
) -> object_store::Result<T> {
    let response = tokio::time::timeout(TIMEOUT, request).await;
    response.map_err(|_| object_store::Error::Generic {
        store: "S3",
        source: io::Error::from(io::ErrorKind::TimedOut).into(),
    })?
}

async fn next_part(mut source: Source, file: &Path) -> Result<(Bytes, Source), StorageError> {
    let read = blocking(move || {
        let mut part = Vec::new();
        (&mut source).take(PART_BYTES as u64).read_to_end(&mut part)?;
        Ok((Bytes::from(part), source))
    });
    read.await.map_err(StorageError::file(file))
}

fn to_object(key: &str, found: &ObjectMeta) -> Object {
    let modified = || found.last_modified.timestamp().to_string();
    Object {
        key: key.to_owned(),
        size_bytes: found.size,
        version: found.e_tag.clone().unwrap_or_else(modified),
    }
}

/// Reports the innermost cause, because each of the library's layers repeats the text of the next.
fn storage_error(object: String, error: &object_store::Error) -> StorageError {
    let cause = raftpool_base::error::causes(error).last().unwrap_or(error);
    let source = cause.to_string().into();
    if cause.is::<Denial>() {
        StorageError::Denied { object, source }
    } else {
        StorageError::Unreachable { object, source }
    }
}
