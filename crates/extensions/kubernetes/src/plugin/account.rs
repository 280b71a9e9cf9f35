//! The user's sign-in at Charter.

use super::session::{Session, Whose};
use crate::{
    charter::{Charter, CharterError},
    program::{describe, warn},
    settings::UserNames,
};
use anyhow::ensure;
use charter_api_types::{CurrentUser, Escalation};
use serde_json::{Value, json};
use uuid::Uuid;

pub(super) struct Account<'a> {
    pub(super) session: &'a Session,
    pub(super) charter: Charter,
    me: CurrentUser,
}

impl<'a> Account<'a> {
    pub(super) async fn open(session: &'a Session) -> anyhow::Result<Self> {
        let charter = Charter::from_environment()?;
        let me = charter.get("/user/me").await?;
        Ok(Self { session, charter, me })
    }

    /// For commands that do what they can without Charter. They say so first.
    pub(super) async fn open_if_possible(session: &'a Session) -> Option<Self> {
        if session.settings.standalone {
            return None;
        }
        let without = |error: &_| warn(&format!("warning: only the cluster is asked: {}", describe(error)));
        Self::open(session).await.inspect_err(without).ok()
    }

    /// The name that the connector binds for this user.
    fn bound_name(&self) -> Option<String> {
        let names = &self.me.names;
        self.session.settings.cluster_name(&UserNames {
            username: self.me.user.username.as_deref(),
            external_id: names.external_id.as_deref(),
            login_name: names.login_name.as_deref(),
        })
    }

    /// That has to be the name that the cluster has verified.
    pub(super) async fn require_same_user(&self) -> anyhow::Result<()> {
        let verified = &self.session.user.name;
        ensure!(
            self.bound_name().as_ref() == Some(verified),
            "the cluster knows you as `{verified}`, and that is not the name of the Charter user `{}`: \
             use the same account for both, or have `user_name` and `user_prefix` of the connector corrected",
            self.me.user.username.as_deref().unwrap_or_default()
        );
        Ok(())
    }

    /// Tells Charter the name that the cluster has verified.
    pub(super) async fn link(&self) -> Result<(), CharterError> {
        let settings = &self.session.settings;
        if settings.require_link {
            let link = json!({"cluster": settings.object(None), "name": self.session.user.name});
            self.charter.post::<Value>("/cluster-links", link).await?;
        }
        Ok(())
    }

    /// Lists the escalations that have not ended, the oldest first.
    pub(super) async fn open_escalations(&self, whose: &Whose) -> anyhow::Result<Vec<Escalation>> {
        let settings = &self.session.settings;
        let filter = match whose {
            Whose::All => String::new(),
            _ if self.session.is_only_own(whose) => format!("&user={}", self.me.user.id),
            Whose::User(name) => match self.charter.user_called(settings, name).await? {
                Some(user) => format!("&user={}", user.id),
                None => return Ok(Vec::new()),
            },
        };
        let mut found = self.charter.escalations(settings, &format!("state=open{filter}")).await?;
        found.retain(|escalation| ["pending", "approved", "active"].contains(&&*escalation.state));
        found.retain(|escalation| self.session.selects(&settings.scope_in_cluster(&escalation.scope)));
        found.reverse();
        Ok(found)
    }

    pub(super) async fn revoke(&self, id: Uuid, reason: &str) -> Result<(), CharterError> {
        let path = format!("/escalations/{id}/revoke");
        self.charter.post::<Escalation>(&path, json!({"reason": reason})).await.map(drop)
    }

    /// Returns what the cluster calls the requester. Of another user, only the username is known here.
    pub(super) fn cluster_name_of(&self, escalation: &Escalation) -> Option<String> {
        if escalation.user.id == self.me.user.id {
            return self.bound_name();
        }
        let username = escalation.user.username.as_deref();
        self.session.settings.cluster_name(&UserNames { username, external_id: None, login_name: None })
    }

    pub(super) fn requester_of(&self, escalation: &Escalation) -> String {
        let name = self.cluster_name_of(escalation).or_else(|| escalation.user.username.clone());
        name.unwrap_or_else(|| escalation.user.id.to_string())
    }
}
