//! Writes decisions as JSON, byte for byte as their types do. A general serializer looks for characters to escape in
//! every name, id and time, which takes longer than to decide.

use charter_api_types as dto;
use charter_events::{Offset, Timestamp};
use charter_http_core::{problem::Problem, response::JsonText};
use serde::Serialize;
use uuid::Uuid;

/// Most decisions fit in this many bytes.
const DECISION_BYTES: usize = 448;

/// Returns the JSON of a decision.
///
/// # Errors
/// 500, if it can't be written.
pub(crate) fn decision_json(decision: &dto::Decision) -> Result<JsonText, Problem> {
    let mut writer = Writer::for_decisions(1);
    writer.decision(decision)?;
    Ok(JsonText(writer.text))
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
    writer.raw(r#"{"results":["#);
    for (index, decision) in results.enumerate() {
        writer.comma_before(index);
        writer.decision(&decision?)?;
    }
    writer.raw(r#"],"policy_version":"#);
    writer.value(&policy_version)?;
    writer.raw("}");
    Ok(JsonText(writer.text))
}

struct Writer {
    text: Vec<u8>,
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
        Self { text: Vec::with_capacity(count.saturating_mul(DECISION_BYTES)), last_moment: None }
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
        } = decision;
        self.raw(if *allowed { r#"{"allowed":true"# } else { r#"{"allowed":false"# });
        self.raw(match verdict {
            dto::Verdict::Allow => r#","verdict":"allow""#,
            dto::Verdict::Deny => r#","verdict":"deny""#,
        });
        self.raw(r#","reason_code":"#);
        self.value(reason_code)?;
        self.raw(r#","because":"#);
        self.value(reason_code)?;
        if let Some(scope) = scope {
            self.raw(r#","scope":"#);
            self.scope(scope)?;
        }
        if let Some(subject) = subject {
            self.raw(r#","subject":"#);
            self.value(subject)?;
        }
        self.raw(r#","grants":["#);
        for (index, grant) in grants.iter().enumerate() {
            self.comma_before(index);
            self.id(grant.as_uuid());
        }
        self.raw("]");
        self.moment(*policy_version, *at)?;
        if *does_not_apply {
            self.raw(r#","does_not_apply":true"#);
        }
        if !ceilings.is_empty() {
            self.raw(r#","ceilings":"#);
            self.value(ceilings)?;
        }
        if *unregistered {
            self.raw(r#","unregistered":true"#);
        }
        self.raw("}");
        Ok(())
    }

    fn scope(&mut self, scope: &dto::ScopeRef) -> Result<(), Problem> {
        let dto::ScopeRef::Object { object } = scope else { return self.value(scope) };
        let dto::ObjectRef { id, object_type, external_id, name, path, container } = object;
        self.raw(r#"{"kind":"object","object":{"id":"#);
        self.id(id.as_uuid());
        self.raw(r#","type":"#);
        self.value(object_type.as_str())?;
        self.raw(r#","external_id":"#);
        self.value(external_id)?;
        self.raw(r#","name":"#);
        self.value(name)?;
        if !path.is_empty() {
            self.raw(r#","path":"#);
            self.value(path)?;
        }
        if *container {
            self.raw(r#","container":true"#);
        }
        self.raw("}}");
        Ok(())
    }

    fn moment(&mut self, version: Offset, at: Timestamp) -> Result<(), Problem> {
        if let Some(last) = self.last_moment.as_ref().filter(|last| last.version == version && last.at == at)
        {
            self.text.extend_from_within(last.place.clone());
            return Ok(());
        }
        let start = self.text.len();
        self.raw(r#","policy_version":"#);
        self.value(&version)?;
        self.raw(r#","at":"#);
        self.value(&at)?;
        self.last_moment = Some(WrittenMoment { version, at, place: start..self.text.len() });
        Ok(())
    }

    fn id(&mut self, id: Uuid) {
        self.text.push(b'"');
        self.text.extend_from_slice(id.hyphenated().encode_lower(&mut Uuid::encode_buffer()).as_bytes());
        self.text.push(b'"');
    }

    fn comma_before(&mut self, index: usize) {
        if index > 0 {
            self.raw(",");
        }
    }

    /// It takes only literals, so the text of a user can't get in unescaped.
    #[inline]
    fn raw(&mut self, json: &'static str) {
        self.text.extend_from_slice(json.as_bytes());
    }

    fn value(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), Problem> {
        serde_json::to_writer(&mut self.text, value).map_err(|error| {
            tracing::error!(%error, "a decision can't be written as JSON");
            Problem::internal()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_http_core::renamed::WithBothNames;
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
            "allowed": verdict == "allow", "verdict": verdict, "because": reason, "scope": scopes[number % 5],
            "subject": subject, "grants": vec![ID; number % 4], "policy_version": number / 13, "at": at,
            "does_not_apply": number.is_multiple_of(7), "unregistered": number.is_multiple_of(9),
        });
        serde_json::from_value(members).unwrap()
    }

    fn assert_written_as(written: Result<JsonText, Problem>, value: &impl Serialize) {
        let written = String::from_utf8(written.unwrap().0).unwrap();
        assert_eq!(written, serde_json::to_string(&WithBothNames(value)).unwrap());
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
