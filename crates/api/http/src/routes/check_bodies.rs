//! The bodies of a check and of a batch. A usual one is read in one pass, without copying a text. All others go to the
//! strict reader, which alone says what is wrong with a body.

use charter_api_types as dto;
use charter_events::PermissionKey;
use charter_http_core::views::StatedRow;
use serde::{
    Deserialize, Deserializer,
    de::{MapAccess, Visitor, value::MapAccessDeserializer},
};
use std::{fmt, marker::PhantomData};

/// A borrowed [`dto::CheckRequest`].
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Question<'a> {
    pub(super) user: Option<&'a str>,
    pub(super) permission: &'a PermissionKey,
    pub(super) object: Option<&'a str>,
    pub(super) row: StatedRow<'a>,
}

impl<'a> Question<'a> {
    pub(super) fn of(request: &'a dto::CheckRequest) -> Self {
        let dto::CheckRequest { user, permission, object, parent, private, .. } = request;
        let row = StatedRow { parent: parent.as_deref(), private: *private };
        Self { user: user.as_deref(), permission, object: object.as_deref(), row }
    }

    /// Reads a valid body whose values have no escapes, and whose permission is found.
    pub(super) fn read_usual(
        body: &'a [u8],
        find_key: impl Fn(&str) -> Option<&'a PermissionKey>,
    ) -> Option<Self> {
        let SentQuestion { user, permission, object, parent, private } = read_object(body)?;
        Some(Self { user, permission: find_key(permission)?, object, row: StatedRow { parent, private } })
    }
}

/// A borrowed [`dto::CheckBatchRequest`].
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Batch<'a> {
    pub(super) user: Option<&'a str>,
    pub(super) checks: Vec<Check<'a>>,
    pub(super) deny_unknown_objects: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Check<'a> {
    pub(super) permission: &'a PermissionKey,
    pub(super) object: Option<&'a str>,
    pub(super) row: StatedRow<'a>,
}

impl<'a> Batch<'a> {
    pub(super) fn of(request: &'a dto::CheckBatchRequest) -> Self {
        let dto::CheckBatchRequest { user, checks, deny_unknown_objects, .. } = request;
        let checks = checks.iter().map(|dto::CheckItem { permission, object, parent, private, .. }| Check {
            permission,
            object: object.as_deref(),
            row: StatedRow { parent: parent.as_deref(), private: *private },
        });
        Self { user: user.as_deref(), checks: checks.collect(), deny_unknown_objects: *deny_unknown_objects }
    }

    /// Reads a valid body whose values have no escapes, and whose permissions are all found.
    pub(super) fn read_usual(
        body: &'a [u8],
        find_key: impl Fn(&str) -> Option<&'a PermissionKey>,
    ) -> Option<Self> {
        let sent: SentBatch<'a> = read_object(body)?;
        let mut checks = Vec::with_capacity(sent.checks.len());
        for Object(check) in sent.checks {
            checks.push(Check {
                permission: find_key(check.permission)?,
                object: check.object,
                row: StatedRow { parent: check.parent, private: check.private },
            });
        }
        Some(Self { user: sent.user, checks, deny_unknown_objects: sent.deny_unknown_objects })
    }
}

fn read_object<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Option<T> {
    let Object(sent) = serde_json::from_str(std::str::from_utf8(body).ok()?).ok()?;
    Some(sent)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SentQuestion<'a> {
    user: Option<&'a str>,
    permission: &'a str,
    object: Option<&'a str>,
    parent: Option<&'a str>,
    private: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SentBatch<'a> {
    user: Option<&'a str>,
    #[serde(borrow)]
    checks: Vec<Object<SentCheck<'a>>>,
    #[serde(default)]
    deny_unknown_objects: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SentCheck<'a> {
    permission: &'a str,
    object: Option<&'a str>,
    parent: Option<&'a str>,
    private: Option<bool>,
}

/// Derived code alone would also accept an array in place of an object.
struct Object<T>(T);

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor(PhantomData)).map(Self)
    }
}

impl<'de, T: Deserialize<'de>> Visitor<'de> for ObjectVisitor<T> {
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, members: A) -> Result<T, A::Error> {
        T::deserialize(MapAccessDeserializer::new(members))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_http_core::body::parse;

    const MEMBERS: [&str; 20] = [
        r#""user":"bob""#,
        r#""user":null"#,
        r#""\u0075ser":"eve""#,
        r#""user":"b\u006fb""#,
        r#""user":7"#,
        r#""other":1"#,
        r#""deny_unknown_objects":true"#,
        r#""deny_unknown_objects":null"#,
        r#""checks":[]"#,
        r#""checks":[{"permission":"a.b.c","object":"folder:馬"},{"object":null,"permission":"a.b.c"}]"#,
        r#""checks":[["a.b.c","folder:eu"]]"#,
        r#""checks":[{"permission":"a.b.c","object":null,"object":"folder:eu"}]"#,
        r#""checks":[{"permission":"a.b.c","user":"eve"}]"#,
        r#""checks":[{"permission":"a.b.*"}]"#,
        r#""checks":[{}]"#,
        r#""checks":null"#,
        r#""permission":"a.b.c""#,
        r#""permission":"a.b.*""#,
        r#""object":"folder:馬""#,
        r#""object":null"#,
    ];

    /// Returns whether the body is a usual one.
    fn assert_readers_agree(body: &[u8]) -> bool {
        let key: PermissionKey = "a.b.c".parse().unwrap();
        let find_key = |text: &str| (text == key.as_str()).then_some(&key);
        if let Some(usual) = Question::read_usual(body, find_key) {
            let strict = parse::<dto::CheckRequest>(body).ok();
            assert_eq!(Some(usual), strict.as_ref().map(Question::of), "{}", String::from_utf8_lossy(body));
            return true;
        }
        let Some(usual) = Batch::read_usual(body, find_key) else {
            return false;
        };
        let strict = parse::<dto::CheckBatchRequest>(body).ok();
        assert_eq!(Some(usual), strict.as_ref().map(Batch::of), "{}", String::from_utf8_lossy(body));
        true
    }

    #[test]
    fn any_members_are_read_as_the_strict_reader_reads_them_or_left_to_it() {
        let mut usual = 0;
        for first in MEMBERS {
            for second in MEMBERS {
                for third in MEMBERS {
                    usual +=
                        usize::from(assert_readers_agree(format!("{{{first},{second},{third}}}").as_bytes()));
                }
            }
        }
        // Three users, with two lists and one flag or with two objects and one permission, in any order.
        assert_eq!(usual, 3 * (2 + 2) * 6);
        assert!(!assert_readers_agree(br#"["bob","a.b.c",null]"#));
        assert!(!assert_readers_agree(br#"["bob",[],false]"#));
    }

    #[test]
    fn no_changed_byte_makes_the_readers_disagree() {
        for members in [
            [MEMBERS[0], MEMBERS[9]],
            [MEMBERS[16], MEMBERS[18]],
            [MEMBERS[16], r#""parent":"a:1","private":true"#],
        ] {
            let body = format!(" {{{}}} ", members.join(",")).into_bytes();
            assert!(assert_readers_agree(&body));
            for position in 0..body.len() {
                for byte in 0..=u8::MAX {
                    let mut changed = body.clone();
                    changed[position] = byte;
                    assert_readers_agree(&changed);
                }
            }
        }
    }
}
