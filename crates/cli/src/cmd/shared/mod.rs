//! What verbs of several groups use. Nothing here knows a verb.

pub(crate) mod common;
pub(crate) mod eligible_access;
pub(crate) mod object_names;
pub(crate) mod summary_text;
pub(crate) mod table_layouts;
