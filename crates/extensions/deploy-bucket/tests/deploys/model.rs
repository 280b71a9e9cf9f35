//! Rules, deploys and rollbacks against a naive model, which knows rules only as texts and history only as a stack.

use crate::{app_in_folder, component, flags, roll_back, seeded};
use charter_deploy_bucket::{AccessRule, Admission, App, Error};
use proptest::{
    collection::{btree_map, vec},
    prelude::*,
    sample::select,
};
use std::collections::BTreeMap;

const RULES: &[&str] = &[
    "open",
    "internal",
    "existing",
    "existing:a",
    "existing:b",
    "existing:a,b",
    "permission:x.p",
    "permission:x.q",
];
const CLASSES: &[&str] = &["room", "clock"];
const CONFIGS: &[&str] = &["", "A='1'\n", "A='2'\nB='1'\n"];

#[derive(Debug, Clone, Copy)]
struct Request {
    actor: &'static str,
    actor_exists: bool,
    /// The one permission that the caller has.
    permission: &'static str,
}

/// Every kind of request.
fn requests() -> impl Iterator<Item = Request> {
    let actors = ["a", "b", "c"].into_iter().flat_map(|name| [(name, false), (name, true)]);
    actors.flat_map(|(actor, actor_exists)| {
        ["none", "x.p", "x.q"].map(|permission| Request { actor, actor_exists, permission })
    })
}

fn admits(rule: &str, request: Request) -> bool {
    let is_listed = rule.split([':', ',']).any(|word| word == request.actor);
    rule == "open"
        || (rule.starts_with("existing") && (request.actor_exists || is_listed))
        || rule == format!("permission:{}", request.permission)
}

fn admits_more(rule: &str, other: &str) -> bool {
    requests().any(|request| admits(rule, request) && !admits(other, request))
}

#[test]
fn every_rule_admits_what_the_model_admits() {
    for text in RULES {
        let rule: AccessRule = text.parse().unwrap();
        for request in requests() {
            let is_admitted = match rule.admission(&request.actor.parse().unwrap()) {
                Admission::Always => true,
                Admission::IfActorExists => request.actor_exists,
                Admission::IfPermitted(key) => key == request.permission,
                Admission::Never => false,
            };
            assert_eq!(is_admitted, admits(text, request), "{text}: {request:?}");
        }
    }
}

#[test]
fn rule_is_more_open_exactly_if_it_admits_a_request_that_the_other_refuses() {
    for one in RULES {
        for other in RULES {
            let is_more_open = one.parse::<AccessRule>().unwrap().is_more_open_than(&other.parse().unwrap());
            assert_eq!(is_more_open, admits_more(one, other), "{one} and {other}");
        }
    }
}

type ByClass<T> = BTreeMap<&'static str, T>;
/// The code, the rule and the configuration of each class.
type Classes = ByClass<(char, &'static str, &'static str)>;

#[derive(Debug, Clone)]
enum Step {
    Deploy(ByClass<char>, ByClass<&'static str>, ByClass<&'static str>),
    Rollback { allow_reopen: bool },
}

#[derive(Debug, PartialEq)]
enum Outcome {
    Switched,
    Unchanged,
    Invalid,
    NoPrevious,
    Reopens,
}

#[derive(Default)]
struct Model {
    history: Vec<Classes>,
    sequence: u64,
    has_marker: bool,
}

impl Model {
    fn take(&mut self, step: &Step) -> Outcome {
        let now = self.history.last().cloned().unwrap_or_default();
        match step {
            Step::Deploy(code, rules, configs) => {
                let mut next = now.clone();
                next.retain(|class, _| code.is_empty() || code.contains_key(class));
                for (class, code) in code {
                    next.entry(class).or_insert((*code, "open", "")).0 = *code;
                }
                if next.is_empty()
                    || rules.keys().chain(configs.keys()).any(|class| !next.contains_key(class))
                {
                    return Outcome::Invalid;
                }
                rules.iter().for_each(|(class, rule)| next.get_mut(class).unwrap().1 = rule);
                configs.iter().for_each(|(class, config)| next.get_mut(class).unwrap().2 = config);
                if next == now {
                    return Outcome::Unchanged;
                }
                self.has_marker |= next.values().any(|(_, rule, config)| (*rule, *config) != ("open", ""));
                self.history.push(next);
            }
            Step::Rollback { allow_reopen } => {
                let [.., earlier, _] = &self.history[..] else { return Outcome::NoPrevious };
                // A class that is missing admits nothing.
                let rule_now = |class| now.get(class).map_or("internal", |(_, rule, _)| *rule);
                let reopens = earlier.iter().any(|(class, (_, rule, _))| admits_more(rule, rule_now(class)));
                if !allow_reopen && reopens {
                    return Outcome::Reopens;
                }
                self.history.pop();
            }
        }
        self.sequence += 1;
        Outcome::Switched
    }
}

async fn take(app: &App, step: &Step) -> Result<Outcome, Error> {
    let planned = match step {
        Step::Deploy(code, rules, configs) => {
            let mut given: Vec<_> =
                code.iter().map(|(class, code)| format!("actor {class}={code}")).collect();
            given.extend(rules.iter().map(|(class, rule)| format!("access {class}={rule}")));
            given.extend(configs.iter().map(|(class, config)| format!("config {class}={config}")));
            let planned = app.plan_deploy(flags(&given.iter().map(String::as_str).collect::<Vec<_>>())).await;
            if let Ok(plan) = &planned {
                app.upload(plan).await?;
                app.switch(plan).await?;
            }
            planned
        }
        Step::Rollback { allow_reopen } => roll_back(app, *allow_reopen).await,
    };
    match planned {
        Ok(plan) if plan.changes_nothing() => Ok(Outcome::Unchanged),
        Ok(plan) => {
            let base = plan.base.as_ref().map(|base| &base.version);
            assert_eq!(plan.differences, app.compare(base, &plan.target.version).await?);
            Ok(Outcome::Switched)
        }
        Err(Error::Invalid(_)) => Ok(Outcome::Invalid),
        Err(Error::NoPreviousVersion) => Ok(Outcome::NoPrevious),
        Err(Error::Reopens(_)) => Ok(Outcome::Reopens),
        Err(error) => Err(error),
    }
}

async fn assert_agree(app: &App, model: &Model) {
    let current = app.current().await.unwrap();
    let Some(classes) = model.history.last() else { return assert_eq!(current, None) };
    let current = current.unwrap();
    assert_eq!((current.sequence, current.has_marker), (model.sequence, model.has_marker));
    let version = app.load(&current.version).await.unwrap();
    let found = version.manifest.classes.iter().map(|(name, class)| {
        let config = version.values.get(name).map(|values| values.to_canonical()).unwrap_or_default();
        (name.to_string(), version.components[name].clone(), class.access.to_string(), config)
    });
    let expected = classes.iter().map(|(name, (code, rule, config))| {
        (name.to_string(), component(*code), rule.to_string(), config.to_string())
    });
    assert_eq!(found.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
}

fn steps() -> impl Strategy<Value = Step> {
    let code = btree_map(select(CLASSES), select(&['A', 'B'][..]), 0..3);
    let named = |texts| btree_map(select(CLASSES), select(texts), 0..2);
    prop_oneof![
        2 => (code, named(RULES), named(CONFIGS)).prop_map(|(code, rules, configs)| Step::Deploy(code, rules, configs)),
        1 => any::<bool>().prop_map(|allow_reopen| Step::Rollback { allow_reopen }),
    ]
}

proptest! {
    #![proptest_config(seeded(40))]

    #[test]
    fn deploys_and_rollbacks_agree_with_the_model(steps in vec(steps(), 1..25)) {
        tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(async {
            let (_folder, app) = app_in_folder();
            let mut model = Model::default();
            for step in &steps {
                assert_eq!(take(&app, step).await, Ok(model.take(step)), "{step:?}");
                assert_agree(&app, &model).await;
            }
        });
    }
}
