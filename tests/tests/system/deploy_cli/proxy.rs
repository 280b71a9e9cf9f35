//! A proxy in front of S3, for which a commit is a write of `current`.

use charter_test_services::{Proxy, S3};

pub(crate) async fn proxy_to(s3: &S3) -> Proxy {
    Proxy::start(&format!("127.0.0.1:{}", s3.port()), writes_current).await.unwrap()
}

fn writes_current(request: &[u8]) -> bool {
    let first_line = request.split(|byte| *byte == b'\r').next().unwrap();
    first_line.starts_with(b"PUT ") && first_line.ends_with(b"/current HTTP/1.1")
}
