//! Accepts the old and the new name of a member in requests.

use super::{MEMBERS, RenamedMember};
use serde_json::{Map, Value};

/// Removes the old name of a member from a body that has the new name too.
///
/// # Errors
/// The member, if its two names have different values.
pub(crate) fn merge_old_names(
    schema: &str,
    members: &mut Map<String, Value>,
) -> Result<(), &'static RenamedMember> {
    for member in MEMBERS.iter().filter(|member| member.schema == schema) {
        match (members.get(member.old), members.get(member.new)) {
            (Some(old), Some(new)) if old != new => return Err(member),
            (Some(_), Some(_)) => drop(members.remove(member.old)),
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn merged(schema: &str, body: Value) -> Result<Value, &'static str> {
        let Value::Object(mut members) = body else { panic!("{body} is not an object") };
        merge_old_names(schema, &mut members).map(|()| members.into()).map_err(|member| member.new)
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
