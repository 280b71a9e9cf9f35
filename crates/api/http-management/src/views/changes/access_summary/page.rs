//! Which lines of a summary a request asks for, and how long their lists may be.

const LINES_DEFAULT: u32 = 50;
pub(crate) const LINES_MAX: u32 = 500;
pub(crate) const FIRST_LINE_MAX: u32 = 100_000_000;
const NAMES_DEFAULT: u32 = 20;
pub(crate) const NAMES_MAX: u32 = 1_000;
/// Limits the size of a response.
const NAMES_OF_PAGE_MAX: u32 = 10_000;

#[derive(Debug, Clone, Copy)]
pub(crate) struct SummaryPage {
    pub(super) first_line: usize,
    pub(super) lines_max: usize,
    /// The most users, places, exceptions and causes that a line lists, each.
    pub(super) names_max: usize,
}

/// A parameter that is out of its range.
pub(crate) struct InvalidPage {
    pub(crate) name: &'static str,
    pub(crate) detail: String,
}

impl Default for SummaryPage {
    fn default() -> Self {
        Self { first_line: 0, lines_max: LINES_DEFAULT as usize, names_max: NAMES_DEFAULT as usize }
    }
}

impl SummaryPage {
    /// Checks the parameters `lines_from`, `lines` and `names`. Long lists make the default page shorter.
    pub(crate) fn new(
        first: Option<u32>,
        lines: Option<u32>,
        names: Option<u32>,
    ) -> Result<Self, InvalidPage> {
        let first = first.unwrap_or(0);
        if first > FIRST_LINE_MAX {
            return Err(InvalidPage { name: "lines_from", detail: format!("must be 0 to {FIRST_LINE_MAX}") });
        }
        let names = names.unwrap_or(NAMES_DEFAULT);
        if !(1..=NAMES_MAX).contains(&names) {
            return Err(InvalidPage { name: "names", detail: format!("must be 1 to {NAMES_MAX}") });
        }
        let lines_max = LINES_MAX.min(NAMES_OF_PAGE_MAX / names);
        let lines = lines.unwrap_or(LINES_DEFAULT.min(lines_max));
        if lines > lines_max {
            let detail = format!("must be 0 to {lines_max} with {names} names a list");
            return Err(InvalidPage { name: "lines", detail });
        }
        Ok(Self { first_line: first as usize, lines_max: lines as usize, names_max: names as usize })
    }
}
