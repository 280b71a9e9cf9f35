//! Access reviews: owners keep or revoke each grant, membership and eligibility of a scope, by a date.
//!
//! The events of a review are numbered by `step`, from its start, which is step 0, to its close. So a reader who has
//! only those can tell that none is missing.

use crate::{
    AccessReviewId, Affects, CeilingSet, ChildTypes, Content, Effect, EligibilityId, GrantId, GroupId, Hash,
    RoleId, Scope, Subject, Timestamp, UserId, registry::payload,
};
use serde::{Deserialize, Serialize};

payload! {
    /// An administrator started a review. The same command lists its items.
    AccessReviewStarted {
        /// The id.
        review: AccessReviewId,
        /// What its reviewers know it by.
        name: String,
        /// The administrator.
        by: UserId,
        /// What it covers.
        scope: Scope,
        /// From this time on it takes no answers.
        due_at: Timestamp,
        /// Whether it leaves out what is granted below the scope.
        only_scope: bool,
        /// Whether it leaves out what was kept before and has not changed.
        only_changed: bool,
        /// Whether allows without an answer are revoked at `due_at`.
        revoke_unanswered: bool,
        /// How many items it has.
        items: u32,
        /// How many items `only_changed` left out.
        left_out: u32,
    }
}

payload! {
    /// A review got other terms than the usual ones, at its start or later.
    AccessReviewTermsSet {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The administrator.
        by: UserId,
        /// From this time on it takes no answers. This replaces its earlier date.
        due_at: Timestamp,
        /// The users whom its items wait for before the owners, in this order.
        reviewers: Vec<UserId>,
        /// Whether it leaves out the memberships of groups.
        without_memberships: bool,
        /// Whether the server starts the same review again a quarter after its start.
        repeats: bool,
        /// The review that it repeats; null if an administrator started it.
        follows: Option<AccessReviewId>,
    }
}

payload! {
    /// A grant as it was when a review started.
    ReviewedGrant {
        /// The id.
        grant: GrantId,
        /// Whom it is for.
        subject: Subject,
        /// The role or the permissions.
        content: Content,
        /// Where it applies.
        scope: Scope,
        /// Whether it allows or denies.
        effect: Effect,
        /// The levels of a folder that it applies to.
        affects: Affects,
        /// The kinds of objects below a folder that it applies to.
        child_types: ChildTypes,
        /// When it begins; null if it applied at once.
        not_before: Option<Timestamp>,
        /// When it ends; null for no end.
        expires_at: Option<Timestamp>,
    }
}

payload! {
    /// An eligibility as it was when a review started.
    ReviewedEligibility {
        /// The id.
        eligibility: EligibilityId,
        /// Who may escalate.
        subject: Subject,
        /// To which role.
        role: RoleId,
        /// Where.
        scope: Scope,
    }
}

payload! {
    /// A user's membership of a group.
    #[derive(Copy, PartialOrd, Ord)]
    ReviewedMembership {
        /// The group.
        group: GroupId,
        /// The member.
        user: UserId,
    }
}

/// What a reviewer keeps or revokes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReviewedAccess {
    /// An allow or a deny.
    Grant(ReviewedGrant),
    /// The right to escalate to a role.
    Eligibility(ReviewedEligibility),
    /// A membership.
    Membership(ReviewedMembership),
}

impl ReviewedAccess {
    /// Returns who has it.
    pub const fn subject(&self) -> Subject {
        match self {
            Self::Grant(it) => it.subject,
            Self::Eligibility(it) => it.subject,
            Self::Membership(it) => Subject::User(it.user),
        }
    }

    /// Returns where it is managed. For a membership that is the platform.
    pub const fn scope(&self) -> Scope {
        match self {
            Self::Grant(it) => it.scope,
            Self::Eligibility(it) => it.scope,
            Self::Membership(_) => Scope::Global,
        }
    }
}

/// How an item compares with the last review that listed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum SinceLastReview {
    /// There is none, or that did not keep it.
    New,
    /// It was kept, with another fingerprint.
    Changed,
    /// It is as it was kept.
    Unchanged,
}

payload! {
    /// One question of a review.
    ReviewItem {
        /// Its number in the review, from 1.
        number: u32,
        /// The grant, eligibility or membership.
        access: ReviewedAccess,
        /// A hash of what it gave to whom, which the next review compares.
        fingerprint: Hash,
        /// How it compares with its last review.
        since_last: SinceLastReview,
    }
}

payload! {
    /// The next items of a review that is being started. Memberships come last, sorted by group and user.
    AccessReviewItemsListed {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The items, in the order of their numbers.
        items: Vec<ReviewItem>,
    }
}

payload! {
    /// A reviewer kept or revoked items. The same command has the revocations.
    AccessReviewAnswered {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The reviewer.
        by: UserId,
        /// The numbers of the items that they kept.
        kept: Vec<u32>,
        /// The numbers of the items that they revoked.
        revoked: Vec<u32>,
        /// What they wrote; it may be empty.
        note: String,
    }
}

payload! {
    /// The server began to remind the reviewers of open items. It does not say that an e-mail arrived.
    AccessReviewReminded {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
    }
}

payload! {
    /// An item that had no answer, and stayed.
    UnansweredItem {
        /// Its number.
        item: u32,
        /// Why it was not revoked: `closed_early`, `closed_late`, `lifts_deny`, `no_reviewer`, or the code with which
        /// the starter was refused. Null if the review revokes nothing by itself.
        cause: Option<String>,
    }
}

payload! {
    /// What became of items without an answer when a review ended. The same command has the revocations.
    AccessReviewSettled {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The numbers of those that had ended in another way.
        ended: Vec<u32>,
        /// The numbers of those that were revoked, with the permissions of the review's starter.
        revoked: Vec<u32>,
        /// Those that stayed.
        unanswered: Vec<UnansweredItem>,
    }
}

/// What gives a subject some of the access of an item.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum AccessSource {
    /// An allow, which may begin later.
    Grant(GrantId),
    /// The right to escalate.
    Eligibility(EligibilityId),
    /// The user has joined the same group again.
    Membership(GroupId),
}

impl std::fmt::Display for AccessSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Grant(id) => write!(f, "grant:{id}"),
            Self::Eligibility(id) => write!(f, "eligibility:{id}"),
            Self::Membership(id) => write!(f, "group:{id}"),
        }
    }
}

payload! {
    /// An ended or revoked item whose access is not known to be gone.
    ItemWithAccess {
        /// Its number.
        item: u32,
        /// The first sources of the access. Without any, it is not known whether the access remains.
        sources: Vec<AccessSource>,
        /// For the item of a group: how many members keep some of the access. Null if they were not all checked.
        members: Option<u32>,
    }
}

payload! {
    /// The close of a review checked who still has the access of its ended and revoked items, and which roles have
    /// grown. A long list takes several events.
    AccessReviewChecked {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The items whose subject may still have some of their access.
        still_has: Vec<ItemWithAccess>,
        /// The numbers of the kept items whose role has gained permissions since the start.
        role_grew: Vec<u32>,
    }
}

payload! {
    /// These ceilings were in force in the scope of a review when it was closed. A long list takes several events.
    AccessReviewCeilingsListed {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The terms of each ceiling.
        ceilings: Vec<CeilingSet>,
    }
}

payload! {
    /// A review ended. Each item is answered or settled, and no event of it follows.
    AccessReviewClosed {
        /// The review.
        review: AccessReviewId,
        /// The number of this event in the review.
        step: u32,
        /// The administrator who closed it early; null at its date.
        by: Option<UserId>,
    }
}

impl super::AccessReviewEvent<'_> {
    /// Returns the review that the event is about.
    pub const fn review(self) -> AccessReviewId {
        match self {
            Self::Started(e) => e.review,
            Self::ItemsListed(e) => e.review,
            Self::Answered(e) => e.review,
            Self::TermsSet(e) => e.review,
            Self::Reminded(e) => e.review,
            Self::Settled(e) => e.review,
            Self::Checked(e) => e.review,
            Self::CeilingsListed(e) => e.review,
            Self::Closed(e) => e.review,
        }
    }

    /// Returns the number of the event in its review.
    pub const fn step(self) -> u32 {
        match self {
            Self::Started(_) => 0,
            Self::ItemsListed(e) => e.step,
            Self::Answered(e) => e.step,
            Self::TermsSet(e) => e.step,
            Self::Reminded(e) => e.step,
            Self::Settled(e) => e.step,
            Self::Checked(e) => e.step,
            Self::CeilingsListed(e) => e.step,
            Self::Closed(e) => e.step,
        }
    }
}
