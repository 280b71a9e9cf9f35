//! Declares a query parameter. The row of a route lists its parameters, the handler reads through them, and the API
//! document describes them.

/// The most rows of a page.
pub const PAGE_ROWS_MAX: usize = 500;

/// The most items on a page of a list.
pub const LIMIT: Parameter =
    Parameter::number("limit", 1, Some(PAGE_ROWS_MAX as i64), "The most items on a page. The default is 100");
/// Where a page of a list begins.
pub const CURSOR: Parameter = Parameter::text("cursor", "The value of `next` from the previous page");
/// Selects a historical state. The middleware reads it, so a handler needs no code for it.
pub const AS_OF: Parameter = Parameter::text(
    "as_of",
    "An earlier offset or RFC 3339 time. The response then shows the state at that point. The only permission \
     needed is `core.audit.read`",
);
/// A route that lists this ignores unknown parameters, as some standards require.
pub const OTHERS: Parameter = Parameter::text("*", "");

/// A query parameter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Parameter {
    pub name: &'static str,
    pub description: &'static str,
    pub values: Values,
    /// Whether the handler refuses a request without it.
    pub is_required: bool,
}

/// What a parameter may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Values {
    Text,
    /// Any whole number, also below 0.
    Integer,
    /// A whole number within bounds, which the handler enforces.
    Number {
        minimum: i64,
        maximum: Option<i64>,
    },
    OneOf(&'static [&'static str]),
}

impl Parameter {
    pub const fn text(name: &'static str, description: &'static str) -> Self {
        Self { name, description, values: Values::Text, is_required: false }
    }

    pub const fn integer(name: &'static str, description: &'static str) -> Self {
        Self { values: Values::Integer, ..Self::text(name, description) }
    }

    pub const fn number(
        name: &'static str,
        minimum: i64,
        maximum: Option<i64>,
        description: &'static str,
    ) -> Self {
        Self { values: Values::Number { minimum, maximum }, ..Self::text(name, description) }
    }

    pub const fn one_of(
        name: &'static str,
        values: &'static [&'static str],
        description: &'static str,
    ) -> Self {
        Self { values: Values::OneOf(values), ..Self::text(name, description) }
    }

    /// Declares a parameter that is `true` or `false`.
    pub const fn flag(name: &'static str, description: &'static str) -> Self {
        Self::one_of(name, &["true", "false"], description)
    }

    #[must_use]
    pub const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// Returns the same parameter as another route describes it.
    #[must_use]
    pub const fn described(self, description: &'static str) -> Self {
        Self { description, ..self }
    }
}

/// Returns the `as_str` of each value in the `ALL` of an enumeration, for [`Parameter::one_of`].
#[macro_export]
macro_rules! names_of {
    ($all:expr) => {
        $crate::names_of!($all, |value| value.as_str())
    };
    ($all:expr, |$value:pat_param| $name:expr) => {
        &const {
            // A constant can't be computed with an iterator.
            let mut names = [""; $all.len()];
            let mut free: &mut [&str] = &mut names;
            let mut values = $all.as_slice();
            while let [$value, later_values @ ..] = values {
                let [name, later_names @ ..] = free else { break };
                *name = $name;
                free = later_names;
                values = later_values;
            }
            names
        }
    };
}
