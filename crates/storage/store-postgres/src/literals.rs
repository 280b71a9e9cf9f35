//! Values in the text of a statement. The driver sends several statements in one round trip only if they have no
//! parameters. Every text and all bytes are written as hexadecimal digits, so no value can be taken for SQL.

use crate::statement::Statement;
use charter_store::StoreError;
use sqlx::{Encode, Postgres, Type};
use uuid::Uuid;

/// Takes the values of a statement, in the order of its parameters.
pub(crate) trait Parameters: Sized {
    fn of(sql: &'static str) -> Self;

    fn bind<'t>(
        self,
        value: impl Encode<'t, Postgres> + Type<Postgres> + Literal,
    ) -> Result<Self, StoreError>;
}

impl Parameters for Statement {
    fn of(sql: &'static str) -> Self {
        Self::new(sql)
    }

    fn bind<'t>(
        self,
        value: impl Encode<'t, Postgres> + Type<Postgres> + Literal,
    ) -> Result<Self, StoreError> {
        self.with(value)
    }
}

/// A statement whose values become part of its text.
pub(crate) struct Inlined {
    sql: &'static str,
    literals: Vec<String>,
}

impl Parameters for Inlined {
    fn of(sql: &'static str) -> Self {
        Self { sql, literals: Vec::new() }
    }

    fn bind<'t>(
        mut self,
        value: impl Encode<'t, Postgres> + Type<Postgres> + Literal,
    ) -> Result<Self, StoreError> {
        self.literals.push(value.literal());
        Ok(self)
    }
}

impl Inlined {
    pub(crate) fn text(&self) -> String {
        let mut text = self.sql.to_owned();
        // The last parameter comes first, because `$1` is also the beginning of `$10`.
        for (index, literal) in self.literals.iter().enumerate().rev() {
            text = text.replace(&format!("${}", index + 1), &format!("({literal})"));
        }
        text
    }
}

/// A value as an expression of SQL. The statement gives the type of an array.
pub(crate) trait Literal {
    fn literal(&self) -> String;
}

impl Literal for i64 {
    fn literal(&self) -> String {
        self.to_string()
    }
}

impl Literal for i32 {
    fn literal(&self) -> String {
        self.to_string()
    }
}

impl Literal for bool {
    fn literal(&self) -> String {
        self.to_string()
    }
}

impl Literal for Uuid {
    fn literal(&self) -> String {
        format!("'{self}'::uuid")
    }
}

impl Literal for &[u8] {
    fn literal(&self) -> String {
        format!("decode('{}', 'hex')", hex::encode(self))
    }
}

impl Literal for Vec<u8> {
    fn literal(&self) -> String {
        self.as_slice().literal()
    }
}

impl Literal for &str {
    fn literal(&self) -> String {
        format!("convert_from({}, 'UTF8')", self.as_bytes().literal())
    }
}

impl<T: Literal> Literal for Option<T> {
    fn literal(&self) -> String {
        self.as_ref().map_or_else(|| "NULL".to_owned(), Literal::literal)
    }
}

impl<T: Literal> Literal for Vec<T> {
    fn literal(&self) -> String {
        let items: Vec<_> = self.iter().map(Literal::literal).collect();
        format!("ARRAY[{}]", items.join(","))
    }
}
