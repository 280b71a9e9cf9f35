//! Runs SeaweedFS as an S3 server with one bucket, in a temporary folder.

use crate::{
    find,
    folder::Folder,
    process::{self, PORT_TRIES_MAX, Watchdog},
};
use anyhow::bail;
use std::{
    io::{BufRead, BufReader, Write},
    net::TcpStream,
    path::Path,
    process::{Child, Command},
    time::Duration,
};

const BUCKET: &str = "charter";
const ACCESS_KEY: &str = "charter-test";
/// The parts of the server. Each listens on one port for HTTP and on one for gRPC.
const PARTS: [&str; 4] = ["master", "volume", "filer", "s3"];
const OPTIONS: &[&str] = &[
    "-dir=.",
    "-ip=127.0.0.1",
    "-ip.bind=127.0.0.1",
    "-master.telemetry=false",
    // Without peers it does not wait for an election.
    "-master.peers=none",
    "-master.volumeSizeLimitMB=128",
    "-volume.max=64",
    "-volume.minFreeSpace=0",
    "-filer",
    "-filer.localSocket=filer.sock",
    "-s3",
    "-s3.config=identities.json",
    "-s3.localSocket=s3.sock",
    "-s3.iam=false",
    "-s3.autoCreateBucket=false",
    "-s3.port.iceberg=0",
    "-s3.port.lance=0",
];
/// What the log says once all parts have their ports, and the locks of conditional writes are set up.
const READY_LINES: [&str; 3] =
    ["Start Seaweed volume server", "Start Seaweed S3 API Server", "LockRing: applying master ring update"];

/// A running server. It is ended on drop, and its folder is removed.
pub struct S3 {
    child: Child,
    /// The ports for HTTP and gRPC, in the order of [`PARTS`].
    ports: [[u16; 2]; 4],
    secret_key: String,
    watchdog: Watchdog,
    folder: Folder,
}

impl S3 {
    /// Starts a server, and waits until its bucket is writable. That takes seconds.
    ///
    /// # Errors
    /// Fails if SeaweedFS is not installed, or if it does not start. The error contains the end of its log.
    pub fn start() -> anyhow::Result<Self> {
        let program = find::seaweedfs()?;
        for _ in 0..PORT_TRIES_MAX {
            let mut server = Self::spawn(&program)?;
            let log = server.folder.path().join("log");
            let ports = server.ports;
            if process::wait_ready(&mut server.child, || is_ready(&log, ports))? {
                return Ok(server);
            }
            if !std::fs::read_to_string(&log)?.contains("address already in use") {
                bail!("SeaweedFS did not start: {}", process::log_tail(&log));
            }
        }
        bail!("SeaweedFS did not start: other programs took its ports {PORT_TRIES_MAX} times")
    }

    fn spawn(program: &Path) -> anyhow::Result<Self> {
        let folder = Folder::open(None, "charter-s3-")?;
        let watchdog = Watchdog::start("KILL", folder.to_remove())?;
        let secret_key = process::password()?;
        let credentials = format!(r#"[{{"accessKey":"{ACCESS_KEY}","secretKey":"{secret_key}"}}]"#);
        let identity = format!(r#"{{"name":"test","credentials":{credentials},"actions":["Admin"]}}"#);
        std::fs::write(folder.path().join("identities.json"), format!(r#"{{"identities":[{identity}]}}"#))?;
        let mut command = Command::new(program);
        // It would otherwise take settings and AWS credentials from the user's environment and home folder.
        command
            .env_clear()
            .env("HOME", folder.path())
            .env("TMPDIR", folder.path())
            .current_dir(folder.path());
        command.env("WEED_MASTER_VOLUME_GROWTH_COPY_1", "1").args(["-logtostderr", "server"]).args(OPTIONS);
        let mut ports = [[0; 2]; 4];
        for (part, pair) in PARTS.iter().zip(&mut ports) {
            let [http, grpc] = [process::free_port()?, process::free_port()?];
            command.args([format!("-{part}.port={http}"), format!("-{part}.port.grpc={grpc}")]);
            *pair = [http, grpc];
        }
        let child = process::spawn(&mut command, &folder.path().join("log"))?;
        watchdog.watch(&child);
        Ok(Self { child, ports, secret_key, watchdog, folder })
    }

    /// Returns the address of a prefix in the bucket.
    pub fn address(&self, prefix: &str) -> String {
        self.address_through(self.port(), prefix)
    }

    /// Returns the address of a prefix for a client that goes through a proxy on another loopback port.
    pub fn address_through(&self, port: u16, prefix: &str) -> String {
        format!("s3://{BUCKET}/{prefix}?endpoint=http://127.0.0.1:{port}")
    }

    /// Returns the port of the S3 API.
    pub fn port(&self) -> u16 {
        let [.., [port, _]] = self.ports;
        port
    }

    /// Returns the `AWS_…` variables that a client needs.
    pub fn credentials(&self) -> Vec<(String, String)> {
        let variables = [
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY),
            ("AWS_SECRET_ACCESS_KEY", &self.secret_key),
            ("AWS_REGION", "us-east-1"),
        ];
        variables.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
    }

    /// Returns the server's process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }
}

/// Creates the bucket and its first volume by a write to the filer, which needs no signature. The log is read first,
/// because until then a port may belong to another program.
fn is_ready(log: &Path, [_, _, [filer, _], [s3, _]]: [[u16; 2]; 4]) -> bool {
    let log = std::fs::read_to_string(log).unwrap_or_default();
    let file = format!("/buckets/{BUCKET}/ready");
    READY_LINES.iter().all(|line| log.contains(line))
        && [(s3, "GET", "/healthz", ""), (filer, "PUT", &file, "ready"), (filer, "DELETE", &file, "")]
            .iter()
            .all(|(port, method, path, body)| {
                status_line(*port, method, path, body).is_ok_and(|line| line.starts_with("HTTP/1.0 2"))
            })
}

fn status_line(port: u16, method: &str, path: &str, body: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(("127.0.0.1", port))?;
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    let head =
        format!("{method} {path} HTTP/1.0\r\nHost: 127.0.0.1:{port}\r\nContent-Length: {}", body.len());
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line).map(|_| line)
}

impl Drop for S3 {
    fn drop(&mut self) {
        // A shutdown would take ten seconds to save data that is removed next.
        if process::end(&mut self.child, "KILL").is_err() {
            // The watchdog ends the server then.
            return self.watchdog.detach();
        }
        self.watchdog.forget();
        // No option moves these sockets. One that the log does not name may belong to another server.
        let log = std::fs::read_to_string(self.folder.path().join("log")).unwrap_or_default();
        for (part, [_, grpc]) in PARTS.iter().zip(self.ports) {
            let socket = format!("/tmp/seaweedfs-{part}-grpc-{grpc}.sock");
            if log.contains(&socket) {
                // A socket that stays does no harm: the next server with its port replaces it.
                let _ = std::fs::remove_file(socket);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "needs SeaweedFS: make test SUITE=deploys"]
    fn server_refuses_unsigned_requests_and_leaves_nothing_behind() {
        let server = S3::start().unwrap();
        let pid = server.pid();
        let folder = server.folder.path().to_path_buf();

        let status = status_line(server.port(), "PUT", "/charter/a", "text").unwrap();
        drop(server);

        assert!(status.starts_with("HTTP/1.0 403"), "{status}");
        assert!(!folder.exists());
        assert!(!Path::new(&format!("/proc/{pid}")).exists());
    }
}
