//! What the operator requires of a sign-in at the provider: its class, its methods and its age (OpenID Connect Core, 2
//! and 3.1.2.1). A provider may ignore what it is asked for, and a user can edit the request, so only the token counts.

use crate::{
    abilities::Abilities,
    error::UnmetRequirement,
    token::{Claims, SKEW_SECONDS},
};
use serde_json::{Map, Value, json};

const FRESH_DEVICE_SECONDS: u32 = 60;

/// By default nothing is required.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SignInRequirements {
    /// `acr` or `acrs` has to have one of these, if there are any.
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
    /// Returns the parameters that ask the provider for such a sign-in.
    pub(crate) fn parameters(&self, age: SignInAge, provider: &Abilities) -> Vec<(&'static str, String)> {
        let is_fresh = age == SignInAge::Fresh;
        let mut parameters =
            self.parameters_with_age(if is_fresh { Some(0) } else { self.age_seconds_max }, provider);
        if is_fresh && provider.can_prompt_for_login() {
            parameters.push(("prompt", "login".to_owned()));
        }
        parameters
    }

    /// The same for a device flow. A provider may turn `max_age=0` into `prompt=login`, which that flow does not have,
    /// and then state no `auth_time`. So a fresh sign-in is one of the last minute.
    pub(crate) fn device_parameters(
        &self,
        age: SignInAge,
        provider: &Abilities,
    ) -> Vec<(&'static str, String)> {
        let fresh = (age == SignInAge::Fresh).then_some(FRESH_DEVICE_SECONDS);
        self.parameters_with_age(fresh.into_iter().chain(self.age_seconds_max).min(), provider)
    }

    fn parameters_with_age(
        &self,
        seconds_max: Option<u32>,
        provider: &Abilities,
    ) -> Vec<(&'static str, String)> {
        let mut parameters = Vec::new();
        // Google sends `auth_time` and `amr` only to a client that names them here.
        let mut claims = Map::new();
        let context = self.classes.iter().find(|class| is_context_of_entra(class));
        if let Some(context) = context {
            claims.insert("acrs".to_owned(), json!({"essential": true, "value": context}));
        }
        if !self.classes.is_empty() && (context.is_none() || !provider.is_entra()) {
            parameters.push(("acr_values", self.classes.join(" ")));
        }
        if !self.methods.is_empty() {
            claims.insert("amr".to_owned(), json!({"essential": true}));
        }
        if let Some(seconds) = seconds_max {
            parameters.push(("max_age", seconds.to_string()));
            claims.insert("auth_time".to_owned(), json!({"essential": true}));
        }
        if !claims.is_empty() {
            parameters.push(("claims", json!({"id_token": claims}).to_string()));
        }
        parameters
    }

    pub(crate) fn check(&self, claims: &Claims, now: i64) -> Result<(), UnmetRequirement> {
        let has_class = |stated| has_one_of(&self.classes, stated);
        if !has_class(std::slice::from_ref(&claims.acr)) && !has_class(as_list(&claims.acrs)) {
            return Err(UnmetRequirement::Class);
        }
        if !has_one_of(&self.methods, as_list(&claims.amr)) {
            return Err(UnmetRequirement::Method);
        }
        let Some(age) = self.age_seconds_max else { return Ok(()) };
        let recent = now - i64::from(age) - SKEW_SECONDS..=now + SKEW_SECONDS;
        claims.signed_in_at().filter(|time| recent.contains(time)).map(drop).ok_or(UnmetRequirement::Age)
    }
}

/// Entra calls its classes authentication contexts, and numbers them from `c1`.
fn is_context_of_entra(class: &str) -> bool {
    class.strip_prefix('c').is_some_and(|number| number.parse::<u8>().is_ok())
}

/// Some providers send a single value without its list.
fn as_list(claim: &Value) -> &[Value] {
    claim.as_array().map_or(std::slice::from_ref(claim), Vec::as_slice)
}

fn has_one_of(required: &[String], stated: &[Value]) -> bool {
    required.is_empty() || required.iter().any(|wanted| stated.iter().any(|value| value == wanted))
}

#[cfg(test)]
mod tests {
    use super::*;
    use UnmetRequirement::{Age, Class, Method};

    const NOW: i64 = 1_800_000_000;

    #[test]
    fn each_provider_is_asked_in_the_way_that_it_understands() {
        let asked = |required: &SignInRequirements, metadata: Value| -> Value {
            let parameters =
                required.parameters(SignInAge::Fresh, &serde_json::from_value(metadata).unwrap());
            let parsed = |text: String| serde_json::from_str(&text).unwrap_or(Value::String(text));
            parameters.into_iter().map(|(name, text)| (name, parsed(text))).collect()
        };
        let essential = json!({"essential": true});
        let google = SignInRequirements { methods: vec!["mfa".into()], ..SignInRequirements::default() };
        let claims = json!({"id_token": {"amr": essential, "auth_time": essential}});
        assert_eq!(asked(&google, json!({})), json!({"max_age": 0, "claims": claims}));

        let keycloak = SignInRequirements { classes: vec!["gold".into()], ..SignInRequirements::default() };
        let parameters = asked(&keycloak, json!({"prompt_values_supported": ["none", "login"]}));
        assert_eq!([&parameters["prompt"], &parameters["acr_values"]], ["login", "gold"]);

        let entra = SignInRequirements { classes: vec!["c2".into()], ..SignInRequirements::default() };
        let claims =
            json!({"id_token": {"acrs": {"essential": true, "value": "c2"}, "auth_time": essential}});
        let expected = json!({"max_age": 0, "prompt": "login", "claims": claims});
        assert_eq!(asked(&entra, json!({"cloud_instance_name": "cloud.example"})), expected);
        for (acrs, expected) in [(json!(["c1", "c2"]), Ok(())), (json!(["c1"]), Err(Class))] {
            let stated = json!({"iss": "i", "sub": "s", "aud": "a", "iat": NOW, "exp": NOW, "acrs": acrs});
            assert_eq!(entra.check(&serde_json::from_value(stated).unwrap(), NOW), expected);
        }
    }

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
            ("auth_time", json!(NOW as f64 - 0.5), Ok(())),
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
