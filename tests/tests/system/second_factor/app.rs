//! An authenticator app, whose codes come from `oathtool`.

use super::{
    requests::{Expectations, post, text},
    site::Site,
};
use charter_test_services::{Tool, installed};
use charter_tests::Caller;
use serde_json::{Value, json};
use std::process::Command;

pub(super) const STEP_SECONDS: u64 = 30;

pub(super) struct App {
    secret: String,
    last_step: u64,
}

impl App {
    pub(super) fn new(secret: &str) -> Self {
        Tool::OATHTOOL.require().unwrap();
        Self { secret: secret.to_owned(), last_step: 0 }
    }

    pub(super) fn code_at(&self, seconds: u64) -> String {
        let mut oathtool = Command::new(installed("oathtool").unwrap());
        let output = oathtool
            .args(["--totp", "--base32", &format!("--now=@{seconds}"), &self.secret])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    /// Returns the code of this step or the next. That of the previous one might end on its way.
    pub(super) fn unused_code(&mut self, site: &Site) -> String {
        let step = site.now() / STEP_SECONDS;
        self.last_step = step.max(self.last_step + 1);
        assert!(self.last_step <= step + 1, "a test has two codes: use a recovery code");
        self.code_at(self.last_step * STEP_SECONDS)
    }

    /// Returns six digits that are no code of the steps around now.
    pub(super) fn wrong_code(&self, site: &Site) -> String {
        let first = site.now() - 2 * STEP_SECONDS;
        let right: Vec<String> = (0..6).map(|step| self.code_at(first + step * STEP_SECONDS)).collect();
        (0..).map(|number| format!("{number:06}")).find(|guess| !right.contains(guess)).unwrap()
    }
}

/// A user whose first factor is an app.
pub(super) struct AppUser {
    pub(super) session: Caller,
    pub(super) app: App,
    /// The code that confirmed the app.
    pub(super) first_code: String,
    pub(super) recovery_codes: Vec<String>,
}

impl AppUser {
    pub(super) async fn enrol(site: &Site, session: &Caller) -> Self {
        let enrolment =
            post(session, "/user/me/factors/enrolments", json!({"kind": "code"})).await.accepted();
        let mut app = App::new(&text(&enrolment["code"]["secret"]));
        let first_code = app.unused_code(site);
        // Any server continues an enrolment.
        let confirmation = json!({"enrolment": enrolment["id"], "code": first_code});
        let added = post(&session.with_url(site.url(1)), "/user/me/factors", confirmation).await.accepted();
        let recovery_codes = added["recovery_codes"].as_array().unwrap().iter().map(text).collect();
        let session = site.caller_caught_up(&added["session"]).await;
        Self { session, app, first_code, recovery_codes }
    }

    pub(super) fn code_proof(&mut self, site: &Site) -> Value {
        json!({"code": self.app.unused_code(site)})
    }

    pub(super) fn recovery_proof(&mut self) -> Value {
        json!({"code": self.recovery_codes.pop().unwrap()})
    }
}
