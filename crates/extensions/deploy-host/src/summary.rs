//! What the log keeps of a switch. A manifest may be larger than an event, so long parts are cut off.

use charter_deploy_bucket::{Class, Current, Difference, Manifest, RecordedVersion, Result};
use charter_events::{AppClass, AppSwitch, Offset};
use std::collections::BTreeMap;

/// JSON may double these, and the names and digests of 256 classes take 44 KiB more.
const RULES_BYTES_MAX: usize = 48 * 1024;
const DIFFERENCES_BYTES_MAX: usize = 32 * 1024;
const LINE_BYTES_MAX: usize = 1024;
const CUT_MARK: char = '…';

/// The digests of configuration are left out, because a short value could be guessed from one.
pub(crate) fn summary(
    current: &Current,
    manifest: &Manifest,
    previous: Option<String>,
    differences: &[Difference],
    started: Option<Offset>,
) -> AppSwitch {
    let rule_bytes_max = RULES_BYTES_MAX / manifest.classes.len().max(1);
    let classes = manifest.classes.iter().map(|(name, class)| AppClass {
        name: name.to_string(),
        component: class.component.to_string(),
        access: cut(class.access.to_string(), rule_bytes_max),
    });
    let mut bytes = 0;
    let lines = differences.iter().map(|difference| cut(difference.to_string(), LINE_BYTES_MAX));
    let lines: Vec<String> = lines
        .take_while(|line| {
            bytes += line.len();
            bytes <= DIFFERENCES_BYTES_MAX
        })
        .collect();
    AppSwitch {
        version: current.version.to_string(),
        previous,
        sequence: current.sequence,
        started,
        requested_by: None,
        classes: classes.collect(),
        omitted_differences: u32::try_from(differences.len() - lines.len()).unwrap_or(u32::MAX),
        differences: lines,
    }
}

/// Reads a summary back, without the classes whose rules may have been cut off.
pub(crate) fn recorded_version(switch: &AppSwitch) -> Result<RecordedVersion> {
    let mut classes = BTreeMap::new();
    for logged in switch.classes.iter().filter(|class| !class.access.ends_with(CUT_MARK)) {
        let class =
            Class { component: logged.component.parse()?, access: logged.access.parse()?, config: None };
        classes.insert(logged.name.parse()?, class);
    }
    Ok(RecordedVersion { id: switch.version.parse()?, classes })
}

fn cut(mut text: String, bytes_max: usize) -> String {
    if text.len() > bytes_max {
        text.truncate(text.floor_char_boundary(bytes_max));
        text.push(CUT_MARK);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_deploy_bucket::{AccessRule, CLASSES_MAX, ClassName, Digest};
    use charter_events::{AppDeployed, Event, registry::PAYLOAD_BYTES_MAX};

    #[test]
    fn largest_version_fits_in_an_event() {
        let access: AccessRule =
            format!("existing:{},{}", "\"".repeat(256), "\\".repeat(256)).parse().unwrap();
        let class = Class { component: Digest::of(b""), access, config: None };
        let names = (0..CLASSES_MAX).map(|number| format!("{number:064}").parse::<ClassName>().unwrap());
        let manifest =
            Manifest { previous: None, classes: names.map(|name| (name, class.clone())).collect() };
        let added = |name: &ClassName| Difference::ClassAdded(name.clone(), class.access.clone());
        let differences: Vec<_> = manifest.classes.keys().map(added).collect();
        let current = Current { version: manifest.id(), sequence: u64::MAX, has_marker: true };

        let switch = summary(&current, &manifest, None, &differences, None);

        assert_eq!(switch.differences.len() + switch.omitted_differences as usize, CLASSES_MAX);
        assert!(
            switch.classes.len() == CLASSES_MAX && switch.classes.iter().all(|it| it.access.ends_with('…'))
        );
        assert!(recorded_version(&switch).unwrap().classes.is_empty());
        let event = Event::from(AppDeployed { app: "a/b".parse().unwrap(), object: None, switch });
        assert!(event.encode().unwrap().len() <= PAYLOAD_BYTES_MAX);
    }
}
