//! Query parameters. Each is decoded once and may be sent only once, and only those that the route's rule in the access
//! table names are accepted.

use crate::{
    parameter::{CURSOR, LIMIT, OTHERS, Parameter, Values},
    problem::{Problem, SECRET_PREFIXES},
};
use percent_encoding::percent_decode_str;
use std::{fmt::Display, str::FromStr};

/// The most parameters a query may have.
const PARAMETERS_MAX: usize = 16;
/// The names of parameters that would hold secrets.
const SECRET_NAMES: [&str; 6] = ["token", "access_token", "password", "secret", "api_key", "authorization"];

/// The decoded query parameters of a request.
#[derive(Debug, Clone, Default)]
pub struct Params(Vec<(String, String)>);

impl Params {
    /// Parses a query.
    ///
    /// # Errors
    /// 400, for a secret, for a parameter that the route does not accept, and for one that is sent twice.
    pub fn parse(query: Option<&str>, accepted: &[Parameter]) -> Result<Self, Problem> {
        let named = || accepted.iter().filter(|known| **known != OTHERS);
        let mut params = Vec::new();
        for pair in query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let name = decode(name)?;
            let value = decode(value)?;
            if is_secret(&name, &value) {
                return Err(Problem::credential_in_query(&escaped(&name)));
            }
            if !named().any(|known| known.name == name) {
                // A known name in another case is a mistake: ignoring `Filter` would return everything.
                if accepted.contains(&OTHERS) && !named().any(|known| known.name.eq_ignore_ascii_case(&name))
                {
                    continue;
                }
                return Err(Problem::unsupported_parameter(&escaped(&name)));
            }
            if params.iter().any(|(known, _)| *known == name) {
                return Err(Problem::invalid_parameter(&name, "send it only once"));
            }
            params.push((name, value));
            if params.len() > PARAMETERS_MAX {
                return Err(Problem::malformed("the address has too many parameters"));
            }
        }
        Ok(Self(params))
    }

    /// Returns the text of a parameter.
    pub fn text(&self, parameter: Parameter) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == parameter.name).map(|(_, value)| value.as_str())
    }

    /// Returns a parsed parameter.
    ///
    /// # Errors
    /// 400 with the parameter's name, if it is invalid.
    pub fn get<T>(&self, parameter: Parameter) -> Result<Option<T>, Problem>
    where
        T: FromStr,
        T::Err: Display,
    {
        self.text(parameter)
            .map(|text| {
                text.parse()
                    .map_err(|error: T::Err| Problem::invalid_parameter(parameter.name, error.to_string()))
            })
            .transpose()
    }

    /// Returns a parameter that is a whole number from 0 on.
    ///
    /// # Errors
    /// 400 with the parameter's name, if it is no such number or too large.
    pub fn number<T: FromStr>(&self, parameter: Parameter) -> Result<Option<T>, Problem> {
        let Some(text) = self.text(parameter) else { return Ok(None) };
        match parse_whole_number(text) {
            Some(number) => Ok(Some(number)),
            None => Err(Problem::invalid_parameter(parameter.name, "must be a whole number, 0 or more")),
        }
    }

    /// Returns a parameter that has one of several values.
    ///
    /// # Errors
    /// 400 with the parameter's name, if it has another value.
    pub fn one_of(&self, parameter: Parameter) -> Result<Option<&'static str>, Problem> {
        let Values::OneOf(values) = parameter.values else {
            tracing::error!(parameter.name, "a parameter is read as a choice, and is not declared as one");
            return Err(Problem::internal());
        };
        let Some(text) = self.text(parameter) else { return Ok(None) };
        match values.iter().find(|value| **value == text) {
            Some(value) => Ok(Some(value)),
            None => Err(Problem::invalid_parameter(
                parameter.name,
                format!("must be one of `{}`", values.join("`, `")),
            )),
        }
    }

    /// Returns whether a flag is `true`.
    ///
    /// # Errors
    /// As [`Self::one_of`].
    pub fn is_true(&self, flag: Parameter) -> Result<bool, Problem> {
        Ok(self.one_of(flag)? == Some("true"))
    }

    /// Returns all parameters but `limit` and `cursor`, in a fixed order. A cursor is bound to this text.
    pub fn filter(&self) -> String {
        let mut rest: Vec<_> =
            self.0.iter().filter(|(name, _)| name != CURSOR.name && name != LIMIT.name).collect();
        rest.sort();
        rest.iter().map(|(name, value)| format!("{}:{name}={}:{value};", name.len(), value.len())).collect()
    }
}

/// Parses a whole number that is written in digits alone, without a sign.
pub(crate) fn parse_whole_number<T: FromStr>(text: &str) -> Option<T> {
    text.parse().ok().filter(|_| text.bytes().all(|byte| byte.is_ascii_digit()))
}

fn is_secret(name: &str, value: &str) -> bool {
    SECRET_NAMES.contains(&name.to_ascii_lowercase().as_str())
        || SECRET_PREFIXES.iter().any(|prefix| value.starts_with(prefix))
}

fn decode(text: &str) -> Result<String, Problem> {
    let spaced = text.replace('+', " ");
    match percent_decode_str(&spaced).decode_utf8() {
        Ok(decoded) => Ok(decoded.into_owned()),
        Err(_) => Err(Problem::malformed("the address is not UTF-8")),
    }
}

fn escaped(text: &str) -> String {
    text.chars().take(64).flat_map(char::escape_debug).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str) -> Parameter {
        Parameter::text(name.to_owned().leak(), "")
    }

    fn parse(query: Option<&str>, accepted: &[&str]) -> Result<Params, Problem> {
        Params::parse(query, &accepted.iter().map(|name| named(name)).collect::<Vec<_>>())
    }

    #[test]
    fn only_named_parameters_are_accepted_once() {
        let params = parse(Some("limit=5&type=a%2Fb+c"), &["limit", "type"]).unwrap();
        assert_eq!(
            (params.text(named("type")), params.number::<u16>(named("limit")).unwrap()),
            (Some("a/b c"), Some(5))
        );
        for (query, code) in [
            ("as_of=5", "unsupported_parameter"),
            ("limit=1&limit=2", "invalid_parameter"),
            ("token=x", "credential_in_query"),
            ("limit=cht_abc", "credential_in_query"),
            ("type=%ff", "malformed"),
        ] {
            assert_eq!(parse(Some(query), &["limit", "type"]).unwrap_err().code(), code, "{query}");
        }
    }

    #[test]
    fn unknown_parameters_are_ignored_where_allowed() {
        let accepted = ["code", "state", "*"];
        let params = parse(Some("code=a&session_state=b&*=c&state=d&code2=e"), &accepted).unwrap();
        assert_eq!(
            (params.text(named("code")), params.text(named("state")), params.text(named("*"))),
            (Some("a"), Some("d"), None)
        );
        assert_eq!(params.text(named("session_state")), None);
        for (query, code) in [("code=a&code=b", "invalid_parameter"), ("token=x", "credential_in_query")] {
            assert_eq!(parse(Some(query), &accepted).unwrap_err().code(), code, "{query}");
        }
        assert_eq!(parse(Some("*=1"), &["code"]).unwrap_err().code(), "unsupported_parameter");
    }

    #[test]
    fn invalid_number_has_an_error_of_the_api() {
        for text in ["abc", "-1", "+1", "1.5", "", "99999"] {
            let params = parse(Some(&format!("after={text}")), &["after"]).unwrap();
            let message = format!("{:?}", params.number::<u16>(named("after")).unwrap_err());
            assert!(message.contains("whole number"), "{message}");
        }
    }

    #[test]
    fn filter_depends_on_values_but_not_order() {
        let filter = |q: &str| parse(Some(q), &["a", "b", "limit", "cursor"]).unwrap().filter();
        assert_eq!(filter("a=1&b=2&limit=5"), filter("b=2&a=1&cursor=x"));
        assert_ne!(filter("a=1&b=2"), filter("a=2&b=1"));
        assert_ne!(filter("a=1%3B1%3Ab%3D1%3A2"), filter("a=1&b=2"));
    }

    #[test]
    fn query_with_too_many_parameters_is_refused() {
        let began = std::time::Instant::now();
        for size in std::iter::successors(Some(1_usize), |size| Some(size * 2)).take(17) {
            let many: Vec<String> = (0..size).map(|number| format!("q{number}=x")).collect();
            let names: Vec<String> = (0..size).map(|number| format!("q{number}")).collect();
            let accepted: Vec<&str> = names.iter().map(String::as_str).collect();
            let read = parse(Some(&many.join("&")), &accepted);
            assert_eq!(read.is_ok(), size <= PARAMETERS_MAX, "{size}");
            for (unit, is_valid) in [("a", true), ("+", true), ("%41", true), ("%C3", false), ("&", true)] {
                let query = format!("q={}", unit.repeat(size));
                assert_eq!(parse(Some(&query), &["q"]).is_ok(), is_valid, "{unit} {size} times");
            }
        }
        assert!(began.elapsed() < std::time::Duration::from_secs(5), "{:?}", began.elapsed());
    }

    #[test]
    fn different_queries_have_different_filters() {
        let values = ["", "a", "1:b=1:a;", ";", "1:a", "0:;1:b=0:", "\0", "b=a", "1:a;1:b=1:a"];
        let mut seen = std::collections::HashMap::new();
        for a in [None].into_iter().chain(values.map(Some)) {
            for b in [None].into_iter().chain(values.map(Some)) {
                let named = [("a", a), ("b", b)];
                let params =
                    named.iter().filter_map(|(name, value)| Some(((*name).to_owned(), (*value)?.to_owned())));
                let known = seen.insert(Params(params.collect()).filter(), (a, b));
                assert_eq!(known, None, "the same as {a:?} {b:?}");
            }
        }
    }
}
