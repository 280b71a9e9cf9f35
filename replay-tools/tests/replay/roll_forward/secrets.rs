//! No secret returns that a known event has ended or replaced, and a signed head proves nothing without consent.

use super::site::{SIGNING_KEY, Site, Survivors, signed};
use charter_events::{
    AgentBootstrapIssued, AgentBootstrapRevoked, AgentId, BootstrapToken, CredentialPasswordChanged,
    CredentialTokenIssued, CredentialTokenRenewed, CredentialTokenRevoked, Event, Hash, KeyPurpose,
    KeyRotated, TokenId, UserErased,
};
use charter_replay_tools::roll_forward::{Goal, Kept, MissingSecret, RecoveryError};
use charter_store::{
    AsOf, CredentialKind, CredentialRef, CredentialRow, PasswordHash, SecretHash, SecretStore, SecretWrite,
    UserKey,
};
use charter_store_conformance::sample_time;
use charter_testkit::{History, ids, to_user};

const USERS: [&str; 3] = ["ann", "bob", "cid"];
const READ: &str = "core.folder.read";

fn token(number: u8) -> TokenId {
    TokenId::from_u128(number.into())
}

impl Site {
    pub(super) async fn events_of(&mut self, history: History) {
        for (_, event) in history.into_events() {
            self.command(&[event], Vec::new()).await;
        }
    }

    async fn set_password(&mut self, name: &str, hash: &str) {
        let user = ids::user(name);
        let write = SecretWrite::PutPassword { user, hash: PasswordHash::new(hash.to_owned()) };
        self.command(&[CredentialPasswordChanged { user, has_password: true }.into()], vec![write]).await;
    }

    /// Gives the token of this number a secret, together with an event.
    async fn set_token(&mut self, number: u8, secret: u8, event: Event) {
        let row = CredentialRow {
            kind: CredentialKind::Token,
            id: token(number).as_uuid(),
            user: ids::user("ann"),
            created_at: sample_time(1),
            expires_at: None,
            created_at_version: self.policy.version(),
            last_used: None,
            origin: None,
            recipient_tag: None,
        };
        let removal = SecretWrite::RemoveCredential(CredentialRef::Id(row.id));
        self.command(
            &[event],
            vec![removal, SecretWrite::PutCredential { hash: SecretHash::new([secret; 32]), row }],
        )
        .await;
    }

    pub(super) async fn passwords(&self) -> Vec<String> {
        let mut hashes = Vec::new();
        for name in USERS {
            hashes.extend(
                self.store.password(ids::user(name)).await.unwrap().map(|hash| hash.expose().to_owned()),
            );
        }
        hashes
    }

    async fn token_secrets(&self) -> Vec<u8> {
        let mut secrets = Vec::new();
        for secret in 0..20 {
            secrets
                .extend(self.store.credential(&SecretHash::new([secret; 32])).await.unwrap().map(|_| secret));
        }
        secrets
    }

    /// Changes Bob's password, renews token 2 with the secret 12, revokes token 3, and erases Cid.
    async fn end_secrets(&mut self) {
        self.set_password("bob", "bob-2").await;
        self.set_token(2, 12, CredentialTokenRenewed { token: token(2) }.into()).await;
        let removal = SecretWrite::RemoveCredential(CredentialRef::Id(token(3).as_uuid()));
        self.command(&[CredentialTokenRevoked { token: token(3) }.into()], vec![removal]).await;
        let user = ids::user("cid");
        let erasure = vec![SecretWrite::DestroyUserKey { user }, SecretWrite::RemovePassword { user }];
        self.command(&[UserErased { user }.into()], erasure).await;
    }

    async fn stream(&self) -> Survivors {
        Survivors { stream: self.log().await, ..Survivors::default() }
    }
}

/// Three users with passwords, and three tokens whose secrets are their numbers.
pub(super) async fn backed_up_site() -> Site {
    let mut site = Site::new(sample_time(0)).await;
    site.events_of(
        History::new().keys(&[READ], &["folder"]).keys(&["core.agent.revoke"], &[]).folder("vault", None),
    )
    .await;
    for (number, name) in (1..).zip(USERS) {
        site.events_of(History::empty().user(name)).await;
        let key = SecretWrite::PutUserKey { user: ids::user(name), key: UserKey::new([number; 32]) };
        site.store.write_secrets(&[key]).await.unwrap();
        site.set_password(name, &format!("{name}-1")).await;
        let issued = CredentialTokenIssued {
            token: token(number),
            user: ids::user("ann"),
            name: ids::shown(name),
            expires_at: None,
            mask: None,
        };
        site.set_token(number, number, issued.into()).await;
    }
    site.segment().await;
    site
}

#[tokio::test]
async fn credentials_are_kept_only_on_request() {
    for (kept, passwords, tokens) in
        [(Kept::Nothing, 0, 0), (Kept::Passwords, 3, 0), (Kept::Credentials, 3, 3)]
    {
        let mut site = backed_up_site().await;
        let secrets = site.restore(&Survivors::default(), &Goal::default(), kept).await;
        assert_eq!(site.passwords().await.len(), passwords);
        assert_eq!(site.token_secrets().await.len(), tokens);
        assert_eq!(secrets.missing.len(), 6 - passwords - tokens);
    }
}

#[tokio::test]
async fn ended_secret_does_not_return_whether_its_event_is_restored_unproven_or_abandoned() {
    for case in ["restored", "unproven", "abandoned"] {
        let mut site = backed_up_site().await;
        let until = site.head().await.offset;
        site.end_secrets().await;
        let mut survivors = site.stream().await;
        let mut goal = Goal::default();
        if case == "restored" {
            survivors.head_file = Some(site.head().await);
        } else if case == "abandoned" {
            site.segment().await;
            goal.until = Some(AsOf::Offset(until));
        }

        let secrets = site.restore(&survivors, &goal, Kept::Credentials).await;

        assert_eq!(site.passwords().await, ["ann-1"], "{case}");
        assert_eq!(site.token_secrets().await, [1], "{case}");
        assert!(site.store.user_key(ids::user("cid")).await.unwrap().is_none(), "{case}");
        assert!(secrets.missing.contains(&MissingSecret::Password { user: ids::user("bob") }), "{case}");
        assert!(
            secrets.missing.contains(&MissingSecret::Token { user: ids::user("ann"), token: token(2) }),
            "{case}"
        );
    }
}

#[tokio::test]
async fn erasure_in_a_mistaken_restore_does_not_end_the_key_that_the_first_store_has_kept() {
    let mut site = backed_up_site().await;
    let first_store = site.store.clone();
    let first_policy = site.policy.clone();
    site.restore(&Survivors::default(), &Goal::default(), Kept::Credentials).await;
    site.end_secrets().await;
    site.segment().await;
    site.store = first_store;
    site.policy = first_policy;
    site.set_password("ann", "ann-2").await;
    let now = site.now();
    site.place().take_back(&site.store, now).await.unwrap();

    site.restore(&site.stream().await, &Goal::default(), Kept::Credentials).await;

    assert!(site.store.user_key(ids::user("cid")).await.unwrap().is_some());
}

#[tokio::test]
async fn newer_secrets_come_from_the_secrets_file_or_the_old_store() {
    for has_old_store in [false, true] {
        let mut site = backed_up_site().await;
        site.whole_backup().await;
        site.end_secrets().await;
        if !has_old_store {
            site.segment().await;
        }
        let survivors =
            Survivors { old_store: has_old_store.then(|| site.store.clone()), ..Survivors::default() };
        let cursor_key = site.store.installation_secrets().await.unwrap().cursor_key;

        let secrets = site.restore(&survivors, &Goal::default(), Kept::Credentials).await;

        assert_eq!(site.passwords().await, ["ann-1", "bob-2"]);
        assert_eq!(site.token_secrets().await, [1, 12]);
        assert_eq!(secrets.missing, []);
        assert_eq!(site.store.installation_secrets().await.unwrap().cursor_key.expose(), cursor_key.expose());
    }
}

#[tokio::test]
async fn credentials_that_an_earlier_restore_ended_do_not_return() {
    let mut site = backed_up_site().await;
    site.restore(&Survivors::default(), &Goal::default(), Kept::Nothing).await;
    let survivors = Survivors { head_file: Some(site.head().await), ..site.stream().await };

    site.restore(&survivors, &Goal::default(), Kept::Credentials).await;

    assert!(site.passwords().await.is_empty());
    assert!(site.token_secrets().await.is_empty());
}

#[tokio::test]
async fn time_of_an_earlier_restore_can_be_corrected_in_both_directions() {
    let mut site = backed_up_site().await;
    let mut heads = Vec::new();
    for name in ["first", "second", "third"] {
        site.events_of(
            History::empty()
                .group(name, [])
                .grant(name, to_user("bob").keys([READ]).until("2030-01-01T00:00:00Z")),
        )
        .await;
        heads.push(site.head().await);
    }
    site.segment().await;
    let until = |index: usize| Goal { until: Some(AsOf::Time(heads[index].recorded_at)), ..Goal::default() };
    site.restore(&Survivors::default(), &until(1), Kept::Credentials).await;
    site.segment().await;
    site.whole_backup().await;

    let undecided = site.recover(&Survivors::default(), &until(2)).await;
    assert!(matches!(undecided, Err(RecoveryError::EndsInAbandonedHistory { .. })));
    for goal in [until(2), Goal::default()] {
        let later =
            site.recover(&Survivors::default(), &Goal { trusted_hashes: vec![heads[2].hash], ..goal }).await;
        let later = later.unwrap().recovery;
        assert_eq!(later.head, heads[2]);
        assert_eq!(
            later.beyond_declined.iter().flat_map(|it| it.rows(&|_, _, _| None)).collect::<Vec<_>>(),
            []
        );
    }

    let secrets = site.restore(&Survivors::default(), &until(0), Kept::Credentials).await;
    assert_eq!(secrets.missing, []);
}

#[tokio::test]
async fn agents_are_kept_on_request_unless_a_left_out_event_has_ended_them() {
    for (kept, expected) in [(Kept::Passwords, [false, false]), (Kept::Credentials, [true, false])] {
        let mut site = backed_up_site().await;
        let agents = [1, 2].map(AgentId::from_u128);
        for (agent, name) in agents.into_iter().zip(["valid", "revoked"]) {
            let token = BootstrapToken {
                hash: Hash::ZERO,
                issued_by: ids::user("ann"),
                expires_at: sample_time(9_000),
            };
            site.command(
                &[AgentBootstrapIssued { agent, name: name.parse().unwrap(), token }.into()],
                Vec::new(),
            )
            .await;
        }
        site.segment().await;
        site.command(&[AgentBootstrapRevoked { agent: agents[1] }.into()], Vec::new()).await;
        let survivors = site.stream().await;

        site.restore(&survivors, &Goal::default(), kept).await;

        assert_eq!(agents.map(|agent| site.policy.agent(agent).unwrap().token.is_some()), expected);
    }
}

#[tokio::test]
async fn signed_head_needs_consent_only_if_its_events_give_access() {
    let mut site = backed_up_site().await;
    site.events_of(History::empty().group("new", []).suspended("cid")).await;
    let harmless = site.head().await;
    site.events_of(History::empty().grant("gain", to_user("bob").keys([READ]).on("folder", "vault"))).await;
    let giving = site.head().await;

    for (head, trusted_hashes, needs_consent) in
        [(harmless, vec![], false), (giving, vec![], true), (giving, vec![giving.hash], false)]
    {
        let survivors = Survivors { signed_heads: vec![signed(head, SIGNING_KEY)], ..site.stream().await };
        let recovery =
            site.recover(&survivors, &Goal { trusted_hashes, ..Goal::default() }).await.unwrap().recovery;
        assert_eq!(recovery.head, head);
        assert_eq!(recovery.needs_consent, needs_consent);
        let gains = recovery.by_signed_head.unwrap().gains.rows(&|_, _, _| None);
        assert_eq!(gains.iter().any(|row| row.users == [ids::user("bob")]), head == giving, "{gains:?}");
    }
}

#[tokio::test]
async fn replaced_signing_key_proves_nothing_and_is_replaced_again() {
    let mut site = backed_up_site().await;
    let backed_up = site.head().await;
    let signer = |key| {
        charter_transparency::Signer::new(
            &charter_transparency::origin(backed_up.log_id),
            &charter_store::Key32::new(key),
        )
    };
    let rotation = KeyRotated {
        key: KeyPurpose::LogSigning,
        generation: 1,
        overlap_until: None,
        verifier_key: Some(signer([2; 32]).verifier_key().to_string()),
        replaced_verifier_key: Some(signer(SIGNING_KEY).verifier_key().to_string()),
    };
    site.command(&[rotation.into()], Vec::new()).await;
    site.events_of(History::empty().group("new", [])).await;
    let head = site.head().await;
    let survivors = Survivors {
        signed_heads: vec![signed(head, SIGNING_KEY), signed(head, [2; 32])],
        ..site.stream().await
    };

    let mut recovered = site.recover(&survivors, &Goal::default()).await.unwrap();

    assert_eq!(recovered.recovery.head, backed_up);
    assert_eq!(site.take_over(&mut recovered, Kept::Nothing).await.replaced_keys, [KeyPurpose::LogSigning]);
}

#[tokio::test]
async fn trusted_sources_that_disagree_stop_the_restore_until_the_operator_chooses() {
    let mut site = backed_up_site().await;
    let mut recovered = site.recover(&Survivors::default(), &Goal::default()).await.unwrap();
    site.events_of(
        History::empty().group("first", []).grant("gain", to_user("bob").keys([READ]).on("folder", "vault")),
    )
    .await;
    let old_store = site.store.clone();
    let chosen = site.head().await;
    // A copy has continued the same backup, and its timeline is gone.
    site.take_over(&mut recovered, Kept::Nothing).await;
    std::fs::remove_file(&site.files(".timeline")[0]).unwrap();
    site.events_of(History::empty().group("second", [])).await;
    site.segment().await;
    let survivors = Survivors { old_store: Some(old_store), ..Survivors::default() };

    let undecided = site.recover(&survivors, &Goal::default()).await;
    let decided =
        site.recover(&survivors, &Goal { trusted_hashes: vec![chosen.hash], ..Goal::default() }).await;

    assert!(matches!(undecided, Err(RecoveryError::Disagreement(_))));
    let recovery = decided.unwrap().recovery;
    assert_eq!(recovery.head, chosen);
    let beyond = recovery.beyond_declined.unwrap().rows(&|_, _, _| None);
    assert!(beyond.iter().any(|row| row.users == [ids::user("bob")]), "{beyond:?}");
}
