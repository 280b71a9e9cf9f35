//! The access table of the routes for signing in and for managing an installation.

use crate::{
    access::{ceilings, groups, home_removal, homes, map, object_access, roles, sharing},
    accounts::{
        deletion, factors, handover, import_listings, invitation_draft, invitations, me, offboarding,
        running_sessions, sign_ins, tokens, users,
    },
    applications::{catalog_file, demo, integrations, permissions},
    first_application::{connection, draft},
    history::{
        audit, audit_commands, break_glass_history, diff, home_history, periods, preview, transparency_log,
        undo,
    },
    sign_in::{attempt, oidc, proofs, provider_sign_out, session, setup, terminal, visitors},
    upkeep::{backups, clock, keys, operations, projections},
};
use charter_events::CorePermission;
use charter_http::views::access::question_details::DETAILS;
use charter_http::views::lists::search;
use charter_http_core::{
    feature::Feature,
    parameter::{AS_OF, CURSOR, LIMIT, OTHERS},
    route::Route,
    routes,
    rule::Gate::{Key, Public, SignedIn},
};

/// What this crate adds to the API.
pub const FEATURE: Feature = Feature {
    codes: &[diff::CODES, periods::CODES, oidc::CODES, audit::CODES, projections::CODES],
    register_metrics: Some(attempt::register),
    ..Feature::with_routes(ROUTES)
};

static ROUTES: &[Route] = routes! {
    read   GET    "/api/v1/setup", Public, [], setup::state;
    write  POST   "/api/v1/setup", Public, [], setup::first_administrator;
    read   GET    "/api/v1/sign-in", Public, [], session::sign_in_methods;
    read   POST   "/api/v1/session", Public, [], session::sign_in;
    write  DELETE "/api/v1/session", SignedIn, [], session::sign_out + BeforeFactor;
    read   POST   "/api/v1/session/challenge", Public, [], proofs::sign_in_options;
    read   POST   "/api/v1/session/step-up/challenge", SignedIn, [], proofs::step_up_options + BeforeFactor;
    read   POST   "/api/v1/session/step-up", SignedIn, [], proofs::step_up + BeforeFactor;
    read   GET    "/api/v1/session/oidc", Public, [oidc::RETURN_TO, oidc::FRESH, oidc::RECENT], oidc::begin;
    read   GET    "/api/v1/session/oidc/callback", Public,
           [oidc::CODE, oidc::STATE, oidc::ISS, oidc::ERROR, OTHERS], oidc::callback + AtProvider;
    read   POST   "/api/v1/session/oidc/sign-out", Public, [], provider_sign_out::sign_out;
    read   POST   "/api/v1/session/device", Public, [oidc::FRESH, oidc::RECENT], oidc::begin_device + AtProvider;
    read   POST   "/api/v1/session/device/token", Public, [], oidc::finish_device + AtProvider;
    read   GET    "/api/v1/user/me", SignedIn, [], me::me + ForIntegrations + BeforeFactor;
    read   GET    "/api/v1/user/me/access", SignedIn, [LIMIT, CURSOR], me::access;
    write  PUT    "/api/v1/user/me/password", SignedIn, [], me::change_password + BeforeFactor;
    read   GET    "/api/v1/user/me/tokens", SignedIn, [], tokens::list_own;
    write  POST   "/api/v1/user/me/tokens", SignedIn, [], tokens::issue_own;
    write  POST   "/api/v1/user/me/tokens/renew", SignedIn, [], tokens::renew + ForIntegrations;
    write  DELETE "/api/v1/user/me/tokens/{id}", SignedIn, [], tokens::revoke_own;

    read   GET    "/api/v1/users", Key(CorePermission::UserRead),
           [LIMIT, CURSOR, search::TEXT, search::SORT_USERS, search::KIND, search::STATUS, search::GROUP,
            search::ADMINISTRATOR, users::DETAILS, AS_OF],
           users::list + ForIntegrations;
    write  POST   "/api/v1/users", Key(CorePermission::UserCreate), [], users::create + ForIntegrations;
    read   GET    "/api/v1/users/{id}", Key(CorePermission::UserRead), [AS_OF],
           users::get + ForIntegrations + Names("user");
    write  PATCH  "/api/v1/users/{id}", Key(CorePermission::UserEdit), [],
           users::patch + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/suspend", Key(CorePermission::UserSuspend), [],
           users::suspend + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/reactivate", Key(CorePermission::UserSuspend), [],
           users::reactivate + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/schedule-deletion", Key(CorePermission::UserDelete), [],
           deletion::schedule_deletion + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/restore", Key(CorePermission::UserDelete), [],
           users::restore + ForIntegrations + Names("user");
    write  POST   "/api/v1/users/{id}/credential-reset", Key(CorePermission::UserEdit), [],
           users::credential_reset + Names("user");
    write  PUT    "/api/v1/users/{id}/identity", Key(CorePermission::UserEdit), [],
           users::link_identity + Names("user");
    write  DELETE "/api/v1/users/{id}/identity", Key(CorePermission::UserEdit), [],
           users::unlink_identity + Names("user");
    write  POST   "/api/v1/users/{id}/identity/confirm", Key(CorePermission::UserEdit), [],
           users::confirm_identity + Names("user");
    write  POST   "/api/v1/users/{id}/reset-link", Key(CorePermission::UserEdit), [],
           users::send_reset_link + Names("user");
    read   GET    "/api/v1/users/{id}/tokens", Key(CorePermission::UserEdit), [], tokens::list_for_user + Names("user");
    write  POST   "/api/v1/users/{id}/tokens", Key(CorePermission::UserEdit), [],
           tokens::issue_for_user + Names("user");
    // It has no `Names`, because the user or the token may be missing.
    write  DELETE "/api/v1/users/{id}/tokens/{token}", Key(CorePermission::UserEdit), [], tokens::revoke_for_user;

    read   GET    "/api/v1/import-listings", Key(CorePermission::UserRead),
           [LIMIT, CURSOR, import_listings::SOURCE, import_listings::MEMBERSHIPS], import_listings::list;
    write  POST   "/api/v1/import-listings", Key(CorePermission::UserRead), [], import_listings::change;

    read   POST   "/api/v1/invitations/oidc", Public, [], oidc::begin_invitation;

    read   GET    "/api/v1/permissions", Key(CorePermission::PermissionRead),
           [LIMIT, CURSOR, permissions::SHAPE, permissions::NAMESPACE, permissions::OBJECT_TYPE, permissions::SCOPE,
            AS_OF],
           permissions::list;
    write  PUT    "/api/v1/catalog/{namespace}", Key(CorePermission::ModuleInstall),
           [catalog_file::DRY_RUN], catalog_file::put + ForIntegrations;
    write  POST   "/api/v1/catalog", Key(CorePermission::ModuleInstall),
           [catalog_file::DRY_RUN, catalog_file::PRUNE], catalog_file::post + ForIntegrations;
    read   POST   "/api/v1/catalog-document", Key(CorePermission::ModuleInstall), [], catalog_file::read;
    read   GET    "/api/v1/catalog/{namespace}", Key(CorePermission::PermissionRead),
           [], catalog_file::get + ForIntegrations;
    write  DELETE "/api/v1/catalog/{namespace}", Key(CorePermission::ModuleUninstall), [], permissions::remove;
    write  DELETE "/api/v1/catalog/{namespace}/types/{type}", Key(CorePermission::ModuleUninstall),
           [], permissions::remove_type;
    read   GET    "/api/v1/demo/company", Key(CorePermission::ModuleInstall), [], demo::company;

    read   GET    "/api/v1/integrations", Key(CorePermission::ModuleRead), [], integrations::list;
    write  POST   "/api/v1/integrations", Key(CorePermission::ModuleInstall), [], integrations::create;
    read   GET    "/api/v1/integrations/{name}", Key(CorePermission::ModuleRead), [],
           integrations::get + Names("integration");
    write  PATCH  "/api/v1/integrations/{name}", Key(CorePermission::ModuleInstall), [],
           integrations::patch + Names("integration");
    write  POST   "/api/v1/integrations/{name}/remove", Key(CorePermission::ModuleUninstall), [],
           integrations::remove + Names("integration");

    read   GET    "/api/v1/roles", Key(CorePermission::RoleRead),
           [LIMIT, CURSOR, search::TEXT, search::SORT, search::ROLE_SCOPE, homes::HOME, AS_OF], roles::list + ForUsers;
    write  POST   "/api/v1/roles", Key(CorePermission::RoleCreate), [], roles::create + ForUsers;
    read   GET    "/api/v1/roles/{id}", Key(CorePermission::RoleRead), [AS_OF], roles::get + ForUsers + Names("role");
    change PATCH  "/api/v1/roles/{id}", Key(CorePermission::RoleEdit),
           [], roles::patch + ForUsers + Names("role");
    change DELETE "/api/v1/roles/{id}", Key(CorePermission::RoleDelete), [], roles::delete + ForUsers + Names("role");

    read   GET    "/api/v1/groups", Key(CorePermission::GroupRead),
           [LIMIT, CURSOR, search::TEXT, search::SORT, homes::HOME, AS_OF], groups::list + ForUsers;
    write  POST   "/api/v1/groups", Key(CorePermission::GroupCreate), [], groups::create + ForUsers;
    read   GET    "/api/v1/groups/{id}", Key(CorePermission::GroupRead),
           [AS_OF, DETAILS], groups::get + ForUsers + Names("group");
    change PATCH  "/api/v1/groups/{id}", Key(CorePermission::GroupEdit), [], groups::patch + ForUsers + Names("group");
    change DELETE "/api/v1/groups/{id}", Key(CorePermission::GroupDelete), [],
           groups::delete + ForUsers + Names("group");
    read   GET    "/api/v1/groups/{id}/members", Key(CorePermission::GroupRead),
           [LIMIT, CURSOR, AS_OF], groups::members + ForUsers + Names("group");
    read   GET    "/api/v1/groups/{id}/memberships", Key(CorePermission::GroupRead),
           [LIMIT, CURSOR, groups::MEMBER, AS_OF], groups::memberships + ForUsers + Names("group");
    write  POST   "/api/v1/groups/{id}/members", Key(CorePermission::GroupManage), [],
           groups::change_members + ForUsers + Names("group");
    write  PUT    "/api/v1/groups/{id}/members/{user}", Key(CorePermission::GroupManage), [],
           groups::add_member + ForUsers + Names("group");
    write  DELETE "/api/v1/groups/{id}/members/{user}", SignedIn, [],
           groups::remove_member + ForUsers + Names("group");

    read   GET    "/api/v1/objects/{type}/{id}/access", Key(CorePermission::GrantRead),
           [LIMIT, CURSOR, object_access::SUBJECT, AS_OF], object_access::get + ForUsers;
    read   GET    "/api/v1/objects/{type}/{id}/sharing", Key(CorePermission::GrantManage), [sharing::TEXT],
           sharing::options;

    read   GET    "/api/v1/ceilings", Key(CorePermission::GrantRead),
           [LIMIT, CURSOR, ceilings::SCOPE, AS_OF], ceilings::list + ForUsers;
    write  POST   "/api/v1/ceilings", Key(CorePermission::GrantManage), [], ceilings::set + ForIntegrations;
    read   GET    "/api/v1/ceilings/{id}", Key(CorePermission::GrantRead), [AS_OF],
           ceilings::get + ForUsers + Names("ceiling");
    write  DELETE "/api/v1/ceilings/{id}", Key(CorePermission::GrantManage), [],
           ceilings::remove + ForIntegrations + Names("ceiling");

    read   GET    "/api/v1/homes/{id}/removal", Key(CorePermission::GrantRead), [],
           home_removal::plan + ForIntegrations;

    read   POST   "/api/v1/map", Key(CorePermission::DecisionRead), [AS_OF], map::map + Restartable;

    read   POST   "/api/v1/commands/preview", SignedIn, [], preview::preview + Restartable;
    read   GET    "/api/v1/history/diff", Key(CorePermission::AuditRead),
           [diff::FROM, diff::TO, diff::USER, diff::OBJECT, diff::PERMISSION, diff::EVERY_PLACE, diff::ROWS,
            diff::LINES, diff::LINES_FROM, diff::NAMES],
           diff::diff;
    read   GET    "/api/v1/history/periods", Key(CorePermission::AuditRead),
           [periods::FROM, periods::TO, periods::USER, periods::PERMISSION, periods::OBJECT, periods::CONTENTS,
            periods::EVERY_PLACE, periods::WITH, periods::ELIGIBLE, periods::COMMANDS, periods::ROWS, CURSOR],
           periods::periods;
    read   GET    "/api/v1/history/activity", Key(CorePermission::AuditRead), [], map::activity;

    read   GET    "/api/v1/invitations", Key(CorePermission::UserRead), [LIMIT, CURSOR], invitations::list;
    write  POST   "/api/v1/invitations", Key(CorePermission::UserCreate), [], invitations::invite + Restartable;
    read   POST   "/api/v1/invitations/accept", Public, [], invitations::accept;
    read   POST   "/api/v1/invitation-draft", Key(CorePermission::UserCreate), [], invitation_draft::read;
    write  POST   "/api/v1/invitations/{id}/resend", Key(CorePermission::UserCreate), [],
           invitations::resend + Names("invited user");
    write  DELETE "/api/v1/invitations/{id}", Key(CorePermission::UserDelete), [],
           invitations::withdraw + Names("invited user");
    read   POST   "/api/v1/password/forgotten", Public, [], invitations::forgot_password;
    read   POST   "/api/v1/password/reset", Public, [], invitations::reset_password;

    read   POST   "/api/v1/session/terminal/confirm", SignedIn, [], terminal::confirm;
    read   POST   "/api/v1/session/terminal", Public, [], terminal::sign_in;
    read   POST   "/api/v1/demo/session", Public, [], visitors::sign_in;

    read   GET    "/api/v1/sign-in/protection", Key(CorePermission::UserRead), [], factors::protection;
    read   GET    "/api/v1/user/me/factors", SignedIn, [], factors::list_own + BeforeFactor;
    read   POST   "/api/v1/user/me/factors/enrolments", SignedIn, [], factors::begin_enrolment + BeforeFactor;
    write  POST   "/api/v1/user/me/factors", SignedIn, [], factors::add + BeforeFactor;
    write  POST   "/api/v1/user/me/factors/recovery-codes", SignedIn, [], factors::replace_recovery_codes;
    write  DELETE "/api/v1/user/me/factors/{id}", SignedIn, [], factors::remove_own;
    read   GET    "/api/v1/users/{id}/factors", Key(CorePermission::UserEdit), [],
           factors::list_for_user + Names("user");
    write  DELETE "/api/v1/users/{id}/factors", Key(CorePermission::UserEdit), [],
           factors::remove_all_for_user + Names("user");

    read   GET    "/api/v1/user/me/sessions", SignedIn, [], running_sessions::list_own;
    write  DELETE "/api/v1/user/me/sessions", SignedIn, [], running_sessions::end_all_own;
    write  DELETE "/api/v1/user/me/sessions/{id}", SignedIn, [], running_sessions::end_own;
    read   GET    "/api/v1/users/{id}/sessions", Key(CorePermission::UserEdit), [],
           running_sessions::list_for_user + Names("user");
    write  DELETE "/api/v1/users/{id}/sessions", Key(CorePermission::UserEdit), [],
           running_sessions::end_all_for_user + Names("user");
    write  DELETE "/api/v1/users/{id}/sessions/{session}", Key(CorePermission::UserEdit), [],
           running_sessions::end_for_user + Names("user");
    write  DELETE "/api/v1/sessions", Key(CorePermission::UserEdit), [], running_sessions::end_for_everyone;

    read   GET    "/api/v1/user/me/sign-ins", SignedIn,
           [LIMIT, CURSOR, sign_ins::OUTCOME, sign_ins::FROM], sign_ins::list_own;
    read   GET    "/api/v1/sign-ins", Key(CorePermission::AuditRead),
           [LIMIT, CURSOR, sign_ins::USER, sign_ins::OUTCOME, sign_ins::FROM], sign_ins::list;

    read   GET    "/api/v1/users/{id}/belongings", Key(CorePermission::UserRead), [],
           offboarding::belongings + Names("user");
    write  POST   "/api/v1/users/{id}/offboard", Key(CorePermission::UserRead), [],
           offboarding::offboard + Names("user");
    write  POST   "/api/v1/users/{id}/handover", Key(CorePermission::UserEdit), [], handover::hand_over + Names("user");
    read   GET    "/api/v1/users/{id}/acceptable-accounts", Key(CorePermission::UserRead), [],
           handover::acceptable_accounts + Names("user");
    write  POST   "/api/v1/users/{id}/accept-accounts", Key(CorePermission::UserEdit), [],
           handover::accept_accounts + Names("user");
    write  POST   "/api/v1/users/{id}/copy-access", Key(CorePermission::UserRead), [],
           offboarding::copy_access + Names("user") + Restartable;

    read   POST   "/api/v1/application-draft", Key(CorePermission::ModuleInstall), [], draft::propose;
    read   GET    "/api/v1/integrations/{name}/connection", Key(CorePermission::ModuleRead), [],
           connection::get + Names("integration");

    read   GET    "/api/v1/audit", Key(CorePermission::AuditRead),
           [LIMIT, CURSOR, audit::ACTOR, audit::SUBJECT, audit::OBJECT, audit::TYPE, audit::FROM, audit::TO,
            search::TEXT, audit::INHERITED],
           audit::list;
    read   GET    "/api/v1/audit/commands", Key(CorePermission::AuditRead),
           [LIMIT, CURSOR, audit::ACTOR, audit::SUBJECT, audit::OBJECT, audit::TYPE, audit::FROM, audit::TO,
            search::TEXT, audit::INHERITED],
           audit_commands::list;
    read   GET    "/api/v1/homes/{id}/history", Key(CorePermission::GrantRead), [LIMIT, CURSOR],
           home_history::list + ForUsers;
    read   GET    "/api/v1/escalations/{id}/changes", SignedIn, [LIMIT, CURSOR], break_glass_history::list;

    write  POST   "/api/v1/history/undo", Key(CorePermission::AuditRead), [], undo::undo;

    read   GET    "/api/v1/log/checkpoint", Key(CorePermission::AuditRead), [], transparency_log::checkpoint;
    read   GET    "/api/v1/log/proof", Key(CorePermission::AuditRead), [transparency_log::OFFSET],
           transparency_log::proof;
    read   GET    "/api/v1/log/tile/{*tile}", Key(CorePermission::AuditRead), [], transparency_log::tile;

    read   GET    "/api/v1/clock", Key(CorePermission::ProjectionRead), [], clock::get;
    write  POST   "/api/v1/clock/confirm", Key(CorePermission::ClockConfirm), [], clock::confirm;
    read   GET    "/api/v1/keys", Key(CorePermission::BackupCreate), [], keys::list;
    write  POST   "/api/v1/keys/rotate", Key(CorePermission::BackupCreate), [], keys::rotate;

    read   GET    "/api/v1/projections", Key(CorePermission::ProjectionRead), [], projections::list;
    read   POST   "/api/v1/projections/{name}/rebuild", Key(CorePermission::ProjectionRebuild), [],
           projections::rebuild;
    read   POST   "/api/v1/projections/{name}/switch", Key(CorePermission::ProjectionRebuild), [], projections::switch;
    read   POST   "/api/v1/projections/{name}/rollback", Key(CorePermission::ProjectionRebuild), [],
           projections::rollback;
    read   POST   "/api/v1/projections/{name}/prune", Key(CorePermission::ProjectionRebuild), [], projections::prune;
    write  POST   "/api/v1/projections/{name}/skip", Key(CorePermission::ProjectionRebuild), [], projections::skip;
    read   POST   "/api/v1/backups", Key(CorePermission::BackupCreate), [], backups::create;
    read   GET    "/api/v1/operations", SignedIn, [], operations::list;
    read   GET    "/api/v1/operations/{id}", SignedIn, [], operations::get + Names("operation");
    read   POST   "/api/v1/operations/{id}/cancel", SignedIn, [], operations::cancel + Names("operation");
    read   POST   "/api/v1/operations/{id}/resume", SignedIn, [], operations::resume + Names("operation");
};
