//! What a refusal advises. Following the advice must lead to success, so it names every obstacle that is known.

use charter_events::CorePermission;

/// Who can do what a caller may not, because the caller lacks the permissions that the change gives or takes.
pub(crate) const ASK_A_HOLDER: &str = "Ask an administrator, or another user who has these permissions";
/// The same for a caller who has the permissions, but not for long enough.
pub(crate) const ASK_A_LASTING_HOLDER: &str =
    "Ask an administrator, or another user who has these permissions for long enough";

/// Returns the advice for a caller who lacks a permission, if getting that permission alone would often not help.
pub fn advice_for_missing(permission: &str) -> Option<&'static str> {
    let advice = [
        (
            CorePermission::GroupManage,
            "ask a manager of the group or an administrator to make the change. To add a member yourself, you would \
             also need the permissions that the group gives",
        ),
        (
            CorePermission::ObjectTransfer,
            "ask the owner or an administrator to make the transfer, which needs all permissions on the object. A \
             manager of a home can instead remove the owner from that home, with an heir",
        ),
        (
            CorePermission::AuditRead,
            "ask an administrator for it. To read the whole history or to undo a change, you need it platform-wide",
        ),
    ];
    advice.into_iter().find(|(key, _)| key.as_str() == permission).map(|(_, text)| text)
}
