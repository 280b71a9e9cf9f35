//! Converts views of the policy to API responses. What a caller may see is checked here, next to the conversion.

mod ceilings;
mod decisions;
mod deprecations;
mod evaluate;
mod folders;
mod lists;
mod objects;
mod resources;
mod user_names;

pub use ceilings::{can_see_ceiling, ceiling};
pub use decisions::{
    allowed_user, decision, decision_reason, effective_permission, permission_state, summary,
};
pub use deprecations::deprecation_warnings;
pub use evaluate::{
    Checked, QuestionSubject, Questions, StatedRow, decision_for_stranger, decision_without_token, effective,
    question_object, question_subject, question_type, require_for_objects, require_in_catalog,
};
pub use folders::Folders;
pub use lists::{
    AllowedObjectsPage, GrantFilter, allowed_objects, grants as list_grants, objects, objects_in,
    readable_objects, scan,
};
pub use objects::{external_id, object_path, object_ref, scope_ref};
pub use resources::{
    as_user, can_see_grant, denies, grant, grants, group_ref, home_ref, parse_grant_id, permission, role,
    role_ref, subject_ref, user, user_ref, user_without_profile,
};
pub use user_names::{UserNames, printed_name};
