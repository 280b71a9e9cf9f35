//! The request and response bodies of the API, one struct each. Server and client use the same types. Must not know
//! where the data comes from.
//!
//! Requests with unknown members are refused. Responses can get new members, so clients must ignore unknown ones.

#![warn(missing_docs)]

mod acceptance;
mod access;
mod access_feed;
mod access_requests;
mod access_reviews;
mod agents;
mod application_draft;
mod apps;
mod audit;
mod catalog;
mod ceilings;
mod change_items;
mod changes;
mod clusters;
mod common;
mod comparisons;
mod connection;
mod customers;
mod decision_log;
mod demo;
mod escalation_denies;
mod escalations;
mod factors;
mod filter;
mod findings;
mod gateway;
mod goals;
mod grants;
mod groups;
mod homes;
mod import_listings;
mod included_roles;
mod integrations;
mod invitation_draft;
mod invitations;
mod item_list;
mod keys;
mod leaver_findings;
mod map;
mod modules;
mod objects;
mod offboarding;
mod oidc;
mod own_access;
mod periods;
mod projections;
mod proofs;
mod question_details;
mod questions;
mod roles;
mod schema;
mod scim;
mod servers;
mod session;
mod sign_ins;
mod summary;
mod sync;
mod terminal;
mod undo;
mod users;
mod written_text;

pub use acceptance::{AcceptAccountsRequest, AcceptableAccounts, AcceptedAccounts};
pub use access::{ObjectAccess, PermissionEntry, PermissionSource, SharingOptions, SubjectAccess};
pub use access_feed::{
    AccessFeedCause, AccessFeedCauseKind, AccessFeedChange, AccessFeedPage, AccessFeedRow,
};
pub use access_requests::{
    AccessRequest, AccessRequestAnswer, AccessRequestCreate, AccessRequestDecline, AccessRequestGrant,
    AccessRequestOptions, AccessRequestState, RequestableRole,
};
pub use access_reviews::{
    AccessReview, AccessReviewAnswers, AccessReviewChange, AccessReviewCounts, AccessReviewCreate,
    AccessReviewState, RemainingAccess, ReviewEvidence, ReviewEvidenceStep, ReviewItem, ReviewItemAnswer,
    ReviewItemChange, ReviewItemKind, ReviewItemList, ReviewItemState, ReviewerLoad,
};
pub use agents::{Agent, AgentCertificate, AgentEnrollment, AgentRuntime, AgentStatus, BootstrapTokenIssued};
pub use application_draft::{ApplicationDescription, ApplicationDraft, TypeDescription};
pub use apps::{
    ActorCheck, ActorCheckRequest, AppClass, AppDetails, AppDifference, AppDifferenceKind, AppNode,
    AppSummary, AppSwitch, AppVersion, CollectRequest, CollectResult, DEPLOY_COMPONENTS_BYTES_MAX,
    DeployRequest, DeployResult, DeployWarning, RollbackRequest,
};
pub use audit::{
    Approval, AuditAction, AuditActor, AuditCommand, AuditEntry, AuditResource, AuditUndo, Movement, Origin,
    ReusedName,
};
pub use catalog::{
    CatalogApplied, CatalogChange, CatalogChangeKind, CatalogDocument, CatalogFile, CatalogObjectType,
    CatalogPart, CatalogPermission, CatalogRole, NamespaceNode, ObjectTypeInfo, Permission, Permissions,
    ResourceNode,
};
pub use ceilings::{Ceiling, CeilingTerms};
pub use change_items::{
    AccessItem, ChangeItem, CustomerItem, GroupItem, LeaverItem, MemberItem, ObjectItem, RoleItem, TypedName,
    UserItem,
};
pub use changes::{
    AccessChange, ChangeScope, DiffResponse, DiffVersion, EligibilityChange, EligibilityChanges, LaterGain,
    LaterGains, PreviewEvent, PreviewRequest, PreviewResponse,
};
pub use clusters::{
    ClusterLinkCheck, ClusterLinkCreate, ClusterLinkState, DirectEscalation, DirectEscalationReceipt,
    DirectEscalationReport, REPORT_PERMISSION,
};
pub use common::{
    Change, Done, GroupRef, Health, List, ObjectRef, ProblemBody, RoleRef, ScopeRef, Secret, SubjectKind,
    SubjectRef, UserRef, required,
};
pub use comparisons::{
    ComparedKind, ComparisonRequest, ComparisonResponse, MirrorDifference, NotRepaired, Withhold,
};
pub use connection::{ApplicationConnection, LastCheck, LastRefusal, Snippet};
pub use customers::{Customer, CustomerDetails};
pub use decision_log::{
    DecisionCoverage, DecisionGap, DecisionGapCause, FollowerReach, LastUse, QuestionKind, QuestionSource,
    RecordedDecision, RecordedDecisionList, RecordedExplanation, RefusedRequest, RefusedRequests,
    UnknownUseCause, UnseenDecisions, UseState,
};
pub use demo::{DemoApplication, DemoEscalation, DemoPlan, DemoRequest, DemoSignIn, DemoStage};
pub use escalation_denies::{EscalationDenies, EscalationDeny};
pub use escalations::{
    Eligibility, EligibilityCreate, EligibleAccess, Escalation, EscalationApproval, EscalationCreate,
    EscalationDryRun, EscalationNote, EscalationReason, EscalationRules, RequestedAccess,
    RequestedPermission,
};
pub use factors::{
    AddFactorRequest, CodeEnrolment, Enrolment, EnrolmentRequest, Factor, FactorAdded, FactorKind, Factors,
    NewPasskey, PasskeyEnrolment, RecoveryCodes, SignInProtection,
};
pub use filter::{FilterRequest, FilterResponse};
pub use findings::{Finding, FindingCount, FindingKind, FindingList, FixStep};
pub use gateway::{GatewayRedirect, GatewayRoute, GatewaySignIn};
pub use goals::{
    ChangesRequest, ChangesResponse, GuardingCheck, ItemOutcome, ItemResult, LeftBehind, ObjectPut,
};
pub use grants::{
    Grant, GrantBatch, GrantBatchResponse, GrantCreate, InheritanceChange, ObjectVersion, OwnerChange,
};
pub use groups::{Group, GroupAccess, GroupCreate, GroupMember, GroupPatch, MembersChange};
pub use homes::HomeRemoval;
pub use import_listings::{ImportListing, ImportListingChange, ImportListingList, ImportListingName};
pub use integrations::{
    Integration, IntegrationCounts, IntegrationCreate, IntegrationCreated, IntegrationPatch,
    IntegrationQuota, IntegrationRemoval, IntegrationRemove, IntegrationStatus,
};
pub use invitation_draft::{InvitationDraft, ListedPerson, ListedPersonFault, PastedList};
pub use invitations::{
    Delivery, EmailStatus, ForgotPasswordRequest, Invitation, InvitationAccept, InvitationCreate,
    PendingInvitation, ResetLink, ResetRequest,
};
pub use item_list::ITEMS_MAX;
pub use keys::{InstallationKey, RotateKeysRequest};
pub use leaver_findings::{DirectoryRefusal, LeaverFinding, LeaverFindingKind, LeaverFindings, RefusalStake};
pub use map::{
    AccessMap, Activity, ActivityPeriod, MapAccess, MapCell, MapChange, MapColumn, MapEligibility, MapGap,
    MapRequest, MapRow,
};
pub use modules::{
    Module, ModuleInstall, ModuleStatus, ModuleUninstall, ModuleUpgrade, ReducedRole, ShippedModule,
    UninstallOutlook, UninstallPreview,
};
pub use objects::{
    InheritanceRequest, MoveRequest, ObjectCreate, ObjectList, ObjectPatch, ObjectRow, TransferRequest,
};
pub use offboarding::{
    Belongings, CopiedAccess, CopyAccessRequest, IssuedToken, KeptAccount, KeptAccounts, OffboardRequest,
};
pub use oidc::{
    DeviceAuthorization, DeviceTokenRequest, OidcInvitationRequest, OidcRedirect, ProviderSignOut,
    SignInMethods, SignInProvider,
};
pub use own_access::{OwnAccess, OwnGrant};
pub use periods::{
    AccessPeriod, AccessPeriods, PeriodCause, PeriodCommand, PeriodEligibility, PeriodGrant,
    PeriodMembership, SpanEnd, UnknownSpan,
};
pub use projections::{
    BackupResult, Operation, Projection, ProjectionFault, ProjectionGeneration, RebuildRequest, SkipRequest,
};
pub use proofs::{PasskeyChallenge, PasskeyProof, Proof, ProofOptions, SignInChallengeRequest};
pub use question_details::{ExplanationDetails, InactiveGrant};
pub use questions::{
    AllowedObjectsRequest, AllowedObjectsResponse, CheckBatchRequest, CheckBatchResponse, CheckItem,
    CheckRequest, Decision, DecisionReason, EffectivePermission, EffectiveRequest, EffectiveResponse,
    Explanation, LogInfo, LostTime, PermissionState, ShortCheckBatchResponse, UserAccess, Verdict,
    WhoCanDetails, WhoCanRequest, WhoCanResponse,
};
pub use roles::{Role, RoleCreate, RolePatch};
pub use schema::{
    AffectsSchema, ChildTypesSchema, EffectSchema, IssuerSchema, RoleScopeSchema, SeededRoleSchema,
    UserKindSchema,
};
pub use scim::{
    ScimEmail, ScimError, ScimGroup, ScimList, ScimMeta, ScimName, ScimOperation, ScimPatch, ScimRef,
    ScimResource, ScimSearch, ScimUser,
};
pub use servers::{ClockState, Server};
pub use session::{
    BeganBy, ChangePasswordRequest, CurrentUser, OptionalFeature, OwnNames, Session, SessionStarted,
    SetupRequest, SetupState, SignInRequest, Token, TokenIssued, TokenRequest,
};
pub use sign_ins::{SignInEntry, SignInList, SignInOutcome, SignInProof};
pub use summary::{
    AccessSummary, CountedUsers, OverruledDenies, SummaryApproval, SummaryCause, SummaryCauseKind,
    SummaryException, SummaryExtent, SummaryGroup, SummaryLine, SummaryLineKind, SummaryPlace,
};
pub use sync::{
    ReturnedRow, RowsConfirmation, RowsConfirmed, SYNC_LAGS_MAX, SyncCurrent, SyncHead, SyncLag,
    SyncProgress, SyncReport, SyncState, SyncStatus,
};
pub use terminal::{TerminalConfirmation, TerminalRedirect, TerminalSignIn};
pub use undo::{UndoBlocker, UndoRequest, UndoResponse};
pub use users::{
    CredentialResetRequest, HandoverRequest, Identity, Keeper, ScheduleDeletionRequest, SetBy, User,
    UserCreate, UserList, UserPatch, UserStatus,
};
