//! Policy test files: their answers, and the errors in invalid files.

mod decisions;
mod refusals;
mod vectors;
