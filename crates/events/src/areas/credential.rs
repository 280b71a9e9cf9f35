//! Credentials: their metadata, never a secret or its hash.

use crate::{
    ids::{SessionId, TokenId, UserId},
    key::Pattern,
    names::DisplayName,
    registry::payload,
    time::Timestamp,
};

payload! {
    /// A user's password was set, changed or removed.
    CredentialPasswordChanged {
        /// The user.
        user: UserId,
        /// Whether the user has a password now.
        has_password: bool,
    }
}

payload! {
    /// An API token was issued to a user.
    CredentialTokenIssued {
        /// The token.
        token: TokenId,
        /// The user that the token authenticates.
        user: UserId,
        /// The name that the token's owner chose.
        name: DisplayName,
        /// The token is valid until just before this time. Absent: no end.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expires_at: Option<Timestamp>,
        /// The token's permissions, sorted: it can do only these, out of what its user may do. Absent: everything its
        /// user may do.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        mask: Option<Vec<Pattern>>,
    }
}

payload! {
    /// An API token got a new secret, and the old one stopped working. Name, end and permissions stay the same.
    CredentialTokenRenewed {
        /// The token.
        token: TokenId,
    }
}

payload! {
    /// An API token stays valid, although the user who issued it is inactive. Otherwise it would be revoked after 30
    /// days.
    CredentialTokenKept {
        /// The token.
        token: TokenId,
    }
}

payload! {
    /// An API token was revoked.
    CredentialTokenRevoked {
        /// The token.
        token: TokenId,
    }
}

payload! {
    /// A session was ended before it expired.
    CredentialSessionEnded {
        /// The session.
        session: SessionId,
        /// The session's user.
        user: UserId,
        /// When the session would have expired. After that the event has no effect.
        expires_at: Timestamp,
    }
}

payload! {
    /// All sessions of a user that began before this event were ended, and all links that were sent to them before it.
    CredentialSessionsEnded {
        /// The user.
        user: UserId,
    }
}

payload! {
    /// A reset link or a new invitation link was made for a user.
    CredentialLinkMade {
        /// The user.
        user: UserId,
        /// Whether the actor was shown the link. Otherwise the link was sent to the user by e-mail.
        shown: bool,
    }
}

payload! {
    /// The last reset link of a user was used. A later event of the same command changes the password.
    CredentialLinkUsed {
        /// The user.
        user: UserId,
        /// Whether its maker had been shown the link, and so becomes a keeper of the account.
        shown: bool,
    }
}
