//! What verbs of several groups use. Nothing here knows a verb.

pub(crate) mod args;
pub(crate) mod decision_log_text;
pub(crate) mod documents;
pub(crate) mod eligibility_layouts;
pub(crate) mod eligible_access;
pub(crate) mod escalation_requests;
pub(crate) mod everyone;
pub(crate) mod heading;
pub(crate) mod links;
pub(crate) mod lists;
pub(crate) mod names;
pub(crate) mod object_names;
pub(crate) mod period_report;
pub(crate) mod place_verdict;
pub(crate) mod previews;
pub(crate) mod row_words;
pub(crate) mod summary_text;
pub(crate) mod table_layouts;
pub(crate) mod times;
pub(crate) mod values;
