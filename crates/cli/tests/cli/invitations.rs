//! Invitations and forgotten passwords, from the command line to a mail server and back.

use crate::support::{Home, PASSWORD, Server};
use std::{
    io::{BufRead, BufReader, Write},
    net::TcpListener,
    sync::mpsc::{Receiver, channel},
    time::Duration,
};

/// Starts a mail server on a free port, and returns every e-mail it receives.
fn mail_server() -> (u16, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    let (send, emails) = channel();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            let mut write = stream.unwrap();
            let send = send.clone();
            std::thread::spawn(move || {
                let lines = BufReader::new(write.try_clone().unwrap()).lines();
                write.write_all(b"220 here\r\n").unwrap();
                let mut email: Option<String> = None;
                for line in lines.map_while(Result::ok) {
                    let answer = match (email.as_mut(), line.as_str()) {
                        (Some(_), ".") => {
                            let email = email.take().unwrap();
                            // This test does not wait for notices about changes.
                            if !email.contains("Subject: Your account at") {
                                send.send(email).unwrap();
                            }
                            "250 taken"
                        }
                        (Some(text), line) => {
                            text.push_str(line);
                            text.push('\n');
                            continue;
                        }
                        (None, "DATA") => {
                            email = Some(String::new());
                            "354 go on"
                        }
                        (None, _) => "250 fine",
                    };
                    write.write_all(format!("{answer}\r\n").as_bytes()).unwrap();
                }
            });
        }
    });
    (port, emails)
}

fn link_in(email: &str) -> String {
    // A long line is continued after `=`.
    let text = email.replace("=\n", "");
    text.lines().find(|line| line.contains('#')).unwrap_or_else(|| panic!("{email}")).trim().to_owned()
}

fn use_link(home: &Home, verb: &[&str], link: &str, password: &str) -> crate::support::RunResult {
    home.run_with(&[verb, &["--stdin"]].concat(), &format!("{link}\n{password}\n"))
}

#[test]
fn invited_user_signs_in_and_resets_password() {
    let data = tempfile::tempdir().unwrap();
    let (port, emails) = mail_server();
    let smtp = format!("smtp://127.0.0.1:{port}");
    let server = Server::start_with(
        data.path(),
        &[
            ("CHARTER_SMTP_URL", &smtp),
            ("CHARTER_MAIL_FROM", "Charter <charter@example.org>"),
            ("CHARTER_PUBLIC_URL", "https://charter.example"),
        ],
    );
    let ada = server.set_up();
    let grace = Home::at(&server);
    ada.run("user invite grace --email grace@example.org").is(0, "", "Sent grace an invitation.\n");
    let email = emails.recv_timeout(Duration::from_secs(30)).unwrap();
    assert!(email.contains("To: grace@example.org"), "{email}");
    let first = link_in(&email);
    assert!(first.starts_with("https://charter.example/invitation#chi_"), "{email}");
    ada.run("user invitation resend grace").is(0, "", "Sent grace an invitation.\n");
    let second = link_in(&emails.recv_timeout(Duration::from_secs(30)).unwrap());
    use_link(&grace, &["user", "invitation", "accept"], &first, PASSWORD)
        .fails(1, "this link is not valid, or no longer works: ask for a new one");
    use_link(&grace, &["user", "invitation", "accept"], &second, PASSWORD).is(
        0,
        "",
        "Your account is ready. Sign in with `charter login grace`.\n",
    );
    grace.run_with(&["login", "grace", "--password-stdin"], PASSWORD).done();

    for name in ["grace", "nobody"] {
        let ran = grace.run(&format!("account forgot-password {name}")).done();
        assert!(ran.stderr.starts_with("If the account exists"), "{}", ran.stderr);
    }
    let link = link_in(&emails.recv_timeout(Duration::from_secs(30)).unwrap());
    let secret = link.rsplit('#').next().unwrap();
    use_link(&grace, &["account", "reset-password"], secret, "another good password").done();
    grace.run("account whoami").fails(4, "login");
    grace.run_with(&["login", "grace", "--password-stdin"], "another good password").done();
    use_link(&grace, &["account", "reset-password"], secret, "another good password")
        .fails(1, "this link is not valid");
    let sent = "Sent grace a link to choose a new password.\n";
    ada.run("user reset-link grace").is(0, "", sent);
    grace.run("account whoami").fails(4, "login");
    let link = link_in(&emails.recv_timeout(Duration::from_secs(30)).unwrap());
    assert!(link.starts_with("https://charter.example/reset-password#chr_"), "{link}");
    use_link(&grace, &["account", "reset-password"], &link, PASSWORD).done();
    grace.run_with(&["login", "grace", "--password-stdin"], PASSWORD).done();
    ada.run("user reset-link ada").fails(5, "shown only to another user who is trusted");
    assert!(emails.try_recv().is_err(), "no other e-mail is sent");
}

#[test]
fn link_is_printed_once_without_mail() {
    let data = tempfile::tempdir().unwrap();
    let server = Server::start(data.path());
    let ada = server.set_up();
    let grace = Home::at(&server);
    let ran = ada.run("user invite grace --email grace@example.org").done();
    let secret = ran.stdout.trim().to_owned();
    assert!(secret.starts_with("chi_") && ran.stderr.contains("It is shown once"), "{ran:?}");
    use_link(&grace, &["user", "invitation", "accept", "--name", "Grace"], &secret, PASSWORD).done();
    grace.run("account forgot-password grace").fails(5, "ask an administrator for a new password");
    ada.run("user invite bob").done();
    let waiting = ada.run("user invitation ls").done().stdout;
    assert!(waiting.starts_with("USERNAME  UNTIL") && waiting.contains("bob"), "{waiting}");
    let ran = ada.run("user reset-link grace").done();
    let secret = ran.stdout.trim();
    assert!(secret.starts_with("chr_") && ran.stderr.contains("`charter account reset-password`"), "{ran:?}");
    use_link(&grace, &["account", "reset-password"], secret, "another good password").done();
    ada.run("user invitation withdraw bob").fails(2, "--yes");
    ada.run("user invitation withdraw bob --yes").done();
    ada.run("user create robot --kind service").done();
    let token = ada.run("account token create nightly --for robot --only core.user.read").done().stdout;
    assert!(token.starts_with("cht_"));
    ada.run("account token ls --for robot -o name").done();
}

#[test]
fn server_with_incomplete_mail_settings_does_not_start() {
    let home = Home::new();
    let started = |variables: &[(&str, &str)]| home.run_in(variables, "serve --listen 127.0.0.1:0 --data d");
    started(&[("CHARTER_SMTP_URL", "smtps://mail.example")]).fails(2, "e-mail needs a sender");
    started(&[
        ("CHARTER_SMTP_URL", "smtp://u:hunter2@mail.example"),
        ("CHARTER_MAIL_FROM", "a@b.example"),
        ("CHARTER_PUBLIC_URL", "https://x.example"),
    ])
    .fails(2, "must use TLS");
}
