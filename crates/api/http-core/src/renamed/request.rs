//! Accepts the old and the new name of a member in requests.

use super::{RenamedMember, members_of};

/// Removes the old name of a member from a body that has the new name too.
///
/// # Errors
/// The member, if its two names have different values.
pub(crate) fn merge_old_names<K: AsRef<str>, V: PartialEq>(
    schema: &str,
    members: &mut Vec<(K, V)>,
) -> Result<(), &'static RenamedMember> {
    for member in members_of(schema) {
        let value_of =
            |name: &str| members.iter().find(|(key, _)| key.as_ref() == name).map(|(_, value)| value);
        match (value_of(member.old), value_of(member.new)) {
            (Some(old), Some(new)) if old != new => return Err(member),
            (Some(_), Some(_)) => members.retain(|(key, _)| key.as_ref() != member.old),
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn merged(schema: &str, body: Value) -> Result<Value, &'static str> {
        let Value::Object(members) = body else { panic!("{body} is not an object") };
        let mut members: Vec<(String, Value)> = members.into_iter().collect();
        merge_old_names(schema, &mut members).map_err(|member| member.new)?;
        Ok(Value::Object(members.into_iter().collect()))
    }

    #[test]
    fn equal_values_are_merged_and_different_ones_refused() {
        for body in [json!({}), json!({"mask": ["a"]}), json!({"permissions": ["a"], "name": "x"})] {
            assert_eq!(merged("TokenRequest", body.clone()), Ok(body));
        }
        let equal = json!({"mask": ["a"], "permissions": ["a"]});
        assert_eq!(merged("TokenRequest", equal.clone()), Ok(json!({"permissions": ["a"]})));
        assert_eq!(merged("RoleCreate", equal.clone()), Ok(equal), "another schema");
        assert_eq!(merged("TokenRequest", json!({"mask": ["a"], "permissions": null})), Err("permissions"));
    }
}
