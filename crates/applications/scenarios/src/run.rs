//! Evaluates the questions of a scenario and compares the answers.

use crate::{
    build::BuiltScenario,
    error::{PathSegment, format_path},
    file::{AllowedObjects, Check, Effective, ExpectedReason, Holds, Scenario, SubjectKind, Verdict, WhoCan},
    references::ObjectRef,
    report::{Difference, Outcome, Report},
};
use charter_events::{Pattern, PermissionKey, Reach, Scope, UserId};
use charter_policy::{self as policy, Decision, EffectiveState, Page};
use std::{collections::BTreeSet, fmt::Display};

/// Builds a scenario, evaluates its questions and compares the answers.
pub fn run(scenario: &Scenario) -> Report {
    let (question_count, outcome) = match scenario.build() {
        Ok(built) => {
            let (question_count, differences) = QuestionRunner { built: &built, scenario }.run_all();
            (
                question_count,
                if differences.is_empty() { Outcome::Passed } else { Outcome::Failed(differences) },
            )
        }
        Err(refused) => (0, Outcome::Invalid(refused)),
    };
    Report { scenario: scenario.name().to_owned(), file: scenario.file().to_owned(), question_count, outcome }
}

/// A question whose answer differs from the expected one.
struct Mismatch {
    question: String,
    expected: String,
    got: String,
    explanation: Vec<String>,
}

struct QuestionRunner<'a> {
    built: &'a BuiltScenario,
    scenario: &'a Scenario,
}

impl QuestionRunner<'_> {
    fn run_all(&self) -> (usize, Vec<Difference>) {
        let s = self.scenario;
        let mut question_count = 0;
        let mut differences = Vec::new();
        let mut note = |list: &str, answers: Vec<Option<Mismatch>>| {
            question_count += answers.len();
            let wrong = answers.into_iter().enumerate().filter_map(|(index, answer)| Some((index, answer?)));
            differences.extend(wrong.map(|(index, answer)| self.difference(list, index, answer)));
        };
        note("checks", s.checks.iter().map(|question| self.check(question)).collect());
        note("who_can", s.who_can.iter().map(|question| self.who_can(question)).collect());
        note(
            "allowed_objects",
            s.allowed_objects.iter().map(|question| self.allowed_objects(question)).collect(),
        );
        note("effective", s.effective.iter().map(|question| self.effective(question)).collect());
        note("holds", s.holds.iter().map(|question| self.holds(question)).collect());
        (question_count, differences)
    }

    fn difference(&self, list: &str, index: usize, mismatch: Mismatch) -> Difference {
        let place = [PathSegment::Member(list.to_owned()), PathSegment::Item(index)];
        let Mismatch { question, expected, got, explanation } = mismatch;
        Difference {
            line: self.scenario.origin.line(&place),
            place: format_path(&place),
            question,
            expected,
            got,
            explanation,
        }
    }

    /// Returns the id of a user. All names were checked when the scenario was built.
    fn user(&self, name: &str) -> UserId {
        self.built.names.user(name).unwrap_or(UserId::UNKNOWN)
    }

    fn scope(&self, on: Option<&ObjectRef>) -> Scope {
        self.built.names.scope(on).unwrap_or(Scope::Global)
    }

    fn check(&self, q: &Check) -> Option<Mismatch> {
        let decision = self.built.policy.check(
            self.user(q.user.as_str()),
            &q.permission,
            self.scope(q.on.as_ref()),
            self.built.at,
        );
        let (expected, got) = self.compared(q, &decision);
        (expected != got).then(|| Mismatch {
            question: format!("may {} do {} {}?", q.user, q.permission, scope_text(q.on.as_ref())),
            expected: expected.join(", "),
            got: got.join(", "),
            explanation: vec![self.explained(&decision)],
        })
    }

    /// Returns the compared parts of a decision: the expected and the actual ones.
    fn compared(&self, q: &Check, decision: &Decision) -> (Vec<String>, Vec<String>) {
        let mut expected = Vec::new();
        let mut got = Vec::new();
        if let Some(verdict) = q.expect.verdict {
            expected.push(if verdict == Verdict::Allow { "allow" } else { "deny" }.to_owned());
            got.push(self.verdict(decision).to_owned());
        }
        if let Some(because) = q.expect.because {
            expected.push(format!("because {}", reason_code(because)));
            got.push(format!("because {}", decision.because.as_str()));
        }
        if let Some(scope) = &q.expect.scope {
            expected.push(format!("at {scope}"));
            got.push(
                decision
                    .scope
                    .map_or("at no scope".to_owned(), |scope| format!("at {}", self.scope_name(scope))),
            );
        }
        if let Some(subject) = q.expect.subject {
            expected.push(format!("as {}", if subject == SubjectKind::User { "user" } else { "group" }));
            got.push(format!("as {}", subject_kind(decision.subject)));
        }
        if let Some(ceilings) = &q.expect.ceilings {
            let user = self.user(q.user.as_str());
            let capping = self.built.policy.ceilings_capping(
                user,
                &q.permission,
                self.scope(q.on.as_ref()),
                self.built.at,
            );
            let text = |names: BTreeSet<&str>| format!("capped by [{}]", joined(names));
            expected.push(text(ceilings.iter().map(|name| name.as_str()).collect()));
            got.push(text(capping.iter().map(|id| self.built.names.name_of(id.as_uuid())).collect()));
        }
        if let Some(grants) = &q.expect.grants {
            let names: BTreeSet<&str> = grants.iter().map(|name| name.as_str()).collect();
            expected.push(format!("by [{}]", joined(names)));
            got.push(format!("by [{}]", joined(self.grant_names(decision))));
        }
        (expected, got)
    }

    fn who_can(&self, q: &WhoCan) -> Option<Mismatch> {
        let answer =
            self.built.policy.who_can(&q.permission, self.scope(q.on.as_ref()), self.built.at, Page::ALL);
        let names = &self.built.names;
        let got: BTreeSet<&str> =
            answer.users.iter().map(|holder| names.name_of(holder.user.as_uuid())).collect();
        let expected: BTreeSet<&str> = q.expect.iter().map(|user| user.as_str()).collect();
        let explanation = || {
            let surplus =
                answer.users.iter().filter(|holder| !expected.contains(names.name_of(holder.user.as_uuid())));
            surplus
                .map(|holder| {
                    format!("{}: {}", names.name_of(holder.user.as_uuid()), self.explained(&holder.how))
                })
                .chain(
                    expected
                        .difference(&got)
                        .map(|user| self.explain_check(user, &q.permission, q.on.as_ref())),
                )
                .collect()
        };
        (expected != got).then(|| Mismatch {
            question: format!("who may do {} {}?", q.permission, scope_text(q.on.as_ref())),
            expected: joined(&expected),
            got: joined(&got),
            explanation: explanation(),
        })
    }

    fn allowed_objects(&self, q: &AllowedObjects) -> Option<Mismatch> {
        let user = self.user(q.user.as_str());
        let object_type = q.object_type.as_str();
        let answer =
            self.built.policy.allowed_objects(user, &q.permission, object_type, self.built.at, Page::ALL);
        let names = &self.built.names;
        let name = |text: &str| text.split_once(':').map_or(text.to_owned(), |(_, name)| name.to_owned());
        let got: BTreeSet<String> =
            answer.objects.iter().map(|object| name(names.name_of(object.as_uuid()))).collect();
        let expected: BTreeSet<String> = q.expect.iter().map(ToString::to_string).collect();
        let explained = |object: &String| {
            let on = ObjectRef { object_type: q.object_type.clone(), name: object.parse().ok()? };
            Some(format!("{on}: {}", self.explain_check(q.user.as_str(), &q.permission, Some(&on))))
        };
        (expected != got).then(|| Mismatch {
            question: format!(
                "on which objects of type {} may {} do {}?",
                q.object_type, q.user, q.permission
            ),
            expected: joined(&expected),
            got: joined(&got),
            explanation: expected.symmetric_difference(&got).filter_map(explained).collect(),
        })
    }

    fn effective(&self, q: &Effective) -> Option<Mismatch> {
        let entries =
            self.built.policy.effective(self.user(q.user.as_str()), self.scope(q.on.as_ref()), self.built.at);
        let mut expected = Vec::new();
        let mut got = Vec::new();
        let mut wrong = BTreeSet::new();
        for (word, state, keys) in [
            ("allowed", EffectiveState::Allowed, &q.expect.allowed),
            ("denied", EffectiveState::Denied, &q.expect.denied),
            ("not set", EffectiveState::NotSet, &q.expect.not_set),
        ] {
            let Some(keys) = keys else { continue };
            let wanted: BTreeSet<&PermissionKey> = keys.iter().collect();
            let found: BTreeSet<&PermissionKey> =
                entries.iter().filter(|entry| entry.state == state).map(|entry| &entry.key).collect();
            wrong.extend(wanted.symmetric_difference(&found).copied());
            expected.push(format!("{word} [{}]", joined(wanted)));
            got.push(format!("{word} [{}]", joined(found)));
        }
        let explained = entries
            .iter()
            .filter(|entry| wrong.contains(&entry.key))
            .map(|entry| format!("{}: {}", entry.key, self.explained(&entry.decision)));
        (expected != got).then(|| Mismatch {
            question: format!("what may {} do {}?", q.user, scope_text(q.on.as_ref())),
            expected: expected.join(", "),
            got: got.join(", "),
            explanation: explained.collect(),
        })
    }

    fn holds(&self, q: &Holds) -> Option<Mismatch> {
        let reach = Reach { affects: q.affects, child_types: q.child_types };
        let user = self.user(q.user.as_str());
        let scope = self.scope(q.on.as_ref());
        let missing = self.built.policy.missing(user, &q.content, scope, reach, self.built.at);
        let got: BTreeSet<&Pattern> = missing.iter().collect();
        let expected: BTreeSet<&Pattern> = q.expect.missing.iter().collect();
        (expected != got).then(|| Mismatch {
            question: format!(
                "what of [{}] does {} lack {}, affects {:?}, child types {:?}?",
                joined(&*q.content),
                q.user,
                scope_text(q.on.as_ref()),
                q.affects,
                q.child_types
            ),
            expected: format!("[{}]", joined(expected)),
            got: format!("[{}]", joined(got)),
            explanation: Vec::new(),
        })
    }

    fn explain_check(&self, user: &str, key: &PermissionKey, on: Option<&ObjectRef>) -> String {
        let decision = self.built.policy.check(self.user(user), key, self.scope(on), self.built.at);
        format!("{user}: {}", self.explained(&decision))
    }

    fn verdict(&self, decision: &Decision) -> &'static str {
        if decision.allowed() { "allow" } else { "deny" }
    }

    fn explained(&self, decision: &Decision) -> String {
        let mut text = format!("{} because {}", self.verdict(decision), decision.because.as_str());
        if let Some(scope) = decision.scope {
            text.push_str(&format!(", at {}", self.scope_name(scope)));
        }
        if decision.subject.is_some() {
            text.push_str(&format!(", as {}", subject_kind(decision.subject)));
        }
        if !decision.grants.is_empty() {
            text.push_str(&format!(", by [{}]", joined(self.grant_names(decision))));
        }
        text
    }

    fn grant_names(&self, decision: &Decision) -> BTreeSet<&str> {
        decision.grants.iter().map(|grant| self.built.names.name_of(grant.as_uuid())).collect()
    }

    fn scope_name(&self, scope: Scope) -> &str {
        match scope {
            Scope::Global => "global",
            Scope::Object(object) => self.built.names.name_of(object.as_uuid()),
        }
    }
}

const fn subject_kind(subject: Option<policy::SubjectKind>) -> &'static str {
    match subject {
        Some(policy::SubjectKind::User) => "user",
        Some(policy::SubjectKind::Group) => "group",
        None => "no subject",
    }
}

const fn reason_code(because: ExpectedReason) -> &'static str {
    match because {
        ExpectedReason::Administrator => policy::DecisionReason::Administrator.as_str(),
        ExpectedReason::Ceiling => policy::DecisionReason::Ceiling.as_str(),
        ExpectedReason::Grant => policy::DecisionReason::Grant.as_str(),
        ExpectedReason::NotSet => policy::DecisionReason::NotSet.as_str(),
        ExpectedReason::InactiveSubject => policy::DecisionReason::InactiveSubject.as_str(),
        ExpectedReason::UnknownPermission => policy::DecisionReason::UnknownPermission.as_str(),
    }
}

fn scope_text(on: Option<&ObjectRef>) -> String {
    on.map_or("globally".to_owned(), |object| format!("on {object}"))
}

fn joined<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}
