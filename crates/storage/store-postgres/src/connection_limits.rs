//! How many connections a server opens for each purpose.

pub(crate) const READERS_MAX: usize = 6;
pub(crate) const QUICK_READS_MAX: usize = 2;
pub(crate) const CREDENTIALS_MAX: usize = 4;
pub(crate) const SEARCHES_MAX: usize = 3;
pub(crate) const METADATA_CONNECTIONS_MAX: usize = 2;
/// One updates the tables, one rebuilds them, one compares them, one stores their progress.
pub(crate) const TABLES_MAX: usize = 4;
/// The most connections of one server, including those of the writer, the notifier, the listener and three leaderships.
pub(crate) const CONNECTIONS_MAX: usize = READERS_MAX
    + QUICK_READS_MAX
    + CREDENTIALS_MAX
    + SEARCHES_MAX
    + METADATA_CONNECTIONS_MAX
    + TABLES_MAX
    + 6;
