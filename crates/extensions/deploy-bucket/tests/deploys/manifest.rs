//! The stored texts, byte for byte: manifests, `.config` objects and `current`.

use crate::{A, B, HELLO, X, app_in_folder, deploy, flags, id, objects, refusal, stored};
use charter_deploy_bucket::{AccessRule, Current, Digest, Manifest, Values};

fn manifest(previous: Option<&str>, given: &[&str]) -> Manifest {
    Manifest { previous: previous.map(id), classes: flags(given).apply_to(&[].into()).unwrap() }
}

fn refused(text: &str) -> String {
    refusal(text.parse::<Manifest>())
}

/// "formats 1 and 2 round trip"
#[test]
fn formats_1_and_2_round_trip() {
    let classes = format!("previous 0123456789abcdef\nclass counter {A}\nclass room {B}\n");
    let rules = format!("access counter internal\naccess room existing:lobby,room 1\nconfig room {HELLO}\n");
    let code = ["actor room=B", "actor counter=A"];
    let rest = ["config room=GREETING=Hello", "access room=existing:room 1,lobby", "access counter=internal"];
    for (given, text, version) in [
        (code.to_vec(), format!("wasmkeep-manifest 1\n{classes}"), "a22f0caea52e49af"),
        ([&code[..], &rest].concat(), format!("wasmkeep-manifest 2\n{classes}{rules}"), "87a2388b4a4af5e5"),
    ] {
        let written = manifest(Some("0123456789abcdef"), &given);

        assert_eq!(written.to_string(), text);
        assert_eq!(text.parse(), Ok(written.clone()));
        assert_eq!(written.id(), id(version));
    }
}

/// "a manifest without rules or configuration is written byte for byte as before"
#[tokio::test]
async fn manifest_without_rules_or_configuration_is_written_as_before() {
    let (_folder, app) = app_in_folder();

    deploy(&app, &["actor room=A", "access room=open", "config room=# nothing"]).await;

    assert_eq!(objects(&app).await, [format!("{X}/manifest"), format!("{X}/room.wasm"), "current".into()]);
    assert_eq!(
        stored(&app, &format!("{X}/manifest")).await,
        format!("wasmkeep-manifest 1\nclass room {A}\n")
    );
    assert_eq!(stored(&app, "current").await, "8f2c2a356edccf49 1");
}

/// "names with spaces round trip"
#[test]
fn names_with_spaces_round_trip() {
    let text = format!("wasmkeep-manifest 2\nclass room {A}\naccess room existing:a  b: c,room 1,room 2\n");
    let names = ["a  b: c", "room 1", "room 2"].map(|name| name.parse().unwrap());

    let read: Manifest = text.parse().unwrap();

    assert_eq!(read.classes.values().next().unwrap().access, AccessRule::Existing(names.into()));
    assert_eq!(read.to_string(), text);
    assert_eq!(read, manifest(None, &["actor room=A", "access room=existing:room 2, room 1,a  b: c,room 2"]));
}

/// "non-canonical lines … are refused"
#[test]
fn lines_that_are_not_canonical_are_refused() {
    for (rest, line) in [
        ("access room existing:b,a\n".to_owned(), 3),
        ("access room existing:a,a\n".into(), 3),
        ("access room existing:a, b\n".into(), 3),
        ("access room existing:\n".into(), 3),
        ("access room existing:a,\n".into(), 3),
        ("access room  internal\n".into(), 3),
        ("access room internal \n".into(), 3),
        ("access room Internal\n".into(), 3),
        ("access room internal\r\n".into(), 3),
        ("access room internal".into(), 3),
        (format!("access room open\nconfig room {HELLO}\n"), 3),
        ("access room internal\naccess room existing\n".into(), 3),
        ("access room internal\naccess room internal\n".into(), 4),
        ("access room internal\n\n".into(), 4),
        (format!("config room {HELLO}\naccess room internal\n"), 3),
        (format!("config room {}\n", HELLO.to_uppercase()), 3),
        (format!("class counter {B}\naccess room internal\n"), 2),
        (format!("access room internal\nprevious {X}\n"), 2),
        // Without a rule or configuration, it has to be format 1.
        (String::new(), 1),
        // The second line of a class would drop its rule.
        (format!("access room internal\nclass room {A}\n"), 1),
    ] {
        let message = refused(&format!("wasmkeep-manifest 2\nclass room {A}\n{rest}"));
        assert!(message.starts_with(&format!("line {line}")), "{rest:?}: {message}");
    }
}

/// "unknown lines … are refused"
#[test]
fn unknown_lines_and_formats_are_refused() {
    for format in [1, 2] {
        for line in ["limit room 10", "# a comment", "class room", "previous"] {
            let text = format!("wasmkeep-manifest {format}\nclass room {A}\n{line}\n");
            assert_eq!(refused(&text), "line 3: this kind of line is unknown");
        }
    }
    let unknown_rule = refused(&format!("wasmkeep-manifest 2\nclass room {A}\naccess room friends\n"));
    assert!(unknown_rule.starts_with("line 3: `friends` is not an access rule"), "{unknown_rule}");
    for first in ["wasmkeep-manifest 3", "\u{feff}wasmkeep-manifest 1", ""] {
        assert_eq!(refused(&format!("{first}\nclass room {A}\n")), "line 1: the format is unknown");
    }
    assert_eq!(refused("wasmkeep-manifest 1\n"), "a version has 1 to 256 classes");
}

/// "rules for classes not in the version … are refused"
#[test]
fn rules_for_classes_not_in_the_version_are_refused() {
    for line in ["access Room internal".to_owned(), format!("config Room {HELLO}")] {
        let text = format!("wasmkeep-manifest 2\nclass room {A}\n{line}\n");
        assert_eq!(refused(&text), "line 3: the version has no class `Room`");
    }
}

/// "format-1 manifests with rules are refused"
#[test]
fn format_1_with_rules_is_refused() {
    for line in ["access room internal".to_owned(), format!("config room {HELLO}")] {
        let text = format!("wasmkeep-manifest 1\nclass room {A}\n{line}\n");
        assert_eq!(refused(&text), "line 3: format 1 has no rules and no configuration");
    }
}

/// "previous is part of the id"
#[test]
fn previous_is_part_of_the_id() {
    for (previous, version) in [
        (None, "0116c27bafb72264"),
        (Some("0123456789abcdef"), "a22f0caea52e49af"),
        (Some("fedcba9876543210"), "31c9f6c5f9604ddd"),
    ] {
        assert_eq!(manifest(previous, &["actor counter=A", "actor room=B"]).id(), id(version));
    }
}

/// ".config objects are canonical (comments dropped, quotes and spaces kept, reformatting changes nothing)"
#[tokio::test]
async fn config_objects_are_canonical() {
    let (_folder, app) = app_in_folder();
    let file =
        "config room=# the texts\nTITLE=\" it's $HOME \\n \"\n#OLD=1\nMOTTO='say \"hi\" # twice'\nEMPTY=\n";
    let reformatted =
        "config room=EMPTY=''\n\nexport MOTTO = 'say \"hi\" # twice' # why\nTITLE=' it's $HOME \\n '";
    let canonical = "EMPTY=''\nMOTTO='say \"hi\" # twice'\nTITLE=' it's $HOME \\n '\n";

    let version = deploy(&app, &["actor room=A", file]).await.target.version;

    assert_eq!(stored(&app, &format!("{version}/room.config")).await, canonical);
    assert!(deploy(&app, &[reformatted]).await.changes_nothing());
    assert_eq!(Values::from_canonical(canonical.as_bytes()), Values::from_file(canonical.as_bytes()));
    assert_eq!(Digest::of(b"GREETING='Hello'\n").as_str(), HELLO);
    for other in
        ["A=1\n", "A=\"1\"\n", "A='1'", "B='1'\nA='1'\n", "A='1'\nA='1'\n", "# a\nA='1'\n", "A='1'\r\n"]
    {
        assert!(Values::from_canonical(other.as_bytes()).is_err(), "{other:?}");
    }
}

/// "current with and without the marker"
#[test]
fn current_with_and_without_the_marker() {
    for (text, has_marker) in [("8f2c2a356edccf49 7", false), ("8f2c2a356edccf49 7 2", true)] {
        let current = Current { version: id(X), sequence: 7, has_marker };
        assert_eq!(current.to_string(), text);
        assert_eq!(text.parse(), Ok(current.clone()));
        assert_eq!(format!("{text}\n").parse(), Ok(current));
    }
    for rest in ["", "7 1", "7 3", "7 2 2", "07", "+7", "-7", "seven", "18446744073709551616"] {
        assert!(format!("{X} {rest}").parse::<Current>().is_err(), "{rest}");
    }
    assert!("../../other/app1 7".parse::<Current>().is_err());
}
