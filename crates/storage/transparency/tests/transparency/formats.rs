//! Formats: malformed notes, checkpoints and keys are refused, and a self-contained proof can be verified.

use super::{leaves, tree};
use charter_events::{LogId, Offset, StoredEvent};
use charter_store::{Key32, chain::write_record};
use charter_store_conformance::EventWriter;
use charter_transparency::{
    Checkpoint, InclusionProof, InclusionProofError, Nodes, NoteError, ProofError, SignedHead, SignedNote,
    Signer, Tree, VerifierKey, origin,
};

const LOG: LogId = LogId::from_u128(7);

fn signer() -> Signer {
    Signer::new(&origin(LOG), &Key32::new([5; 32]))
}

fn checkpoint() -> Checkpoint {
    Checkpoint { origin: origin(LOG), size: 42, root: tree(&leaves(42)).root() }
}

#[test]
fn signed_head_is_read_only_unchanged_and_with_its_key() {
    let head = SignedHead { log_id: LOG, offset: Offset::new(42).unwrap(), hash: checkpoint().root };
    let note = head.sign(&signer()).to_string();
    let key = signer().verifier_key();
    let other_key = Signer::new(&origin(LOG), &Key32::new([6; 32])).verifier_key();

    assert_eq!(SignedHead::verified(&note, &key), Ok(head));
    assert_eq!(SignedHead::verified(&note, &other_key), Err(NoteError::NotSigned));
    assert_eq!(SignedHead::verified(&note.replace("\n42\n", "\n43\n"), &key), Err(NoteError::BadSignature));
}

#[test]
fn head_and_checkpoint_do_not_pass_as_each_other() {
    let head = SignedHead { log_id: LOG, offset: Offset::new(42).unwrap(), hash: checkpoint().root };
    let signed_checkpoint = checkpoint().sign(&signer()).to_string();

    assert!(Checkpoint::from_note(&head.sign(&signer())).is_err());
    assert!(SignedHead::verified(&signed_checkpoint, &signer().verifier_key()).is_err());
}

#[test]
fn signed_note_round_trips() {
    let note = checkpoint().sign(&signer());
    assert_eq!(note.to_string().parse::<SignedNote>(), Ok(note.clone()));
    assert_eq!(Checkpoint::from_note(&note), Ok(checkpoint()));
    note.check(&signer().verifier_key()).unwrap();
}

#[test]
fn changed_byte_of_a_checkpoint_or_key_is_refused() {
    let note = checkpoint().sign(&signer()).to_string();
    let key = signer().verifier_key();
    for at in 0..note.len() {
        let mut bytes = note.clone().into_bytes();
        bytes[at] ^= 1;
        let read = String::from_utf8(bytes).ok().and_then(|text| text.parse::<SignedNote>().ok());
        assert!(read.is_none_or(|note| note.check(&key).is_err()), "byte {at}");
    }
    let text = key.to_string();
    for at in 0..text.len() {
        let mut bytes = text.clone().into_bytes();
        bytes[at] ^= 1;
        let read = String::from_utf8(bytes).unwrap().parse::<VerifierKey>();
        assert!(read.is_err(), "byte {at}: {read:?}");
    }
}

#[test]
fn malformed_note_checkpoint_or_key_is_refused() {
    let note = checkpoint().sign(&signer()).to_string();
    for wrong in [
        String::new(),
        note.trim_end().to_owned(),
        note.replace("\n\n", "\n"),
        note.replace('\u{2014}', "-"),
        note.replace("42", "4\t2"),
        format!("{note}{}", "\u{2014} a b\n"),
        format!("{note}{}", "\u{2014} a YWJjZGU=\n".repeat(100)),
        "x".repeat(70_000),
    ] {
        assert!(matches!(wrong.parse::<SignedNote>(), Err(NoteError::Malformed(_))), "{wrong}");
    }
    let root = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    assert!(format!("o\n1\n{root}\nmore\n").parse::<Checkpoint>().is_ok());
    for wrong in [
        format!("o\n01\n{root}\n"),
        format!("o\n+1\n{root}\n"),
        format!("o\n-1\n{root}\n"),
        format!("o\n1\n{root}"),
        format!("\n1\n{root}\n"),
        format!("o\n1\n{root}\n\n"),
        format!("o\n18446744073709551616\n{root}\n"),
        "o\n1\nAAAA\n".to_owned(),
        "o\n1\n".to_owned(),
    ] {
        assert!(matches!(wrong.parse::<Checkpoint>(), Err(NoteError::Malformed(_))), "{wrong}");
    }
    let key = signer().verifier_key().to_string();
    for wrong in ["", "a", "a+b", "+00000000+AQ==", "a b+00000000+AQ=="] {
        assert!(matches!(wrong.parse::<VerifierKey>(), Err(NoteError::Key(_))), "{wrong}");
    }
    assert!(key.replace("charter/", "charter ").parse::<VerifierKey>().is_err());
}

fn events(count: usize) -> Vec<StoredEvent> {
    EventWriter::new(charter_store::chain::empty(LOG)).command(count)
}

fn inclusion_proof(events: &[StoredEvent], offset: usize) -> InclusionProof {
    let mut tree = Tree::default();
    events.iter().for_each(|event| tree.push(event.hash));
    let mut record = Vec::new();
    write_record(LOG, &events[offset - 1], &mut record);
    let index = offset as u64 - 1;
    let path = Nodes::new(&tree).inclusion(index, tree.size()).unwrap();
    let checkpoint = Checkpoint { origin: origin(LOG), size: tree.size(), root: tree.root() };
    InclusionProof { record, index, path, note: checkpoint.sign(&signer()) }
}

#[test]
fn inclusion_proof_is_verified_with_only_the_key() {
    let events = events(60);
    let proof = inclusion_proof(&events, 23);
    let text = proof.to_string();
    let read: InclusionProof = text.parse().unwrap();
    assert_eq!(read, proof);
    let key: VerifierKey = signer().verifier_key().to_string().parse().unwrap();
    assert_eq!(read.check(&key).unwrap().size, events.len() as u64);
    for at in (0..text.len()).step_by(5) {
        let mut bytes = text.clone().into_bytes();
        bytes[at] ^= 1;
        let read = String::from_utf8(bytes).ok().and_then(|text| text.parse::<InclusionProof>().ok());
        assert!(read.is_none_or(|proof| proof.check(&key).is_err()), "byte {at}");
    }
}

#[test]
fn inclusion_proof_for_another_index_log_or_key_is_refused() {
    let events = events(60);
    let key = signer().verifier_key();
    let other_index = InclusionProof { index: 5, ..inclusion_proof(&events, 23) };
    assert_eq!(other_index.check(&key), Err(InclusionProofError::Proof(ProofError::Wrong)));
    let other = Signer::new(&origin(LOG), &Key32::new([6; 32])).verifier_key();
    assert_eq!(
        inclusion_proof(&events, 23).check(&other),
        Err(InclusionProofError::Note(NoteError::NotSigned))
    );
    let mut other_log = inclusion_proof(&events, 23);
    let checkpoint =
        Checkpoint { origin: "another log".to_owned(), ..Checkpoint::from_note(&other_log.note).unwrap() };
    other_log.note = checkpoint.sign(&signer());
    assert_eq!(other_log.check(&key), Err(InclusionProofError::Note(NoteError::NotSigned)));
}
