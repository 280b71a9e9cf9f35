//! Writes the JSON of frequent answers, byte for byte as their types do. A general serializer looks for characters to
//! escape in every member's name, id and time, which takes longer than to decide.

use charter_events::ObjectId;
use charter_http_core::{problem::Problem, response::JsonText};
use serde::Serialize;
use std::ops::Range;
use uuid::Uuid;

pub(super) struct JsonWriter(Vec<u8>);

/// A borrowed [`ObjectRef`](charter_api_types::ObjectRef).
pub(super) struct ObjectNames<'a, Path> {
    pub(super) id: ObjectId,
    pub(super) object_type: &'a str,
    /// `None` stands for the object's id.
    pub(super) external_id: Option<&'a str>,
    pub(super) name: &'a str,
    pub(super) path: Path,
    pub(super) container: bool,
}

impl JsonWriter {
    pub(super) fn with_capacity(bytes: usize) -> Self {
        Self(Vec::with_capacity(bytes))
    }

    pub(super) fn finish(self) -> JsonText {
        JsonText(self.0)
    }

    /// Returns how many bytes are written.
    pub(super) const fn position(&self) -> usize {
        self.0.len()
    }

    /// Writes again what was written at these positions.
    pub(super) fn repeat(&mut self, written: Range<usize>) {
        self.0.extend_from_within(written);
    }

    /// It takes only literals, so the text of a user can't get in unescaped.
    #[inline]
    pub(super) fn raw(&mut self, json: &'static str) {
        self.0.extend_from_slice(json.as_bytes());
    }

    pub(super) fn comma_before(&mut self, index: usize) {
        if index > 0 {
            self.raw(",");
        }
    }

    pub(super) fn id(&mut self, id: Uuid) {
        self.quote(id.hyphenated().encode_lower(&mut Uuid::encode_buffer()));
    }

    #[inline]
    pub(super) fn text(&mut self, text: &str) -> Result<(), Problem> {
        // The search has no early exit, so that the compiler compares many bytes at once.
        let needs_escapes =
            text.bytes().fold(false, |found, byte| found | (byte < b' ') | (byte == b'"') | (byte == b'\\'));
        if needs_escapes {
            return self.value(text);
        }
        self.quote(text);
        Ok(())
    }

    pub(super) fn value(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), Problem> {
        serde_json::to_writer(&mut self.0, value).map_err(|error| {
            tracing::error!(%error, "an answer can't be written as JSON");
            Problem::internal()
        })
    }

    pub(super) fn object<'a>(
        &mut self,
        object: ObjectNames<'a, impl ExactSizeIterator<Item = Option<&'a str>>>,
    ) -> Result<(), Problem> {
        self.raw(r#"{"id":"#);
        self.id(object.id.as_uuid());
        self.raw(r#","type":"#);
        self.text(object.object_type)?;
        self.raw(r#","external_id":"#);
        match object.external_id {
            Some(external_id) => self.text(external_id)?,
            None => self.id(object.id.as_uuid()),
        }
        self.raw(r#","name":"#);
        self.text(object.name)?;
        if object.path.len() > 0 {
            self.path(object.path)?;
        }
        if object.container {
            self.raw(r#","container":true"#);
        }
        self.raw("}");
        Ok(())
    }

    fn path<'a>(&mut self, names: impl Iterator<Item = Option<&'a str>>) -> Result<(), Problem> {
        self.raw(r#","path":["#);
        for (index, name) in names.enumerate() {
            self.comma_before(index);
            match name {
                Some(name) => self.text(name)?,
                None => self.raw("null"),
            }
        }
        self.raw("]");
        Ok(())
    }

    #[inline]
    fn quote(&mut self, text: &str) {
        self.0.push(b'"');
        self.0.extend_from_slice(text.as_bytes());
        self.0.push(b'"');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_character_is_written_as_the_serializer_writes_it() {
        for character in ('\0'..='\u{2ff}').chain(['\u{2028}', '馬', '🐎']) {
            for text in [character.to_string(), format!("{}{character}b", "a".repeat(40))] {
                let mut writer = JsonWriter::with_capacity(0);
                writer.text(&text).unwrap();
                assert_eq!(writer.finish().0, serde_json::to_vec(&text).unwrap(), "{text:?}");
            }
        }
    }
}
