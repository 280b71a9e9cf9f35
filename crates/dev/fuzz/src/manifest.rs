//! What a bucket says about an app: manifests, the pointer `current`, access rules and configuration values.

use crate::seeds::{self, Seeds};
use charter_deploy_bucket::{AccessRule, Current, Manifest, Values};
use std::{fmt::Debug, str::FromStr};

pub(crate) fn run(input: &[u8]) -> bool {
    let text = String::from_utf8_lossy(input);
    [
        check_manifest(&text),
        round_trip::<Current>(&text),
        round_trip::<AccessRule>(&text),
        check_values(input),
    ]
    .contains(&true)
}

/// A version has one text, or two texts could have one id.
fn check_manifest(text: &str) -> bool {
    let Ok(manifest) = text.parse::<Manifest>() else { return false };
    assert_eq!(manifest.to_string(), text);
    assert!(manifest.has_id(&manifest.id()));
    true
}

fn round_trip<T: FromStr + ToString + PartialEq + Debug>(text: &str) -> bool {
    let Ok(value) = text.parse::<T>() else { return false };
    assert_eq!(value.to_string().parse().ok(), Some(value));
    true
}

fn check_values(input: &[u8]) -> bool {
    if let Ok(values) = Values::from_canonical(input) {
        assert_eq!(values.to_canonical().as_bytes(), input);
    }
    let Ok(values) = Values::from_file(input) else { return false };
    let canonical = values.to_canonical();
    assert_eq!(Values::from_canonical(canonical.as_bytes()).ok(), Some(values), "{canonical}");
    true
}

pub(crate) fn seeds() -> Seeds {
    let app = "tests/fixtures/sqlite-4/bucket/apps/acme/site";
    let mut texts = vec![seeds::text(&format!("{app}/current"))?];
    for version in ["0532d40b6dec0e3c", "6ddcaf0495470dc8"] {
        texts.push(seeds::text(&format!("{app}/{version}/manifest"))?);
        texts.push(seeds::text(&format!("{app}/{version}/counter.config"))?);
    }
    texts.extend(seeds::literals("crates/extensions/deploy-bucket/tests/deploys/manifest.rs")?);
    texts.extend(seeds::literals("crates/extensions/deploy-bucket/tests/deploys/config_files.rs")?);
    Ok(seeds::as_bytes(texts))
}
