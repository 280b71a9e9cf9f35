//! The state of a statement between its requests. The signed cursor carries all of it.

use crate::views::past_names::version_at;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use charter_api_types::{ComparedKind, ComparisonRequest, Withhold};
use charter_commands::{
    Code,
    goals::comparison::Kind,
    goals::{
        Goal, Withholding,
        comparison::{Completeness, SurplusPosition, ThingKey},
    },
};
use charter_events::{Hash, ObjectId, ObjectType, Offset, Scope, Timestamp};
use charter_http_core::{
    codes,
    digest::digest,
    problem::Problem,
    request_context::{AuthenticatedRequest, RequiredPermission},
    views,
};
use serde::{Deserialize, Serialize};

/// How long a statement may take. The application's data gets older while it is sent.
const STATEMENT_SECONDS_MAX: u32 = 3_600;
const NAMED_TYPES_MAX: usize = 100;
const SPARE_SECONDS_MAX: u32 = 300;
/// The most existing things that the items of one statement stand for.
const STATED_THINGS_MAX: usize = 5_000_000;
/// All receipts must fit into the body of the last request.
const RECEIPT_BYTES_MAX: usize = 3_500_000;
/// What a receipt takes in a body besides its text, also if it is tiny. This limits a statement to 35,000 pages.
const RECEIPT_OVERHEAD_BYTES: usize = 100;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Statement {
    /// The policy version at the beginning.
    pub(super) since: Offset,
    /// The hash of that version's event. A log that has lost the event gives its offset to another event.
    since_hash: Hash,
    ends_at: Timestamp,
    /// The number of restores in the log. After a restore, versions and keys stand for other things.
    restores: usize,
    pub(super) container: ObjectId,
    pub(super) split_by: Option<ObjectType>,
    pub(super) spared: Option<SparedTime>,
    types: Vec<ObjectType>,
    kinds: Vec<ComparedKind>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    withhold: Option<Withhold>,
    pub(super) dry_run: bool,
    pub(super) allow_empty: bool,
    /// Whether a dry run has found a role to create. A later item may name that role, although Charter lacks it.
    #[serde(default)]
    pub(super) has_new_role: bool,
    pub(super) item_count: usize,
    thing_count: usize,
    receipt_bytes: usize,
    /// A hash of all receipts so far.
    receipts_hash: String,
    /// The rank and the key of the last surplus that was reported.
    last_surplus: Option<(u32, u128)>,
}

/// The time around the beginning in which a transaction of the application may have been open.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct SparedTime {
    /// The policy version at the start of that time.
    pub(super) since: Offset,
    pub(super) until: Timestamp,
}

impl Statement {
    pub(super) async fn begin(
        request: &AuthenticatedRequest,
        sent: &ComparisonRequest,
    ) -> Result<Self, Problem> {
        let folder = request.widest_scope().object().ok_or_else(Problem::internal)?;
        let find = |text| request.object_ref(text, "container", &RequiredPermission::None);
        let container = sent.container.as_deref().map(find).transpose()?.unwrap_or(folder);
        if request.policy.object(container).is_none_or(|object| !object.is_container()) {
            return Err(Problem::invalid_member(Code::NotAFolder, "container", "holds no other objects"));
        }
        let mut kinds = Vec::new();
        for kind in sent.kinds.iter().flatten() {
            if !kinds.contains(kind) {
                kinds.push(*kind);
            }
        }
        if container != folder && kinds.contains(&ComparedKind::User) {
            let detail = "can have `user` only for the integration's folder, because users belong to no other container";
            return Err(Problem::invalid_member(codes::INVALID_VALUE, "kinds", detail));
        }
        let with_stored_types = |sent: &Withhold| {
            let stated_owners =
                stored_types(request, &sent.stated_owners).map_err(|it| it.with_field("withhold"))?;
            Ok::<_, Problem>(Withhold { stated_owners, ..*sent })
        };
        let since = request.policy.version();
        Ok(Self {
            since,
            since_hash: hash_at(request, since).await?.ok_or_else(Problem::unavailable)?,
            ends_at: request.now.plus_seconds(STATEMENT_SECONDS_MAX),
            restores: request.policy.restores().len(),
            container,
            split_by: sent.split_by.as_ref().map(|name| container_type(request, name)).transpose()?,
            spared: spared_time(request, sent.spare_seconds.unwrap_or_default()).await?,
            types: stored_types(request, sent.types.as_deref().unwrap_or_default())?,
            kinds,
            withhold: sent.withhold.as_ref().map(with_stored_types).transpose()?,
            dry_run: sent.dry_run.unwrap_or_default(),
            allow_empty: sent.allow_empty.unwrap_or_default(),
            has_new_role: false,
            item_count: 0,
            thing_count: 0,
            receipt_bytes: 0,
            receipts_hash: String::new(),
            last_surplus: None,
        })
    }

    /// The text is the state, a dot, and the signature that the cursors of lists have.
    pub(super) fn to_cursor(&self, request: &AuthenticatedRequest) -> Result<String, Problem> {
        let state = URL_SAFE_NO_PAD.encode(serde_json::to_vec(self).map_err(|_| Problem::internal())?);
        let signature = request.page_from_body(&[&state], None, None)?.current_cursor();
        Ok(format!("{state}.{signature}"))
    }

    pub(super) async fn from_cursor(request: &AuthenticatedRequest, cursor: &str) -> Result<Self, Problem> {
        let (state, signature) = cursor.split_once('.').ok_or_else(Problem::invalid_cursor)?;
        request.page_from_body(&[state], None, Some(signature))?;
        let bytes = URL_SAFE_NO_PAD.decode(state).map_err(|_| Problem::invalid_cursor())?;
        let statement: Self = serde_json::from_slice(&bytes).map_err(|_| Problem::invalid_cursor())?;
        let stale = |detail| Err(Problem::invalid_member(Code::Stale, "cursor", detail));
        if statement.ends_at <= request.now {
            return stale("is older than an hour: begin the comparison again");
        }
        if statement.restores != request.policy.restores().len() {
            return stale("is from before a restore: begin the comparison again");
        }
        if hash_at(request, statement.since).await? != Some(statement.since_hash) {
            return stale("is from before a loss of events: begin the comparison again");
        }
        Ok(statement)
    }

    pub(super) fn add_page(&mut self, items: usize, things: usize, receipt: &str) -> Result<(), Problem> {
        if self.last_surplus.is_some() {
            return Err(Problem::invalid_member(
                Code::InvalidState,
                "changes",
                "come after the end of the statement",
            ));
        }
        self.item_count += items;
        self.thing_count += things;
        self.receipt_bytes += receipt.len() + RECEIPT_OVERHEAD_BYTES;
        self.receipts_hash = hash_with(&self.receipts_hash, receipt);
        if self.thing_count > STATED_THINGS_MAX || self.receipt_bytes > RECEIPT_BYTES_MAX {
            let detail = "make the statement too large: compare each customer or container separately";
            return Err(Problem::invalid_member(Code::LimitExceeded, "changes", detail));
        }
        Ok(())
    }

    /// Requires the receipts of exactly the pages that led to this cursor. Otherwise stated things would be removed.
    pub(super) fn require_all_receipts(&self, receipts: &[String]) -> Result<(), Problem> {
        if receipts.iter().fold(String::new(), |hash, receipt| hash_with(&hash, receipt))
            == self.receipts_hash
        {
            return Ok(());
        }
        let detail = "must be the receipts of all pages before this cursor, in order";
        Err(Problem::invalid_member(codes::INVALID_VALUE, "receipts", detail))
    }

    pub(super) fn completeness(&self, request: &AuthenticatedRequest) -> Result<Completeness, Problem> {
        if !request.reaches(Scope::Object(self.container)) {
            return Err(Problem::invalid_member(Code::Stale, "cursor", "is about a container that is gone"));
        }
        let kinds = self.kinds.iter().copied().map(to_kind).collect();
        let split_by = self.split_by.clone();
        Ok(Completeness {
            container: self.container,
            types: self.types.clone(),
            kinds,
            split_by,
            has_denies_of_deleted_users: self.spared.is_some(),
        })
    }

    /// Returns the goal that takes the place of an item's goal in this statement.
    pub(super) fn goal_for(&self, goal: Goal) -> Goal {
        match (&goal, self.withhold.clone()) {
            (Goal::NoUser(_) | Goal::NoCustomer(_), Some(Withhold { grants, members, stated_owners })) => {
                Goal::Absent {
                    removal: Box::new(goal),
                    withholding: Withholding { grants, members, stated_owners },
                }
            }
            _ => goal,
        }
    }

    pub(super) const fn withholds(&self) -> bool {
        self.withhold.is_some()
    }

    pub(super) fn has_all_users(&self) -> bool {
        self.kinds.contains(&ComparedKind::User)
    }

    pub(super) fn last_surplus(&self) -> Option<SurplusPosition> {
        self.last_surplus.map(|(rank, key)| SurplusPosition { rank, key: ThingKey(key) })
    }

    pub(super) fn after_surplus(&self, last: SurplusPosition) -> Self {
        Self { last_surplus: Some((last.rank, last.key.0)), ..self.clone() }
    }
}

async fn spared_time(request: &AuthenticatedRequest, seconds: u32) -> Result<Option<SparedTime>, Problem> {
    if seconds > SPARE_SECONDS_MAX {
        let detail = format!("must be at most {SPARE_SECONDS_MAX}");
        return Err(Problem::invalid_member(codes::INVALID_VALUE, "spare_seconds", detail));
    }
    if seconds == 0 {
        return Ok(None);
    }
    let start = request.now.saturating_add_micros(-i64::from(seconds) * 1_000_000);
    let since = version_at(request, start).await?.min(request.policy.version());
    Ok(Some(SparedTime { since, until: request.now.plus_seconds(seconds) }))
}

fn container_type(request: &AuthenticatedRequest, name: &ObjectType) -> Result<ObjectType, Problem> {
    let stored = views::question_type(request, name.as_str()).map_err(|it| it.with_field("split_by"))?;
    if !request.policy.is_container_type(stored.as_str()) {
        let detail = format!("`{name}` is no container type, so its objects hold no other objects");
        return Err(Problem::invalid_member(Code::NotAFolder, "split_by", detail));
    }
    Ok(stored)
}

/// Returns `None` if the log ends before this offset.
pub(in crate::routes) async fn hash_at(
    request: &AuthenticatedRequest,
    offset: Offset,
) -> Result<Option<Hash>, Problem> {
    let before = Offset::new(offset.get().saturating_sub(1)).unwrap_or_default();
    Ok(request.app.control.store().hashes(before, 1).await?.first().copied())
}

fn hash_with(earlier: &str, receipt: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest(&[earlier.as_bytes(), receipt.as_bytes()]))
}

fn stored_types(request: &AuthenticatedRequest, names: &[ObjectType]) -> Result<Vec<ObjectType>, Problem> {
    if names.len() > NAMED_TYPES_MAX {
        let detail = format!("must have at most {NAMED_TYPES_MAX} types");
        return Err(Problem::invalid_member(Code::LimitExceeded, "types", detail));
    }
    let stored =
        |name: &ObjectType| views::question_type(request, name.as_str()).map_err(|it| it.with_field("types"));
    names.iter().map(stored).collect()
}

const fn to_kind(kind: ComparedKind) -> Kind {
    match kind {
        ComparedKind::User => Kind::User,
        ComparedKind::Group => Kind::Group,
        ComparedKind::Member => Kind::Member,
        ComparedKind::Role => Kind::Role,
        ComparedKind::Grant => Kind::Grant,
        ComparedKind::Ceiling => Kind::Ceiling,
        ComparedKind::Customer => Kind::Customer,
    }
}
