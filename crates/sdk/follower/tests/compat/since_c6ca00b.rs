//! What c6ca00b offered in addition, as far as the lists in `tests/compat` can't describe it: which types the
//! follower's exports mean, and the items that macros write.

use charter_events::{CeilingId, GrantId};
use charter_follower::{FilterError, FilterQuery, FilterReader, ListFilter, ObjectId, PermissionKey, UserId};
use serde::{Serialize, de::DeserializeOwned};
use std::{fmt::Display, hash::Hash, str::FromStr};

fn follower_exports_the_types_of_a_filter() {
    let _: Option<FilterError> = None::<charter_policy::FilterError>;
    let _: Option<FilterQuery<'_>> = None::<charter_policy::FilterQuery<'_>>;
    let _: Option<FilterReader<'_>> = None::<charter_policy::FilterReader<'_>>;
    let _: Option<ListFilter<String>> = None::<charter_policy::ListFilter<String>>;
}

fn is_text<T: Display + FromStr + Serialize + DeserializeOwned>() {}

fn is_id<T: Copy + Ord + Hash + Display + FromStr + Serialize + DeserializeOwned>(_: [T; 2]) {}

fn builds_ids_and_keys() {
    is_id([UserId::UNKNOWN, UserId::new(UserId::from_u128(1).as_uuid())]);
    is_id([ObjectId::UNKNOWN, ObjectId::new(ObjectId::from_u128(1).as_uuid())]);
    is_id([GrantId::UNKNOWN, GrantId::new(GrantId::from_u128(1).as_uuid())]);
    is_id([CeilingId::UNKNOWN, CeilingId::new(CeilingId::from_u128(1).as_uuid())]);
    is_text::<PermissionKey>();
}

fn matches_every_error_of_a_filter(error: &FilterError) -> bool {
    match error {
        FilterError::UnknownPermission(_) | FilterError::UnknownObjectType | FilterError::NotAFolder => true,
        FilterError::TooLarge | FilterError::Unavailable(_) => false,
    }
}
