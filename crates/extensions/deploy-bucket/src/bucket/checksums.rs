//! Uploads of backups carry a checksum, unless the bucket has refused that.
//!
//! A bucket with Amazon's Object Lock refuses an upload without a checksum, and some other services refuse an upload
//! with a checksum. No request tells them apart beforehand, so a refused upload is repeated without the checksum.

use super::{Bucket, transport::Refused};
use object_store::ObjectStore;
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// A second client of the same bucket, which sends no checksums.
#[derive(Clone)]
pub(super) struct WithoutChecksums {
    store: Arc<dyn ObjectStore>,
    /// Whether the bucket has taken an upload that it had refused with a checksum.
    is_needed: Arc<AtomicBool>,
}

impl WithoutChecksums {
    pub(super) fn new(store: Arc<dyn ObjectStore>) -> Self {
        Self { store, is_needed: Arc::default() }
    }
}

impl Bucket {
    /// Runs an upload with the client that the bucket accepts. The upload may run twice.
    pub(super) async fn with_accepted_client<T, F>(
        &self,
        upload: impl Fn(Arc<dyn ObjectStore>) -> F,
    ) -> object_store::Result<T>
    where
        F: Future<Output = object_store::Result<T>>,
    {
        let Some(plain) = &self.without_checksums else { return upload(self.store.clone()).await };
        if plain.is_needed.load(Ordering::Relaxed) {
            let result = upload(plain.store.clone()).await;
            // Try a checksum again after a failure, because Object Lock may have been turned on since.
            plain.is_needed.store(result.is_ok(), Ordering::Relaxed);
            return result;
        }
        match upload(self.store.clone()).await {
            Err(error) if matches!(Refused::behind(&error), Some(Refused::UploadWithChecksum { .. })) => {
                let result = upload(plain.store.clone()).await;
                plain.is_needed.store(result.is_ok(), Ordering::Relaxed);
                result
            }
            result => result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        Values,
        bucket::{large_objects::PART_BYTES, s3::Purpose},
    };
    use axum::{
        Router,
        extract::{Request, State},
        http::StatusCode,
        response::{IntoResponse, Response},
    };
    use std::sync::Mutex;

    /// A bucket that refuses the header of a checksum, and notes what it has answered to each request.
    #[derive(Clone)]
    struct Mock {
        code: &'static str,
        answers: Arc<Mutex<Vec<String>>>,
    }

    async fn answer(State(mock): State<Mock>, request: Request) -> Response {
        let method = request.method().clone();
        let is_refused = request.headers().contains_key("x-amz-checksum-sha256") && method == "PUT";
        axum::body::to_bytes(request.into_body(), usize::MAX).await.unwrap();
        mock.answers.lock().unwrap().push(format!("{method}{}", if is_refused { " refused" } else { "" }));
        if is_refused {
            let body = format!("<Error><Code>{}</Code><Message>No.</Message></Error>", mock.code);
            return (StatusCode::BAD_REQUEST, body).into_response();
        }
        ([("etag", "\"1\"")], "<Result><UploadId>1</UploadId><ETag>1</ETag></Result>").into_response()
    }

    async fn bucket_of(mock: &Mock) -> Bucket {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let location = format!("backups?endpoint=http://{}", listener.local_addr().unwrap());
        let router = Router::new().fallback(answer).with_state(mock.clone());
        tokio::spawn(async { axum::serve(listener, router).await });
        let pairs = [("AWS_ACCESS_KEY_ID", "test"), ("AWS_SECRET_ACCESS_KEY", "test")];
        let credentials = Values::from_pairs(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())));
        Bucket::open_s3(&location, Some(&credentials.unwrap()), Purpose::Backups).unwrap()
    }

    #[tokio::test]
    async fn large_upload_begins_again_without_checksums_and_later_uploads_have_none() {
        let mock = Mock { code: "InvalidArgument", answers: Arc::default() };
        let bucket = bucket_of(&mock).await;
        let two_parts = vec![7; PART_BYTES as usize + 1];

        bucket.upload("large", &mut two_parts.as_slice()).await.unwrap();
        bucket.put("small", "text".into()).await.unwrap();

        let expected = ["POST", "PUT refused", "DELETE", "POST", "PUT", "PUT", "POST", "PUT"];
        assert_eq!(*mock.answers.lock().unwrap(), expected);
    }

    #[tokio::test]
    async fn upload_whose_checksum_is_wrong_is_not_repeated_without_it() {
        let mock = Mock { code: "BadDigest", answers: Arc::default() };

        let error = bucket_of(&mock).await.put("small", "text".into()).await.unwrap_err();

        assert!(error.to_string().ends_with("BadDigest"), "{error}");
        assert_eq!(*mock.answers.lock().unwrap(), ["PUT refused"]);
    }
}
