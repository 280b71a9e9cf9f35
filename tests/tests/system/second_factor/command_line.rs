//! The command line adds factors, signs in with them, and gives a fresh proof in the middle of a command.

use super::{
    app::{App, AppUser},
    passkeys::PasskeyUser,
    requests::{Expectations, NEEDS_PROOF, is_signed_in, post, text},
    site::Site,
    terminal::{Conversation, Ended},
};
use charter_tests::{ADMIN, Browser, DatabaseKind, Installation, PASSWORD, server_and_provider};
use serde_json::{Value, json};
use std::process::Command;

const CODE_PROMPT: &str = "Code from your app, or a recovery code: ";
const MAKE_ADMINISTRATOR: &str = "grant allow robot --role administrator";

/// The program at one server. It has the right clock, whatever the server has.
struct Cli<'a> {
    installation: &'a Installation,
    server: &'a str,
}

impl<'a> Cli<'a> {
    fn of(site: &'a Site) -> Self {
        Self { installation: &site.installation, server: site.url(0) }
    }

    fn command(&self, line: &str) -> Command {
        let mut command = self.installation.command_for_server(1).unwrap();
        command.env("CHARTER_SERVER", self.server).args(line.split(' '));
        command
    }

    fn start(&self, line: &str) -> Conversation {
        Conversation::through_pipes(self.command(line))
    }

    fn on_terminal(&self, line: &str) -> Conversation {
        Conversation::on_terminal(&self.command(line))
    }

    async fn run(&self, line: &str) -> Ended {
        self.start(line).end().await
    }

    async fn run_with_input(&self, line: &str, lines: &[&str]) -> Ended {
        let mut run = self.start(line);
        run.write(&(lines.join("\n") + "\n")).await;
        run.end().await
    }

    async fn run_with_variable(&self, line: &str, name: &str, value: &str) -> Ended {
        let mut command = self.command(line);
        command.env("CHARTER_PASSWORD", PASSWORD).env(name, value);
        Conversation::through_pipes(command).end().await
    }

    async fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.run(&format!("{line} -o json")).await.with(0, "").data).unwrap()
    }

    /// Returns the results of the doctor's examination of factors and step-up.
    async fn protections(&self) -> Vec<String> {
        let rows = self.json("system doctor").await;
        let is_protection = |row: &&Value| row["check"] == "second factors" || row["check"] == "step-up";
        rows.as_array().unwrap().iter().filter(is_protection).map(|row| text(&row["result"])).collect()
    }
}

async fn site_with(variable: &str, value: &str) -> Site {
    Site::start(Installation::new(DatabaseKind::Sqlite).unwrap().with_env(variable, value)).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn factor_is_added_used_and_removed() {
    let site = site_with("CHARTER_REQUIRE_FACTOR", "administrators").await;
    let cli = Cli::of(&site);
    let login = "login ada --password-stdin";
    assert_eq!(cli.protections().await, ["advice", "ok"]);
    cli.run_with_input(login, &[PASSWORD]).await.with(0, "Run `charter account factor add` now");
    cli.run("user ls").await.with(3, "hint: `charter account factor add`");

    let mut adding = cli.start("account factor add phone");
    adding.until("authenticator app: ").await;
    let mut app = App::new(&adding.until("\n").await);
    adding.answer("Enter the code", &app.unused_code(&site)).await;
    let printed = adding.end().await.with(0, "Store these recovery codes").data;
    let recovery_codes: Vec<&str> = printed.lines().collect();
    assert_eq!(recovery_codes.len(), 10, "{printed}");
    cli.run("user ls").await.with(0, "");
    assert_eq!(cli.protections().await, ["ok", "ok"]);

    cli.run_with_input(login, &[PASSWORD]).await.with(4, "CHARTER_ONE_TIME_CODE");
    let code = app.unused_code(&site);
    cli.run_with_input(login, &[PASSWORD, &code]).await.with(0, "Signed in as ada");
    cli.run_with_input(login, &[PASSWORD, &code]).await.with(4, "each code works once");
    cli.run_with_variable("login ada", "CHARTER_ONE_TIME_CODE", recovery_codes[0]).await.with(0, "Signed in");
    let mut typing = cli.on_terminal("login ada");
    typing.answer("Password: ", PASSWORD).await;
    typing.answer(CODE_PROMPT, recovery_codes[0]).await;
    typing.answer(CODE_PROMPT, recovery_codes[1]).await;
    typing.until("Signed in as ada").await;
    typing.end().await.with(0, "Try again");

    assert_eq!(cli.run("account factor recovery-codes --yes").await.with(0, "").data.lines().count(), 10);
    cli.run_with_input("account step-up --stdin", &[recovery_codes[2]]).await.with(3, "wrong_proof");
    let factors = cli.json("account factor ls").await;
    let phone = factors.as_array().unwrap().iter().find(|factor| factor["name"] == "phone").unwrap();
    cli.run(&format!("account factor rm {} --yes", text(&phone["id"]))).await.with(0, "removed");
    cli.run("account factor ls").await.with(0, "This account needs a second factor");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs PostgreSQL, NATS or another tool: make test SUITE=databases"]
async fn command_goes_on_after_a_proof_at_a_terminal_and_says_what_to_do_elsewhere() {
    let site = site_with("CHARTER_STEP_UP", "all").await;
    post(&site.ada, "/users", json!({"username": "robot", "kind": "service"})).await.accepted();
    let pia = PasskeyUser::enrol(&site, &site.user("pia").await).await;
    let token = site.token_of(&site.ada).await;
    let cli = Cli::of(&site);
    let login = "login pia --password-stdin";
    cli.run_with_input(login, &[PASSWORD]).await.with(4, "a passkey, which the command line can't use");
    cli.run_with_input(login, &[PASSWORD, &text(&pia.recovery_codes[0])]).await.with(0, "Signed in as pia");
    cli.run_with_input("login ada --password-stdin", &[PASSWORD]).await.with(0, "");
    cli.run_with_input("account step-up --stdin", &[PASSWORD]).await.with(0, "fresh for up to 5 minutes");
    assert_eq!(cli.protections().await, ["advice", "ok"]);
    let mut ada = AppUser::enrol(&site, &site.caller(&site.sign_in(0, ADMIN, None).await.accepted())).await;
    let code = ada.recovery_codes.pop().unwrap();
    cli.run_with_variable("login ada", "CHARTER_ONE_TIME_CODE", &code).await.with(0, "");

    let site = site.with_stale_proofs().await;
    let cli = Cli::of(&site);
    cli.run(MAKE_ADMINISTRATOR).await.with(3, NEEDS_PROOF).with(3, "run `charter account step-up`");
    let secret = token.secret().unwrap();
    cli.run_with_variable(MAKE_ADMINISTRATOR, "CHARTER_TOKEN", secret).await.with(3, "not a token");
    cli.run_with_variable("account step-up", "CHARTER_TOKEN", secret).await.with(5, "no_session");
    let mut declining = cli.on_terminal(MAKE_ADMINISTRATOR);
    declining.answer(CODE_PROMPT, "").await;
    declining.until(NEEDS_PROOF).await;
    declining.end().await.with(3, "cancelled");

    // It polls the backup with the session that replaced the first one.
    let mut backup = cli.on_terminal("system backup");
    backup.answer(CODE_PROMPT, &ada.app.unused_code(&site)).await;
    backup.end().await.with(0, ".backup");
    cli.run(MAKE_ADMINISTRATOR).await.with(0, "");
    cli.run("request eligibility give pia --self-service --role administrator --requires-proof")
        .await
        .with(0, "a fresh proof");
    assert_eq!(cli.json("account factor ls --for pia").await.as_array().unwrap().len(), 2);
    cli.run("account factor rm --all --for pia --yes").await.with(0, "pia has no second factor now");

    let old = ada.session.secret().unwrap();
    let mut given = cli.command("account step-up");
    given.env("CHARTER_TOKEN", old).env("CHARTER_ONE_TIME_CODE", ada.recovery_codes.pop().unwrap());
    let printed = Conversation::through_pipes(given).end().await.with(0, "Store this secret").data;
    assert!(is_signed_in(&site.caller(&json!({"secret": printed.trim()}))).await);
    assert!(!is_signed_in(&ada.session).await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Node.js: make test SUITE=protocols"]
async fn user_of_a_provider_steps_up_there_and_stays_the_same_user() {
    let installation = Installation::new(DatabaseKind::Sqlite).unwrap();
    let (installation, server, provider) = server_and_provider(installation).await.unwrap();
    let ada = server.set_up().await.unwrap();
    for username in ["grace", "other"] {
        post(&ada, "/users", json!({"username": username})).await.accepted();
        let identity = json!({"issuer": provider.issuer(), "subject": username});
        ada.put(&format!("/api/v1/users/{username}/identity"), &identity).await.unwrap().accepted();
    }
    let cli = Cli { installation: &installation, server: &server.url };
    let at_provider = async |line: &str, login: &str| {
        let mut run = cli.start(line);
        run.until("Or open ").await;
        Browser::new(login).unwrap().follow(&run.until(" ").await, "nowhere").await.unwrap();
        run.end().await
    };
    at_provider("login --oidc", "grace").await.with(0, "Signed in as grace");
    at_provider("account step-up", "other").await.with(3, "as another user");
    at_provider("account step-up", "grace").await.with(0, "fresh for up to 5 minutes");
    assert_eq!(cli.json("account whoami").await["user"]["username"], "grace");
    assert_eq!(cli.json("account session ls").await.as_array().unwrap().len(), 1);
    cli.run("account factor add").await.with(1, "cancelled: no factor was added");
}
