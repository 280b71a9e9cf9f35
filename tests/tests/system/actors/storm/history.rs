//! What the storm asked to deploy, and a naive model of the versions that have to result from it.
//!
//! Only the order of the switches comes from the log. What each version contains comes from the flags that were given,
//! and the bucket has to hold exactly that.

use super::clients::Credential;
use crate::deploy_cli::fixture::{Fixture, Ran};
use charter_deploy_bucket::Digest;
use std::{collections::BTreeMap, fs, time::Instant};

pub(super) const CLASSES: [&str; 2] = ["hall", "room"];
pub(super) const PERMISSION_RULE: &str = "permission:core.user.read";
/// The builds below this number are probes. This one is no actor, so only another tool deploys it.
pub(super) const BROKEN_BUILD: usize = 3;

#[derive(Debug, Clone)]
pub(super) enum Change {
    /// It also sets a greeting that no other deploy has, so an actor's response shows its version.
    Deploy {
        build: Option<usize>,
        rule: Option<(&'static str, String)>,
    },
    Rollback {
        allow_reopen: bool,
    },
}

/// What the command line said.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Report {
    Switched { version: String, sequence: u64 },
    Refused(&'static str),
    Unknown,
}

#[derive(Debug)]
pub(super) struct Attempt {
    pub(super) change: Change,
    pub(super) began: Instant,
    pub(super) report: Report,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Version {
    pub(super) id: String,
    pub(super) build: usize,
    pub(super) greeting: String,
    pub(super) rules: BTreeMap<&'static str, String>,
}

pub(super) struct Switch {
    pub(super) version: Version,
    pub(super) attempt: usize,
    pub(super) began: Instant,
}

/// Returns the reason of an attempt, which is also its greeting.
pub(super) fn label(attempt: usize) -> String {
    format!("attempt-{attempt}")
}

impl Change {
    pub(super) fn flags(&self, fixture: &Fixture, attempt: usize) -> String {
        let label = label(attempt);
        let mut flags = vec![format!("-o json --reason {label}")];
        match self {
            Self::Rollback { allow_reopen: false } => flags.push("--rollback".into()),
            Self::Rollback { allow_reopen: true } => flags.push("--rollback --allow-reopen".into()),
            Self::Deploy { build, rule } => {
                fixture.write(&label, format!("GREETING={label}\n"));
                flags.extend(rule.iter().map(|(class, rule)| format!("--access {class}={rule}")));
                for class in CLASSES {
                    flags.push(format!("--config {class}={label}"));
                    flags.extend(build.map(|build| format!("--actor {class}={build}.wasm")));
                }
            }
        }
        flags.join(" ")
    }
}

impl Report {
    pub(super) fn of(ran: Ran) -> Self {
        let refusals = ["reopens", "no_previous_version", "conflict", "bucket_unavailable"];
        if ["outcome_unknown", "may or may not"].iter().any(|text| ran.stderr.contains(text)) {
            return Self::Unknown;
        }
        if let Some(code) = refusals.into_iter().find(|code| ran.code != 0 && ran.stderr.contains(code)) {
            return Self::Refused(code);
        }
        let result = ran.json();
        let version = result["version"].as_str().unwrap().to_owned();
        Self::Switched { version, sequence: result["sequence"].as_u64().unwrap() }
    }
}

impl Version {
    pub(super) fn rule(&self, class: &str) -> &str {
        self.rules.get(class).map_or("open", String::as_str)
    }

    /// Returns `ran`, or the code of the refusal.
    pub(super) fn decide(
        &self,
        class: &str,
        name: &str,
        credential: Credential,
        exists: bool,
    ) -> &'static str {
        match (self.rule(class), credential) {
            ("open", _) | (PERMISSION_RULE, Credential::Permitted) => "ran",
            ("internal", _) => "internal_class",
            (PERMISSION_RULE, Credential::None) => "unauthenticated",
            (PERMISSION_RULE, Credential::Other) => "forbidden",
            (rule, _) if exists || rule.strip_prefix("existing:") == Some(name) => "ran",
            _ => "no_such_actor",
        }
    }

    fn admits_more_than(&self, other: &Self) -> bool {
        CLASSES.into_iter().any(|class| {
            let names = ["any", self.rule(class).strip_prefix("existing:").unwrap_or("any")];
            let cases = [Credential::None, Credential::Permitted]
                .map(|credential| [(credential, false), (credential, true)]);
            names.into_iter().any(|name| {
                cases.as_flattened().iter().any(|(credential, exists)| {
                    let ran = |version: &Self| version.decide(class, name, *credential, *exists) == "ran";
                    ran(self) && !ran(other)
                })
            })
        })
    }

    async fn assert_stored(&self, fixture: &Fixture, previous: Option<&Self>) {
        let code = fs::read(fixture.path(&format!("{}.wasm", self.build))).unwrap();
        let config = format!("GREETING='{}'\n", self.greeting).into_bytes();
        let mut lines = vec!["wasmkeep-manifest 2".to_owned()];
        lines.extend(previous.map(|previous| format!("previous {}", previous.id)));
        lines.extend(CLASSES.map(|class| format!("class {class} {}", Digest::of(&code))));
        let restricted = self.rules.iter().filter(|(_, rule)| *rule != "open");
        lines.extend(restricted.map(|(class, rule)| format!("access {class} {rule}")));
        lines.extend(CLASSES.map(|class| format!("config {class} {}", Digest::of(&config))));
        let manifest = stored(fixture, &format!("{}/manifest", self.id)).await;
        assert_eq!(String::from_utf8(manifest).unwrap(), lines.join("\n") + "\n");
        for class in CLASSES {
            assert!(stored(fixture, &format!("{}/{class}.wasm", self.id)).await == code, "{self:?}");
            assert_eq!(stored(fixture, &format!("{}/{class}.config", self.id)).await, config);
        }
    }
}

async fn stored(fixture: &Fixture, name: &str) -> Vec<u8> {
    let key = format!("apps/{}/{name}", fixture.app);
    fixture.stored().bucket().get(&key, usize::MAX).await.unwrap().unwrap().bytes.to_vec()
}

/// Returns all switches, by sequence. Asserts that each has one event, and that no rule was lost.
pub(super) async fn replay(fixture: &Fixture, attempts: &[Attempt]) -> Vec<Switch> {
    let mut lineage = Vec::<Version>::new();
    let mut switches = Vec::<Switch>::new();
    for (sequence, event) in (1..).zip(fixture.recorded().await) {
        let reported = Report::Switched { version: event.switch.version.clone(), sequence };
        let is_its_attempt = |number: &usize| match &event.reason {
            Some(reason) => *reason == label(*number),
            None => {
                let Attempt { change, report, .. } = &attempts[*number];
                matches!(change, Change::Deploy { build: Some(BROKEN_BUILD), .. }) && *report == reported
            }
        };
        let attempt = (0..attempts.len()).find(is_its_attempt).unwrap();
        let Attempt { change, began, .. } = &attempts[attempt];
        assert!(switches.iter().all(|earlier| earlier.attempt != attempt), "recorded twice: {event:?}");
        match change.clone() {
            Change::Rollback { allow_reopen } => {
                let left = lineage.pop().unwrap();
                assert!(allow_reopen || !lineage.last().unwrap().admits_more_than(&left), "{event:?}");
            }
            Change::Deploy { build, rule } => {
                let mut version = lineage.last().cloned().unwrap_or_default();
                version.id = event.switch.version.clone();
                version.greeting = label(attempt);
                version.build = build.unwrap_or(version.build);
                version.rules.extend(rule);
                version.assert_stored(fixture, lineage.last()).await;
                lineage.push(version);
            }
        }
        let version = lineage.last().unwrap().clone();
        let is_rollback = matches!(change, Change::Rollback { .. });
        assert_eq!(
            (event.switch.sequence, &event.switch.version, event.rollback),
            (sequence, &version.id, is_rollback)
        );
        switches.push(Switch { version, attempt, began: *began });
    }
    let current = String::from_utf8(stored(fixture, "current").await).unwrap();
    assert_eq!(current.trim_end(), format!("{} {} 2", lineage.last().unwrap().id, switches.len()));
    for (number, attempt) in attempts.iter().enumerate() {
        let made = (1..).zip(&switches).find(|(_, switch)| switch.attempt == number);
        let made =
            made.map(|(sequence, switch)| Report::Switched { version: switch.version.id.clone(), sequence });
        match &attempt.report {
            Report::Switched { .. } => assert_eq!(made.as_ref(), Some(&attempt.report), "attempt {number}"),
            Report::Refused(_) => assert_eq!(made, None, "{attempt:?}"),
            Report::Unknown => {}
        }
    }
    switches
}
