//! The pure model against Samba's library, and against what Samba's authors recorded on Windows.

use crate::{
    random::{Random, count},
    server::users,
};
use charter_security_descriptor::{AceFlags, Acl, Descriptor, Error, Sid};
use charter_test_services::{Tool, installed};
use std::{
    collections::BTreeMap,
    io::{Seek, Write},
    path::Path,
    process::Command,
};

#[test]
#[ignore = "needs Samba or its test data: make test SUITE=file-servers"]
fn access_and_both_forms_agree_with_samba() {
    Tool::SAMBA.require().unwrap();
    let mut input = tempfile::tempfile().unwrap();
    let mut cases = Vec::new();
    let users = users();
    for seed in 0..count("descriptors", 10_000, 100_000) {
        let mut random = Random(seed);
        let mut entries = random.entries(8);
        entries
            .iter_mut()
            .filter(|_| random.one_in(3))
            .for_each(|ace| ace.flags = ace.flags | AceFlags::INHERITED);
        let protected = random.one_in(2);
        let auto_inherited = random.one_in(2);
        let dacl = Acl { protected, auto_inherited, entries: Some(entries), ..Acl::default() };
        let descriptor =
            Descriptor { owner: Some(random.account()), dacl: Some(dacl), ..Descriptor::default() };
        let token = &users[random.below(users.len())].1;
        let sids: Vec<String> = token.iter().map(Sid::to_string).collect();
        let text = descriptor.to_sddl(None).unwrap();
        let bytes = descriptor.to_bytes().unwrap();
        input.write_all(format!("{text} {} {}\n", hex::encode(bytes), sids.join(" ")).as_bytes()).unwrap();
        cases.push((descriptor, token));
    }
    input.rewind().unwrap();
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/windows/samba_access.py");
    let output =
        Command::new(installed("python-with-samba").unwrap()).arg(script).stdin(input).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let answers = String::from_utf8(output.stdout).unwrap();
    assert_eq!(answers.lines().count(), cases.len());
    for (answer, (descriptor, token)) in answers.lines().zip(cases) {
        let (bytes, granted) = answer.split_once(' ').unwrap();
        assert_eq!(Descriptor::from_bytes(&hex::decode(bytes).unwrap()).unwrap(), descriptor);
        assert_eq!(descriptor.access(token).to_string(), granted, "{:?} {token:?}", descriptor.to_sddl(None));
    }
}

/// Returns a file that `make setup` has fetched.
fn vectors(name: &str) -> String {
    Tool::SDDL_VECTORS.require().unwrap();
    std::fs::read_to_string(Tool::SDDL_VECTORS.folder().join(name)).unwrap()
}

/// The domain of the machine on which they were recorded.
fn domain() -> Sid {
    "S-1-5-21-2457507606-2709100691-398136650".parse().unwrap()
}

#[test]
#[ignore = "needs Samba or its test data: make test SUITE=file-servers"]
fn sddl_gives_the_bytes_that_windows_gives() {
    let mut total = 0;
    let mut padded = 0;
    let domain = domain();
    for name in ["short-ordinary-acls", "short-ordinary-acls-v2", "registry-object-rights", "oversize-acls"] {
        let json = vectors(&format!("{name}.json"));
        for (text, bytes) in serde_json::from_str::<BTreeMap<String, Vec<u8>>>(&json).unwrap() {
            let read = Descriptor::from_sddl(&text, Some(&domain)).unwrap();
            assert_eq!(Descriptor::from_bytes(&bytes).unwrap(), read, "{text}");
            assert_eq!(Descriptor::from_sddl(&read.to_sddl(None).unwrap(), None).unwrap(), read, "{text}");
            // Windows leaves unused space after a list that has an entry without rights.
            let written = read.to_bytes().unwrap();
            assert!(written == bytes || written.len() < bytes.len() && text.contains(";;;;"), "{text}");
            padded += usize::from(written != bytes);
            total += 1;
        }
    }
    eprintln!("{total} descriptors, {padded} of them equal but for unused space");
    assert!(total > 7000 && padded < 20);
}

#[test]
#[ignore = "needs Samba or its test data: make test SUITE=file-servers"]
fn sddl_is_accepted_and_printed_as_by_windows() {
    let print = |text: &str| Descriptor::from_sddl(text, Some(&domain()))?.to_sddl(Some(&domain()));
    for name in ["canonical", "non_canonical", "windows_is_less_fussy", "should_fail", "windows_is_weird"] {
        let lines = vectors(&format!("{name}.txt"));
        assert!(lines.lines().count() >= 10);
        for (text, printed) in lines.lines().map(|line| line.split_once(" -> ").unwrap()) {
            // The weird ones have numbers that Windows silently changes.
            let expected = (name != "should_fail" && name != "windows_is_weird").then_some(printed);
            assert_eq!(print(text).as_deref().ok(), expected, "{name}: {text}");
        }
    }
}

#[test]
#[ignore = "needs Samba or its test data: make test SUITE=file-servers"]
fn conditions_survive_in_both_forms() {
    let json = vectors("short-conditional-and-resource-aces-successes.json");
    let cases: BTreeMap<String, Vec<u8>> = serde_json::from_str(&json).unwrap();
    assert!(cases.len() > 300);
    for (text, bytes) in cases {
        let read = Descriptor::from_bytes(&bytes).unwrap();
        assert_eq!(read.to_bytes().unwrap(), bytes, "{text}");
        let from_text =
            Descriptor::from_sddl(&text, Some(&domain())).map_err(|error| (&text, error)).unwrap();
        let is_ordinary = from_text.to_bytes().is_ok();
        assert_eq!(read.to_sddl(None).err(), (!is_ordinary).then_some(Error::NotInSddl), "{text}");
        assert_eq!(Descriptor::from_sddl(&from_text.to_sddl(None).unwrap(), None).unwrap(), from_text);
        assert_eq!(without_conditions(from_text), without_conditions(read), "{text}");
    }
}

fn without_conditions(mut descriptor: Descriptor) -> Descriptor {
    for list in descriptor.dacl.iter_mut().chain(&mut descriptor.sacl) {
        for ace in list.entries.iter_mut().flatten() {
            ace.data.clear();
            ace.data_in_sddl = None;
        }
    }
    descriptor
}
