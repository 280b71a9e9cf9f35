//! What a server checks of a component before a deploy, against what a node does with it.

use crate::guest::engine::Engine;
use charter_deploy_bucket::{actor_functions, check_actor};
use std::collections::BTreeSet;

const COUNTER: &[u8] = include_bytes!("../../examples/counter.wasm");

/// Returns the counter with every occurrence of a text replaced by one of the same length.
fn replaced(old: &[u8], new: &[u8]) -> Vec<u8> {
    let mut bytes = COUNTER.to_vec();
    let places = COUNTER.windows(old.len()).enumerate().filter(|(_, window)| *window == old);
    places.for_each(|(at, _)| bytes[at..at + old.len()].copy_from_slice(new));
    assert_ne!(bytes, COUNTER, "{}", old.escape_ascii());
    bytes
}

/// Returns the counter with one more section.
fn with_section(id: u8, content: &[u8]) -> Vec<u8> {
    [COUNTER, &[id, u8::try_from(content.len()).unwrap()], content].concat()
}

/// Returns the counter with one more core module, which has a memory with these limits.
fn with_memory(limits: &[u8]) -> Vec<u8> {
    let size = u8::try_from(limits.len() + 1).unwrap();
    with_section(1, &[b"\0asm\x01\0\0\0\x05", &[size, 1][..], limits].concat())
}

#[test]
fn server_and_node_agree_on_components() {
    let engine = Engine::new(None).unwrap();
    for (bytes, problem) in [
        (COUNTER.to_vec(), None),
        (replaced(b"@0.1.0", b"@0.1.7"), None),
        (replaced(b"\x0aparameters", b"\x0aparameterz"), None),
        (with_memory(&[1, 1, 1]), None),
        (with_memory(&[3, 1, 1]), Some("it is not valid for nodes")),
        (COUNTER[..1_000].to_vec(), Some("it is not valid for nodes")),
        (b"\0asm\x0d\0\x01\0".to_vec(), Some("it does not export `fetch`")),
        (replaced(b"on-alarm", b"on-alert"), Some("it does not export `on-alarm`")),
        (replaced(b"username", b"nickname"), Some("its export `fetch` has another type")),
        (replaced(b"\x06status\x7b", b"\x06status\x7c"), Some("its export `fetch` has another type")),
        (replaced(b"\x07integer", b"\x07numeral"), Some("with another type")),
        (replaced(b"@0.1.0", b"@0.2.0"), Some("which nodes don't offer")),
        (replaced(b"charter:actor/storage", b"wasi:filesystem/types"), Some("which nodes don't offer")),
        (with_section(10, b"\x01\0\x04file\x03\x01"), Some("it imports `file`, which nodes don't offer")),
    ] {
        let verdict = check_actor(&bytes).map_err(|error| error.to_string());
        match problem {
            Some(problem) => {
                assert!(verdict.as_ref().is_err_and(|cause| cause.contains(problem)), "{verdict:?}")
            }
            None => assert_eq!(verdict, Ok(())),
        }
        assert_eq!(engine.compile(&bytes).is_ok(), verdict.is_ok(), "{verdict:?}");
    }
}

#[test]
fn server_knows_every_function_of_the_world() {
    let mut interface = "";
    let mut functions = BTreeSet::new();
    for line in include_str!("../../wit/actor.wit").lines().map(str::trim) {
        if let Some(rest) = line.strip_prefix("interface ") {
            interface = rest.trim_end_matches(" {");
        } else if let Some((name, _)) = line.split_once(": func(") {
            let export = name.strip_prefix("export ");
            functions.insert(export.map_or_else(|| format!("{interface}.{name}"), str::to_owned));
        }
    }
    assert_eq!(BTreeSet::from_iter(actor_functions()), functions);
    assert_eq!(check_actor(include_bytes!("../../tests/probe.wasm")), Ok(()));
}
