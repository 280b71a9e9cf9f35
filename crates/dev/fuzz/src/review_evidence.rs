//! The evidence of access reviews. The lines of an input are signed as a log, so that the search reaches what follows
//! the proofs. What is accepted has an outcome for each item, and is refused without any one of its steps.

use crate::{
    fixture_log,
    log_file::chained,
    seeds::{self, Seeds},
};
use anyhow::Context;
use charter_events::{EventJson, LogId, StoredEvent};
use charter_replay_tools::review_evidence::{EvidenceStep, verify_evidence};
use charter_store::{Key32, chain};
use charter_transparency::{Checkpoint, Nodes, Signer, Tree, origin};
use serde_json::Value;

const STEPS_MAX: usize = 20;

pub(crate) fn run(input: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(input) else { return false };
    let mut head = chain::empty(LogId::from_u128(1));
    let mut tree = Tree::default();
    let mut events = Vec::new();
    for line in text.lines().take(STEPS_MAX) {
        events.push(chained(line, &mut head).unwrap_or_else(|| line.to_owned()));
        tree.push(head.hash);
    }
    let checkpoint = Checkpoint { origin: origin(head.log_id), size: tree.size(), root: tree.root() };
    let signer = Signer::new(&checkpoint.origin, &Key32::new([7; 32]));
    let note = checkpoint.sign(&signer).to_string();
    let prove =
        |index| Nodes::new(&tree).inclusion(index, tree.size()).expect("a small tree has all its leaves");
    let proofs: Vec<_> = (0..tree.size()).map(prove).collect();
    let steps: Vec<_> =
        events.iter().zip(&proofs).map(|(event, proof)| EvidenceStep { event, proof }).collect();

    let Ok(verified) = verify_evidence(&signer.verifier_key(), &note, steps.clone()) else { return false };

    assert!((1..=verified.review.started.items).all(|number| verified.review.outcome(number).is_some()));
    let forger = Signer::new(&checkpoint.origin, &Key32::new([8; 32]));
    assert!(
        verify_evidence(&signer.verifier_key(), &checkpoint.sign(&forger).to_string(), steps.clone())
            .is_err()
    );
    for index in 0..steps.len() {
        let mut fewer = steps.clone();
        fewer.remove(index);
        assert!(
            verify_evidence(&signer.verifier_key(), &note, fewer).is_err(),
            "step {index} can be left out"
        );
    }
    true
}

pub(crate) fn seeds() -> Seeds {
    let envelope = fixture_log::events()?.pop().context("the fixture has no event")?;
    let mut texts = Vec::new();
    for between in [&["answered"][..], &["reminded", "answered"], &["answered", "answered"]] {
        let names = [&["started", "items_listed"], between, &["settled", "closed"]].concat();
        let lines = names.into_iter().enumerate().map(|(step, name)| example(&envelope, name, step));
        texts.push(lines.collect::<anyhow::Result<Vec<_>>>()?.join("\n"));
    }
    Ok(seeds::as_bytes(texts))
}

fn example(envelope: &StoredEvent, name: &str, step: usize) -> anyhow::Result<String> {
    let type_name = format!("access_review.{name}");
    let mut payload: Value =
        serde_json::from_str(&seeds::text(&format!("event-schemas/examples/{type_name}.v1.json"))?)?;
    if let Some(number) = payload.get_mut("step") {
        *number = step.into();
    }
    let event =
        StoredEvent { type_name, schema: 1, payload: serde_json::to_vec(&payload)?, ..envelope.clone() };
    Ok(serde_json::to_string(&EventJson::new(&event)?)?)
}
