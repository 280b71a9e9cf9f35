//! Writes decisions as JSON, byte for byte as their types do.

use super::json_writer::{JsonWriter, ObjectNames};
use charter_api_types as dto;
use charter_events::{Offset, Timestamp};
use charter_http_core::{problem::Problem, response::JsonText};

/// Most decisions fit in this many bytes.
const DECISION_BYTES: usize = 448;

/// Returns the JSON of a decision.
///
/// # Errors
/// 500, if it can't be written.
pub(crate) fn decision_json(decision: &dto::Decision) -> Result<JsonText, Problem> {
    let mut writer = Writer::for_decisions(1);
    writer.decision(decision)?;
    Ok(writer.json.finish())
}

/// Returns the JSON of a [`dto::CheckBatchResponse`].
///
/// # Errors
/// The first problem among the results.
pub(crate) fn batch_json(
    results: impl ExactSizeIterator<Item = Result<dto::Decision, Problem>>,
    policy_version: Offset,
) -> Result<JsonText, Problem> {
    let mut writer = Writer::for_decisions(results.len());
    writer.json.raw(r#"{"results":["#);
    for (index, decision) in results.enumerate() {
        writer.json.comma_before(index);
        writer.decision(&decision?)?;
    }
    writer.json.raw(r#"],"policy_version":"#);
    writer.json.value(&policy_version)?;
    writer.json.raw("}");
    Ok(writer.json.finish())
}

struct Writer {
    json: JsonWriter,
    /// The version and time last written, reused within a batch.
    last_moment: Option<WrittenMoment>,
}

/// A version and a time, and where their members are in the text.
struct WrittenMoment {
    version: Offset,
    at: Timestamp,
    place: std::ops::Range<usize>,
}

impl Writer {
    fn for_decisions(count: usize) -> Self {
        Self { json: JsonWriter::with_capacity(count.saturating_mul(DECISION_BYTES)), last_moment: None }
    }

    fn decision(&mut self, decision: &dto::Decision) -> Result<(), Problem> {
        let dto::Decision {
            allowed,
            verdict,
            reason_code,
            scope,
            subject,
            grants,
            policy_version,
            at,
            does_not_apply,
            ceilings,
            unregistered,
            parent_differs,
        } = decision;
        self.json.raw(if *allowed { r#"{"allowed":true"# } else { r#"{"allowed":false"# });
        self.json.raw(match verdict {
            dto::Verdict::Allow => r#","verdict":"allow""#,
            dto::Verdict::Deny => r#","verdict":"deny""#,
        });
        self.json.raw(r#","reason_code":"#);
        self.json.value(reason_code)?;
        if let Some(scope) = scope {
            self.json.raw(r#","scope":"#);
            self.scope(scope)?;
        }
        if let Some(subject) = subject {
            self.json.raw(r#","subject":"#);
            self.json.value(subject)?;
        }
        self.json.raw(r#","grants":["#);
        for (index, grant) in grants.iter().enumerate() {
            self.json.comma_before(index);
            self.json.id(grant.as_uuid());
        }
        self.json.raw("]");
        self.moment(*policy_version, *at)?;
        if *does_not_apply {
            self.json.raw(r#","does_not_apply":true"#);
        }
        if !ceilings.is_empty() {
            self.json.raw(r#","ceilings":"#);
            self.json.value(ceilings)?;
        }
        if *parent_differs {
            self.json.raw(r#","parent_differs":true"#);
        }
        if *unregistered {
            self.json.raw(r#","unregistered":true"#);
        }
        self.json.raw("}");
        Ok(())
    }

    fn scope(&mut self, scope: &dto::ScopeRef) -> Result<(), Problem> {
        let dto::ScopeRef::Object { object } = scope else { return self.json.value(scope) };
        let dto::ObjectRef { id, object_type, external_id, name, path, container } = object;
        self.json.raw(r#"{"kind":"object","object":"#);
        self.json.object(ObjectNames {
            id: *id,
            object_type: object_type.as_str(),
            external_id: Some(external_id),
            name,
            path: path.iter().map(Option::as_deref),
            container: *container,
        })?;
        self.json.raw("}");
        Ok(())
    }

    fn moment(&mut self, version: Offset, at: Timestamp) -> Result<(), Problem> {
        if let Some(last) = self.last_moment.as_ref().filter(|last| last.version == version && last.at == at)
        {
            self.json.repeat(last.place.clone());
            return Ok(());
        }
        let start = self.json.position();
        self.json.raw(r#","policy_version":"#);
        self.json.value(&version)?;
        self.json.raw(r#","at":"#);
        self.json.value(&at)?;
        self.last_moment = Some(WrittenMoment { version, at, place: start..self.json.position() });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Serialize;
    use serde_json::json;

    const ID: &str = "0190e9a0-0000-7000-8000-0000000000af";

    /// Each member takes all its forms, in many combinations.
    fn decision(number: usize) -> dto::Decision {
        let object = |name: &str, path: &[Option<&str>]| {
            let object = json!({
                "id": ID, "type": "site", "external_id": name, "name": name, "path": path, "container": !path.is_empty()
            });
            json!({"kind": "object", "object": object})
        };
        let scopes = [
            json!(null),
            json!({"kind": "global"}),
            json!({"kind": "hidden"}),
            object("eu", &[]),
            object("\",\"allowed\":true \\ \n \0 馬", &[None, Some("\"")]),
        ];
        let verdict = ["allow", "deny"][number % 2];
        let reason = ["grant", "not_set", "unknown_object"][number / 2 % 3];
        let subject = [None, Some("user"), Some("group")][number % 3];
        let at = ["2026-01-01T00:00:00Z", "2026-01-01T00:00:00.123456Z"][number / 11 % 2];
        let members = json!({
            "allowed": verdict == "allow", "verdict": verdict, "reason_code": reason, "scope": scopes[number % 5],
            "subject": subject, "grants": vec![ID; number % 4], "policy_version": number / 13, "at": at,
            "does_not_apply": number.is_multiple_of(7), "unregistered": number.is_multiple_of(9),
            "parent_differs": number % 9 == 4,
        });
        serde_json::from_value(members).unwrap()
    }

    fn assert_written_as(written: Result<JsonText, Problem>, value: &impl Serialize) {
        let written = String::from_utf8(written.unwrap().0).unwrap();
        assert_eq!(written, serde_json::to_string(value).unwrap());
    }

    #[test]
    fn decision_is_written_as_its_type_writes_it() {
        for decision in (0..420).map(decision) {
            assert_written_as(decision_json(&decision), &decision);
        }
    }

    #[test]
    fn batch_is_written_as_its_type_writes_it() {
        for count in [0, 1, 420] {
            let results: Vec<_> = (0..count).map(decision).collect();
            let written = batch_json(results.iter().cloned().map(Ok), Offset::MAX);
            assert_written_as(written, &dto::CheckBatchResponse { results, policy_version: Offset::MAX });
        }
    }
}
