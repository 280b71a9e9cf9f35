//! Compares the sentences that `charter audit` prints with those that the requests expected.

use super::{
    Shown,
    deeds::OF_TIME,
    facts::Id,
    world::{Sent, World},
};
use crate::support::{Api, Reply};
use charter_events::Event;
use charter_http::ServerOptions;
use std::collections::BTreeMap;

/// Runs the program `charter` against an installation, and returns all that it prints. Cargo puts that program into the
/// folder above the folder of the test programs.
pub(super) async fn charter(api: &Api, token: &str, words: &[&str]) -> String {
    let program = std::env::current_exe().unwrap().parent().unwrap().with_file_name("charter");
    let listening = api.listen(ServerOptions::default()).await;
    let home = tempfile::tempdir().unwrap();
    let mut command = tokio::process::Command::new(program);
    command.args(words).env_clear().env("HOME", home.path()).env("CHARTER_TOKEN", token);
    let output = command.env("CHARTER_SERVER", format!("http://{}", listening.at)).output().await.unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

impl World {
    /// Stands for a user, group, role or object in a sentence. The history shows the name that it has when it is read.
    pub(super) fn named(&self, id: impl Id) -> String {
        let id = id.uuid();
        let last = self.facts.names.get(&id).map_or_else(|| &self.facts.last_names[&id], |name| &name.last);
        format!("«{id}|{last}«")
    }

    /// `logged` is the index of the request's first command.
    pub(super) fn expect_sentence(&mut self, sent: &Sent, reply: &Reply, logged: usize) {
        let created = self.log[logged].events.iter().find_map(|event| match event {
            Event::UserInvited(e) => Some(self.named(e.user)),
            Event::UserRegistered(e) => Some(self.named(e.user)),
            Event::GroupCreated(e) => Some(self.named(e.group)),
            Event::RoleCreated(e) => Some(self.named(e.role)),
            Event::ObjectCreated(e) => Some(self.named(e.object)),
            _ => None,
        });
        let sentence = if reply.status < 300 { Some(&sent.sentence) } else { sent.if_refused.as_ref() };
        let sentence = sentence.map_or(format!("nothing, because of {}", reply.text), String::clone);
        let sentence =
            sentence.replace("<by>", &sent.caller.map(|user| self.named(user)).unwrap_or_default());
        let sentence = sentence.replace("<new>", &created.unwrap_or_default());
        self.sent.insert(self.log[logged].last(), sentence);
    }

    pub(super) async fn compare_sentences(&mut self) {
        let table = charter(&self.api, self.administrator_token(), &["audit", "--limit", "100000"]).await;
        let printed = sentences_in(&table);
        let shown = |world: &Self, offset: &u64| {
            let text = printed.get(offset).map_or("missing", String::as_str);
            let text = text.split(" (undone at offset ").next().unwrap();
            world.as_shown(Shown::Sentence, text.into()).as_str().unwrap().to_owned()
        };
        for (offset, expected) in self.sent.clone() {
            let expected = self.with_present_names(&expected);
            let text = shown(self, &offset);
            if !expected.split(" OR ").any(|pattern| matches(pattern, &text)) {
                self.add_fault(
                    Shown::Sentence,
                    &format!("{offset} says \"{text}\", but should say \"{expected}\""),
                );
            }
        }
        for offset in self.of_time.clone() {
            let text = shown(self, &offset);
            if !OF_TIME.iter().any(|pattern| matches(pattern, &text)) {
                self.add_fault(
                    Shown::Sentence,
                    &format!("{offset} says \"{text}\", but only time has passed"),
                );
            }
        }
    }

    fn with_present_names(&self, sentence: &str) -> String {
        let parts = sentence.split('«').map(|part| match part.split_once('|') {
            Some((id, last)) => {
                self.facts.names.get(&id.parse().unwrap()).map_or(last, |name| &name.reference)
            }
            None => part,
        });
        parts.collect()
    }
}

/// Returns the column `WHAT` of each row that has an offset.
fn sentences_in(table: &str) -> BTreeMap<u64, String> {
    let head = table.lines().find(|line| line.starts_with("OFFSET")).unwrap_or_else(|| panic!("{table}"));
    let start = head.find("WHAT").unwrap();
    let width = head.find("REASON").unwrap() - start;
    let row = |line: &str| {
        let offset = line.split_whitespace().next().filter(|_| !line.starts_with(' '))?.parse().ok()?;
        Some((offset, line.chars().skip(start).take(width).collect::<String>().trim().to_owned()))
    };
    table.lines().filter_map(row).collect()
}

fn matches(pattern: &str, text: &str) -> bool {
    let Some((beginning, rest)) = pattern.split_once('*') else { return pattern == text };
    let Some(text) = text.strip_prefix(beginning) else { return false };
    (0..=text.len()).filter_map(|at| text.get(at..)).any(|tail| matches(rest, tail))
}
