//! Revokes the tokens that a user issued for services, once that user has been inactive for 30 days. The user may still
//! know the tokens. They don't end at once, because sick leave is a suspension too, and programs would stop.
//!
//! The time counts from a record that this module writes, so an upgrade ends no token without notice.

use crate::{Notice, QueueShare, control::ControlPlane};
use charter_commands::RevokeToken;
use charter_events::{Timestamp, TokenId, UserId};
use charter_store::{Record, RecordKind, RecordQuery, RecordValue, SecretWrite, StoreError};
use std::collections::BTreeMap;
use tokio::time::Instant;

const KIND: RecordKind = RecordKind::InactiveIssuer;
const GRACE_SECONDS: u32 = 30 * 86_400;

/// Starts and stops the timers, and revokes the tokens that are due by a time at which the clock is trusted.
pub(crate) async fn round(control: &ControlPlane, trusted_now: Timestamp) -> Result<(), StoreError> {
    let mut timers = timers(control).await?;
    let mut tokens_by_issuer: BTreeMap<UserId, Vec<TokenId>> = BTreeMap::new();
    for (issuer, token) in control.policy().tokens_of_inactive_issuers(control.now()) {
        if !token.is_kept {
            tokens_by_issuer.entry(issuer).or_default().push(token.id);
        }
    }
    for (issuer, tokens) in tokens_by_issuer {
        match timers.remove(&issuer) {
            None => start_timer(control, issuer, tokens.len()).await?,
            Some(start) if start.plus_seconds(GRACE_SECONDS) <= trusted_now => {
                revoke(control, issuer, tokens).await
            }
            Some(_) => {}
        }
    }
    // The remaining issuers are active again, or their tokens were revoked or kept.
    for issuer in timers.into_keys() {
        control
            .store()
            .write_secrets(&[SecretWrite::RemoveRecord { kind: KIND, id: issuer.as_uuid() }])
            .await?;
    }
    Ok(())
}

async fn timers(control: &ControlPlane) -> Result<BTreeMap<UserId, Timestamp>, StoreError> {
    let mut timers = BTreeMap::new();
    let mut query = RecordQuery::of_kind(KIND);
    loop {
        let page = control.store().records(query).await?;
        timers.extend(page.iter().map(|record| (UserId::new(record.id), record.created_at)));
        if page.len() < query.rows_max() {
            return Ok(timers);
        }
        query.before = page.last().map(|record| record.id);
    }
}

async fn start_timer(control: &ControlPlane, issuer: UserId, token_count: usize) -> Result<(), StoreError> {
    let now = control.now();
    // The record has no user, because it must outlast the issuer's erasure.
    let record = Record {
        kind: KIND,
        id: issuer.as_uuid(),
        user: None,
        created_at: now,
        expires_at: None,
        value: RecordValue::new(Vec::new()),
    };
    control.store().write_secrets(&[SecretWrite::PutRecord(record)]).await?;
    let end = now.plus_seconds(GRACE_SECONDS);
    tracing::warn!(%issuer, token_count, %end, "tokens of an inactive issuer will end: see `charter audit findings leavers`");
    let name = control
        .accounts()
        .profile(issuer)
        .await
        .map_or_else(|| issuer.to_string(), |it| it.username.to_string());
    let text = format!(
        "The user {name} is suspended or deleted, and may still know API tokens that they issued for services. Charter \
         revokes these tokens at {end}, unless the user is active again by then. The programs that use the tokens will \
         stop working.\n\nGive the services new tokens before that time. `charter audit findings leavers` lists the \
         services."
    );
    let notice = Notice {
        recipients: control.policy().permanent_administrators(now).into_iter().collect(),
        subject: "Tokens of services end in 30 days".to_owned(),
        text,
    };
    control.accounts().notify(notice, QueueShare::Server { wait_until: Instant::now() }).await;
    Ok(())
}

async fn revoke(control: &ControlPlane, issuer: UserId, tokens: Vec<TokenId>) {
    for token in tokens {
        // A failure is logged, and the next round tries again.
        if control.submit_as_system(RevokeToken { token }.into(), Vec::new()).await.is_ok() {
            tracing::warn!(%issuer, %token, "a token was revoked, because its issuer has been inactive for 30 days");
        }
    }
}
