//! Declares error codes in tables. The responses, the API document and the manual all take a code from its row.
//!
//! Must not contain a code: each crate declares the codes of its own errors.

/// An error code with its HTTP status. The name is part of the API, so it is never changed or reused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ErrorCode {
    status: u16,
    name: &'static str,
    meaning: &'static str,
}

impl ErrorCode {
    /// Only a table calls this function. A code that is made elsewhere would be missing from the manual.
    #[doc(hidden)]
    pub const fn of_row(status: u16, name: &'static str, meaning: &'static str) -> Self {
        assert!(matches!(status, 400..600), "an error has a status from 400 to 599");
        Self { status, name, meaning: meaning.trim_ascii() }
    }

    pub const fn status(self) -> u16 {
        self.status
    }

    /// Returns the code as clients see it.
    pub const fn name(self) -> &'static str {
        self.name
    }

    /// Returns the manual's text about the code. Its links are relative to `docs/reference`.
    pub const fn meaning(self) -> &'static str {
        self.meaning
    }

    /// Returns the code for a protocol that reports it with another status than the API does.
    #[must_use]
    pub const fn with_status(self, status: u16) -> Self {
        Self::of_row(status, self.name, self.meaning)
    }
}

/// Codes that the manual lists under one heading. Several tables may have the same heading.
#[derive(Debug, Clone, Copy)]
pub struct CodeTable {
    pub heading: &'static str,
    pub codes: &'static [ErrorCode],
}

/// Declares a [`CodeTable`], and a constant for each of its rows. The comment above a row is the code's meaning.
#[macro_export]
macro_rules! error_codes {
    (
        $visibility:vis $table:ident under $heading:literal;
        $($(#[doc = $meaning:literal])+ $constant:ident $status:literal $name:literal;)+
    ) => {
        $visibility const $table: $crate::CodeTable = $crate::CodeTable { heading: $heading, codes: &[$($constant),+] };
        $(
            $(#[doc = $meaning])+
            $visibility const $constant: $crate::ErrorCode =
                $crate::ErrorCode::of_row($status, $name, concat!($($meaning),+));
        )+
    };
}

#[cfg(test)]
mod tests {
    error_codes! {
        pub(crate) CODES under "Doors";

        /// The door is locked.
        /// Ask for the key.
        LOCKED 423 "locked";
    }

    #[test]
    fn row_gives_the_status_the_name_and_the_whole_comment() {
        assert_eq!(CODES.heading, "Doors");
        assert_eq!(CODES.codes, [LOCKED]);
        assert_eq!(LOCKED.status(), 423);
        assert_eq!(LOCKED.name(), "locked");
        assert_eq!(LOCKED.meaning(), "The door is locked. Ask for the key.");
    }
}
