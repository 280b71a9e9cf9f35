//! The paths of resources. A user refers to their groups by these, and a group to its members.

use crate::ROOT;
use std::fmt::Display;

pub(crate) fn of_user(id: impl Display) -> String {
    format!("{ROOT}/Users/{id}")
}

pub(crate) fn of_group(id: impl Display) -> String {
    format!("{ROOT}/Groups/{id}")
}
