//! Projections in tables: rows and checkpoints, generations, pages, operations.

mod generations;
mod listing;
mod operations;
mod rows;
mod samples;

use crate::{Case, cases};

cases! {
    TABLE_CASES:
    "a new generation is empty, at offset 0 and not active" => rows::begins_empty,
    "every value is read back equal" => rows::every_value,
    "rows and checkpoint change together" => rows::together,
    "changes from another checkpoint change nothing" => rows::compares_and_sets,
    "only one of several workers at a checkpoint succeeds" => rows::one_worker_wins,
    "an invalid row is reported as such, and nothing of its call is stored" => rows::refuses_rows,
    "changes of an unknown table are refused" => rows::refuses_no_table,
    "a large call is stored completely" => rows::large,
    "many new rows keep their values, and replace those that exist" => rows::inserted,
    "random changes of rows agree with a naive model" => rows::random_changes,
    "generations are numbered, and no number is reused" => generations::numbered,
    "a removed generation accepts and returns nothing" => generations::removed,
    "one generation is active, and readers never go back" => generations::activated,
    "an active generation is retired, and then none is active" => generations::retired,
    "tables of another version are not read" => generations::another_version,
    "a later version is read beside the active one, once it is indexed" => generations::later_version,
    "secondary indexes are created once" => generations::indexed,
    "a fault is recorded and cleared" => generations::faults,
    "digests depend on the rows, not on their order" => generations::digests,
    "a reader sees one generation at one checkpoint, while rows change and generations switch" => generations::never_a_mixture,
    "a search text is literal" => listing::search_is_literal,
    "rows are selected by very many ids" => listing::one_of,
    "an unknown column is refused" => listing::refuses_unknown_columns,
    "a page has its limit" => listing::limits,
    "random queries agree with filtering and sorting a list" => listing::agrees_with_a_list,
    "operations are listed, newest first" => operations::listed,
    "an operation begins unless an unseen one is running" => operations::begun,
    "only one of several concurrent operations begins" => operations::one_is_begun,
    "an operation leaves a state only once" => operations::moved_once,
    "a progress update does not undo a final state" => operations::progress_undoes_nothing,
    "only the newest finished operations are retained" => operations::newest_retained,
    "an operation over its limits is refused" => operations::refused,
}
