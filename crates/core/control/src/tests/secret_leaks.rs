//! Canaries: secrets and personal data appear in no log, snapshot, trace or debug output.

use super::fixture::{Fixture, meta};
use crate::{InvitationAcceptance, NewToken, NewUser, ProfilePatch, RecoveryTarget, SecretText};
use base64::{Engine, engine::general_purpose::STANDARD};
use charter_events::{Identity, Offset, Profile, UserId, UserKind};
use charter_policy::Caller;
use charter_store::SnapshotStore;
use charter_testkit::{CapturedOutput, ids::shown};

const PASSWORD: &str = "canary-password-1";
const NAMES: [&str; 5] =
    ["canary-username", "Canary Display", "canary@mail.example", "Canary.Login", "CANARY-EXTERNAL"];

const ISSUER: &str = "https://canary.issuer.example";
const SUBJECT: &str = "canary-subject";

fn canaries() -> Profile {
    let [username, display, email, login, external] = NAMES;
    Profile {
        username: username.parse().unwrap(),
        display_name: Some(shown(display)),
        email: Some(email.to_owned()),
        login_name: Some(login.to_owned()),
        external_id: Some(external.parse().unwrap()),
        identity: Some(Identity { issuer: ISSUER.parse().unwrap(), subject: SUBJECT.parse().unwrap() }),
    }
}

fn contains(haystack: &[u8], needle: &str) -> bool {
    let forms = [
        needle.to_owned(),
        STANDARD.encode(needle),
        needle.bytes().map(|byte| format!("{byte:02x}")).collect(),
    ];
    forms.iter().any(|form| haystack.windows(form.len()).any(|window| window == form.as_bytes()))
}

async fn newest_snapshot(fixture: &Fixture) -> Vec<u8> {
    let filter = charter_store::SnapshotFilter {
        format: charter_policy::Policy::SNAPSHOT_FORMAT,
        code_version: charter_policy::CODE_VERSION.to_owned(),
        at_most: None,
    };
    fixture.store.latest(&filter).await.unwrap().snapshot.unwrap().body.to_vec()
}

#[tokio::test]
#[ignore = "needs a process of its own to capture logs: make test"]
async fn secrets_and_profiles_appear_in_no_output() {
    let captured = CapturedOutput::default();
    let writer = captured.clone();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_writer(move || writer.clone())
        .finish();
    let _traces = tracing::subscriber::set_default(subscriber);
    let fixture = Fixture::new().await;
    let control = &fixture.control;
    let code = fixture.setup_code.clone().unwrap();
    let password = SecretText::new(PASSWORD);
    let mut shown_by_debug = String::new();
    let mut show = |value: &dyn std::fmt::Debug| shown_by_debug.push_str(&format!("{value:?}\n{value:#?}\n"));

    let wrong =
        control.accounts().setup(&SecretText::new("canary-code"), canaries(), password.clone(), meta()).await;
    show(&wrong);
    let receipt = control.accounts().setup(&code, canaries(), password.clone(), meta()).await.unwrap();
    let root = Caller::of(UserId::new(receipt.created.unwrap()));
    let signed_in = control.accounts().sign_in(NAMES[0], password.clone()).await.unwrap();
    let auth = control.accounts().authenticate(signed_in.secret.expose()).await.unwrap();
    let new = NewToken { user: root.user().unwrap(), name: shown("ci"), expires_at: None, permissions: None };
    let issued = control.accounts().issue_token(root.clone(), new, meta()).await.unwrap();
    show(&(&receipt, &signed_in, &auth, &issued, &password, &code));
    let identity = canaries().identity.unwrap();
    let unlinked = Identity { subject: "canary-nobody".parse().unwrap(), ..identity.clone() };
    show(&control.accounts().sign_in_with_identity(&identity).await.unwrap());
    show(&control.accounts().sign_in_with_identity(&unlinked).await);
    let guest = Profile { login_name: None, external_id: None, identity: None, ..canaries() };
    let guest = Profile { username: "guest".parse().unwrap(), ..guest };
    let invited = control.accounts().invite(root.clone(), guest, meta()).await.unwrap();
    let link = invited.link.clone().unwrap().secret;
    let taken = InvitationAcceptance { secret: link.clone(), password: password.clone(), display_name: None };
    show(&(&invited, &control.accounts().accept_invitation(taken.clone(), meta()).await.unwrap()));
    show(&control.accounts().accept_invitation(taken, meta()).await);
    let to = NAMES[2].to_owned();
    show(&crate::Email { to, subject: NAMES[1].to_owned(), text: link.clone() });
    show(&(control, &control.readiness(), &RecoveryTarget::New(canaries())));
    show(&control.accounts().sign_in(NAMES[3], SecretText::new("canary-wrong")).await);
    let patch = ProfilePatch { email: Some(Some("canary no mail".to_owned())), ..ProfilePatch::default() };
    show(&control.accounts().edit_user(root.clone(), root.user().unwrap(), patch, meta()).await);
    let again = NewUser { kind: UserKind::Person, profile: canaries(), password: Some(password.clone()) };
    let taken = control.accounts().register_user(root.clone(), again, meta()).await.unwrap_err();
    show(&taken);
    shown_by_debug.push_str(&taken.to_string());
    let prepared = control.accounts().prepare_for_tests(&canaries()).unwrap();
    shown_by_debug.push_str(&format!("{prepared:?}"));
    control.housekeeping(true).await;
    control.clone().shutdown().await;

    let events = fixture.control.events(Offset::ZERO, 10_000).await.unwrap();
    let log: Vec<u8> = events.iter().flat_map(|event| event.payload.clone()).collect();
    let snapshot = newest_snapshot(&fixture).await;
    let traces = captured.bytes();
    assert!(!traces.is_empty() && !shown_by_debug.is_empty());
    let issued = issued.secret.expose();
    let secrets = [PASSWORD, code.expose(), signed_in.secret.expose(), issued, link.expose()];
    let other_canaries = ["canary-code", "canary-wrong", "canary no mail", ISSUER, SUBJECT, "canary-nobody"];
    for canary in NAMES.into_iter().chain(secrets).chain(other_canaries) {
        let debug = shown_by_debug.as_bytes();
        for (output, bytes) in
            [("log", &log[..]), ("snapshot", &snapshot), ("traces", &traces), ("debug", debug)]
        {
            assert!(!contains(bytes, canary), "`{canary}` is in the {output}");
        }
    }
    // The search itself works: it finds text that the log contains.
    assert!(contains(&log, "installation") || contains(&log, "name"));
}
