//! What the operator requires of a sign-in at the provider: its class, its methods and its age (OpenID Connect Core, 2
//! and 3.1.2.1). A provider may ignore what it is asked for, and a user can edit the request, so only the token counts.

use crate::{
    error::UnmetRequirement,
    token::{Claims, SKEW_SECONDS},
};
use serde_json::Value;

const FRESH_DEVICE_SECONDS: u32 = 60;

/// By default nothing is required.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SignInRequirements {
    /// `acr` has to be one of these, if there are any.
    pub classes: Vec<String>,
    /// `amr` has to include one of these, if there are any.
    pub methods: Vec<String>,
    /// How long ago `auth_time` may be.
    pub age_seconds_max: Option<u32>,
}

/// Whether the provider may rely on a session that the user has there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignInAge {
    /// It may, as far as the requirements allow.
    Any,
    /// The user has to sign in again.
    Fresh,
}

impl SignInRequirements {
    /// Returns the parameters that ask the provider for such a sign-in. The standard has none for methods.
    pub(crate) fn parameters(&self, age: SignInAge) -> Vec<(&'static str, String)> {
        self.parameters_with_age(if age == SignInAge::Fresh { Some(0) } else { self.age_seconds_max })
    }

    /// The same for a device flow. A provider may turn `max_age=0` into `prompt=login`, which that flow does not have,
    /// and then state no `auth_time`. So a fresh sign-in is one of the last minute.
    pub(crate) fn device_parameters(&self, age: SignInAge) -> Vec<(&'static str, String)> {
        let fresh = (age == SignInAge::Fresh).then_some(FRESH_DEVICE_SECONDS);
        self.parameters_with_age(fresh.into_iter().chain(self.age_seconds_max).min())
    }

    fn parameters_with_age(&self, seconds_max: Option<u32>) -> Vec<(&'static str, String)> {
        let classes = (!self.classes.is_empty()).then(|| ("acr_values", self.classes.join(" ")));
        let age = seconds_max.map(|seconds| ("max_age", seconds.to_string()));
        classes.into_iter().chain(age).collect()
    }

    pub(crate) fn check(&self, claims: &Claims, now: i64) -> Result<(), UnmetRequirement> {
        if !has_one_of(&self.classes, std::slice::from_ref(&claims.acr)) {
            return Err(UnmetRequirement::Class);
        }
        // Some providers send a single method without its list.
        let methods = claims.amr.as_array().map_or(std::slice::from_ref(&claims.amr), Vec::as_slice);
        if !has_one_of(&self.methods, methods) {
            return Err(UnmetRequirement::Method);
        }
        let Some(age) = self.age_seconds_max else { return Ok(()) };
        let earliest = now - i64::from(age) - SKEW_SECONDS;
        let latest = now + SKEW_SECONDS;
        match claims.auth_time.as_f64() {
            Some(time) if (earliest as f64..=latest as f64).contains(&time) => Ok(()),
            _ => Err(UnmetRequirement::Age),
        }
    }
}

fn has_one_of(required: &[String], stated: &[Value]) -> bool {
    required.is_empty() || required.iter().any(|wanted| stated.iter().any(|value| value == wanted))
}

#[cfg(test)]
mod tests {
    use super::*;
    use UnmetRequirement::{Age, Class, Method};
    use serde_json::json;

    const NOW: i64 = 1_800_000_000;

    #[test]
    fn each_claim_has_to_meet_its_requirement_and_counts_only_with_one() {
        let strict = SignInRequirements {
            classes: vec!["gold".into(), "2".into()],
            methods: vec!["otp".into(), "hwk".into()],
            age_seconds_max: Some(600),
        };
        for (name, value, expected) in [
            ("acr", json!("2"), Ok(())),
            ("acr", json!("Gold"), Err(Class)),
            ("acr", json!("gold 2"), Err(Class)),
            ("acr", json!(["gold"]), Err(Class)),
            ("acr", Value::Null, Err(Class)),
            ("amr", json!("hwk"), Ok(())),
            ("amr", json!(["pwd"]), Err(Method)),
            ("amr", json!([]), Err(Method)),
            ("amr", json!({"otp": true}), Err(Method)),
            ("amr", Value::Null, Err(Method)),
            ("auth_time", json!(NOW - 660), Ok(())),
            ("auth_time", json!(NOW - 661), Err(Age)),
            ("auth_time", json!(NOW * 1_000), Err(Age)),
            ("auth_time", json!("now"), Err(Age)),
            ("auth_time", Value::Null, Err(Age)),
        ] {
            let mut stated = json!({
                "iss": "i", "sub": "s", "aud": "a", "iat": NOW, "exp": NOW,
                "acr": "gold", "amr": ["pwd", "otp"], "auth_time": NOW,
            });
            stated[name] = value;
            let claims = serde_json::from_value(stated.clone()).unwrap();
            assert_eq!(strict.check(&claims, NOW), expected, "{stated}");
            assert_eq!(SignInRequirements::default().check(&claims, NOW), Ok(()), "{stated}");
        }
    }
}
