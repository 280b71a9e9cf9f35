//! What users of Puppet bring: resources in all their forms, and compiled catalogs.

use crate::{refusal, stated};
use charter_acl::format;

const CATALOG: &str = include_str!("catalog.json");
const PLAIN: &str = "# dialect: puppetlabs-acl
acl { a: purge => true, permissions => [{ identity => 'Zoë', rights => [write] }] }";

fn with(parameters: &str) -> String {
    PLAIN.replace("a: ", &format!("a: {parameters} "))
}

#[test]
fn metaparameters_are_passed_over_and_survive_formatting() {
    for parameter in [
        "require => File['orders'],",
        "before => [Web::Site[$name], File[\"${facts['a']}\\\\\", 'é\\'']], notify => $::handlers['x'],",
        "subscribe => Class['a::b'], tag => [a, 'b'], noop => false,",
    ] {
        let text = with(parameter);
        assert_eq!(stated("a.pp", &text), stated("a.pp", PLAIN));
        assert_eq!(format("a.pp", &text).unwrap(), text);
    }
}

#[test]
fn lists_of_titles_and_chains_are_several_declarations() {
    let text =
        "# dialect: puppetlabs-acl\nacl { [a, b]: owner => x, require => File[$y] } -> acl { c: group => x }";
    assert_eq!(Vec::from_iter(stated("a.pp", text).into_iter().map(|one| one.target)), ["a", "b", "c"]);
    assert_eq!(format("a.pp", text).unwrap(), text);
}

#[test]
fn what_would_mean_something_else_is_refused() {
    let many_titles = format!("[{}]: owner => {},", "a,".repeat(5_000), "x".repeat(1_000));
    for (text, cause) in [
        (with("require => File['a']"), "a comma is missing"),
        (with("noop => true,"), "does not apply this resource"),
        (with(&format!("require => {}", "[".repeat(100))), "16 levels"),
        (PLAIN.replace("a:", &many_titles), "too large"),
        ("acl { a: require => File['a'] }".to_owned(), "belongs to the dialect `puppetlabs-acl`"),
        ("# dialect: puppetlabs-acl\nacl { a: purge => true }".to_owned(), "purges nothing"),
        ("class web {}".to_owned(), "puppet catalog compile"),
    ] {
        assert!(refusal("a.pp", &text).contains(cause), "{cause}");
    }
}

#[test]
fn a_catalog_from_any_program_of_puppet_is_read_or_named() {
    let catalog: serde_json::Value = serde_json::from_str(CATALOG).unwrap();
    let from_database = format!(r#"{{"certname": "a", "resources": {{"data": {}}}}}"#, catalog["resources"]);
    for text in [
        &format!(r#"{{"catalog": {CATALOG}, "logs": []}}"#),
        &format!(r#"{{"document_type": "Catalog", "data": {CATALOG}}}"#),
        &from_database,
    ] {
        assert_eq!(stated("a.json", text), stated("a.pp", PLAIN));
    }
    assert!(refusal("a.json", &format!("[{from_database}]")).contains("give one catalog"));
    assert!(refusal("a.yaml", "---\ncatalog_uuid: x\nresources: []\n").contains("--render-as json"));
}

#[test]
fn a_catalog_states_what_its_manifest_does() {
    for text in [CATALOG.to_owned(), format!("\u{feff}\u{1b}[mNotice: Compiled\r\nInfo: {{}}\n{CATALOG}")] {
        assert_eq!(stated("-", &text), stated("a.pp", PLAIN));
        assert_eq!(format("a.json", &text).unwrap(), text);
    }
    for (from, to, message) in [
        ("write", "wirte", "site.pp:7:1: unknown right `wirte`"),
        ("Acl", "User", "a.json:1:1: this catalog has no `acl` resource"),
        ("false", "true", "site.pp:7:1: it is exported"),
        ("true,", "true", "a.json:1:1: the catalog's JSON is damaged"),
        ("true,", "true, \"purge\": false,", "site.pp:7:1: this parameter is already set"),
        ("\"Zoë\"", "{\"__ptype\": \"Deferred\"}", "site.pp:7:1: a value is deferred"),
    ] {
        let error = refusal("a.json", &CATALOG.replace(from, to));
        assert!(error.starts_with(message), "{error}");
    }
}
