//! Security descriptors, as SDDL and in the binary form: what is read can be written, and stays the same.

use crate::seeds::{self, Seeds};
use charter_security_descriptor::{Descriptor, Error, Sid};

pub(crate) fn run(input: &[u8]) -> bool {
    let domain = Sid::new(5, &[21, 1, 2, 3]).expect("it is a SID");
    let text = String::from_utf8_lossy(input);
    let results = [
        Descriptor::from_bytes(input),
        Descriptor::from_sddl(&text, None),
        Descriptor::from_sddl(&text, Some(&domain)),
    ];
    for descriptor in results.iter().flatten() {
        match descriptor.to_bytes() {
            Ok(bytes) => assert_eq!(Descriptor::from_bytes(&bytes).as_ref(), Ok(descriptor)),
            Err(error) => assert!(error == Error::NotInBinary && descriptor.to_sddl(None).is_ok(), "{error}"),
        }
        check_sddl(descriptor, None);
        check_sddl(descriptor, Some(&domain));
    }
    results.iter().any(Result::is_ok)
}

fn check_sddl(descriptor: &Descriptor, domain: Option<&Sid>) {
    match descriptor.to_sddl(domain) {
        Ok(text) => {
            let expected = Descriptor { other_control: 0, ..descriptor.clone() };
            assert_eq!(Descriptor::from_sddl(&text, domain), Ok(expected), "{text}");
        }
        Err(error) => assert_eq!(error, Error::NotInSddl),
    }
}

pub(crate) fn seeds() -> Seeds {
    let mut texts = seeds::literals("crates/extensions/security-descriptor/tests/descriptors/formats.rs")?;
    texts.extend(seeds::literals("crates/extensions/security-descriptor/tests/descriptors/semantics.rs")?);
    texts.extend(seeds::text("tests/fixtures/sqlite-4/acl/files.sddl")?.lines().map(str::to_owned));
    let valid = texts.iter().filter_map(|text| Descriptor::from_sddl(text, None).ok());
    let binary: Vec<_> = valid.filter_map(|descriptor| descriptor.to_bytes().ok()).collect();
    Ok([seeds::as_bytes(texts), binary].concat())
}
