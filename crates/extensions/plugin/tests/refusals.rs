//! Programs that are no proper plugins: each is refused with its reason, and leaves nothing behind.
#![cfg(test)]
#![cfg(target_os = "linux")]

use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use charter_plugin::{Address, Identity, Launch, Listener, Plugin, Protocol, connect, serve};
use std::{fs, net::SocketAddr, os::unix::fs::PermissionsExt, path::Path, time::Duration};
use tokio::{
    io::AsyncReadExt,
    net::{TcpListener, TcpStream},
};
use tonic::service::Routes;

const PROTOCOL: Protocol = Protocol { version: 1, cookie_key: "COOKIE", cookie_value: "of the test" };
const PATIENT: Duration = Duration::from_secs(60);

/// Starts a script, which first notes its socket folder, and returns why it was refused.
async fn refusal(home: &Path, script: &str, timeout: Duration) -> String {
    let program = &home.join("program");
    fs::write(program, format!("#!/bin/sh\nprintf %s \"$TMPDIR\" >sockets\n{script}\n")).unwrap();
    fs::set_permissions(program, fs::Permissions::from_mode(0o700)).unwrap();
    let error = Plugin::start(Launch { protocol: PROTOCOL, name: "test", program, home, timeout })
        .await
        .err()
        .unwrap();
    assert!(!Path::new(&fs::read_to_string(home.join("sockets")).unwrap()).exists());
    fs::remove_file(program).unwrap();
    fs::remove_file(home.join("sockets")).unwrap();
    error.to_string()
}

/// Serves TLS with an identity, to the same identity.
async fn listening(identity: &Identity) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(serve(
        Listener::Tcp(listener),
        identity.trusting(identity.certificate()).unwrap(),
        Routes::default(),
    ));
    address
}

async fn cases() -> Vec<(String, &'static str)> {
    let other = listening(&Identity::generate().unwrap()).await;
    let certificate = STANDARD_NO_PAD.encode(Identity::generate().unwrap().certificate());
    let good = format!("1|1|unix|$TMPDIR/s|grpc|{certificate}");
    let print = |line: &str| format!("printf \"{line}\\n\"; exec sleep 600");
    let with = |from: &str, to: &str| print(&good.replacen(from, to, 1));
    vec![
        ("exit 0".to_owned(), "ended before its handshake (exit status: 0)"),
        ("[ \"$COOKIE\" = other ] || exit 1".to_owned(), "another magic cookie"),
        ("exec head -c 1000000000 /dev/zero".to_owned(), "longer than 64 KiB"),
        (print("hello"), "the first line on stdout must be"),
        (print("\\377\\376"), "not UTF-8"),
        (print(&format!("{good}|true")), "the first line on stdout must be"),
        (print(&format!("{good}\\n{good}")), "two handshake lines"),
        (print(&good), "no process with the program's certificate"),
        (with("|grpc", ""), "the first line on stdout must be"),
        (with("1|1", "2|1"), "core protocol is not 1"),
        (with("1|1", "1|7"), "speaks protocol version 7, and this server speaks 1"),
        (with("grpc", "netrpc"), "does not offer gRPC"),
        (with("$TMPDIR", "$TMPDIR/.."), "not in the folder"),
        (with("unix|$TMPDIR/s", "tcp|192.0.2.1:9"), "not a port on loopback"),
        (with("unix|$TMPDIR/s", "tcp|host.invalid:9"), "not a port on loopback"),
        (with("unix|$TMPDIR/s", &format!("tcp|{other}")), "invalid peer certificate"),
        (with(&certificate, ""), "no certificate"),
        (with(&certificate, "AAAA"), "certificate can't be read"),
    ]
}

fn open_descriptors() -> usize {
    fs::read_dir("/proc/self/fd").unwrap().count()
}

/// 150 starts, and 10,000 with `CHARTER_TEST_FULL=1`.
#[tokio::test]
#[ignore = "counts the open files of its whole process: make test"]
async fn failed_starts_name_their_reason_and_leak_nothing() {
    let starts = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 10_000 } else { 150 };
    let home = tempfile::tempdir().unwrap();
    let cases = cases().await;
    // The first start opens what the runtime keeps.
    refusal(home.path(), "exit 0", PATIENT).await;
    let before = open_descriptors();
    for (script, reason) in cases.iter().cycle().take(starts) {
        let refusal = refusal(home.path(), script, PATIENT).await;
        assert!(refusal.contains(reason), "{script}: {refusal}");
    }
    assert_eq!(open_descriptors(), before);
    let any_child = rustix::process::wait(rustix::process::WaitOptions::NOHANG);
    assert_eq!(any_child.err(), Some(rustix::io::Errno::CHILD), "a child is left");
    assert_eq!(tokio::runtime::Handle::current().metrics().num_alive_tasks(), 1, "only the listener is left");
}

#[tokio::test]
async fn descendants_end_with_a_program_that_hangs_or_exits() {
    let home = tempfile::tempdir().unwrap();
    for (end, timeout, reason) in
        [("wait", Duration::from_secs(3), "in time"), ("exit 3", PATIENT, "status: 3")]
    {
        let refusal = refusal(home.path(), &format!("sleep 900 & printf $! >pid; {end}"), timeout).await;
        assert!(refusal.contains(reason), "{refusal}");
        let program = format!("/proc/{}/exe", fs::read_to_string(home.path().join("pid")).unwrap());
        let ended = async {
            while Path::new(&program).exists() {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        tokio::time::timeout(PATIENT, ended).await.unwrap();
    }
}

#[tokio::test]
#[ignore = "needs a raised limit of open files: make test"]
async fn silent_connections_are_cut_and_keep_no_client_out() {
    let identity = Identity::generate().unwrap();
    let address = listening(&identity).await;
    let mut silent = Vec::new();
    for _ in 0..1_000 {
        silent.push(TcpStream::connect(address).await.unwrap());
    }
    connect(&Address::Tcp(address), &identity.trusting(identity.certificate()).unwrap()).await.unwrap();
    assert!(silent[999].try_read(&mut [0]).is_err(), "the client did not have to wait for a timeout");
    assert!(open_descriptors() < 1_300, "the listener keeps few of them");
    for mut stream in silent {
        assert_eq!(stream.read(&mut [0]).await.unwrap(), 0);
    }
}
