//! The makers of one credential: the other users who may know it.

use crate::containers::index::UserIx;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Where it matters that a user may know a credential. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MakerLimit {
    /// The two users count as one in approvals. The maker was a permanent administrator, with nothing to gain.
    Approvals,
    /// The account must not come to administer Charter. The credential may as well be its user's alone.
    Administration,
    /// The account must gain nothing that the maker lacks. The maker has seen the secret.
    EveryGain,
}

/// Another user who may know a credential.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Maker {
    pub(crate) user: UserIx,
    pub(crate) limit: MakerLimit,
    /// Whether they made it themselves. Otherwise it was made with a credential that they may know.
    pub(crate) is_direct: bool,
}

/// The makers of a credential, each once.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct Makers(Arc<[Maker]>);

impl Makers {
    pub(crate) fn iter(&self) -> impl Iterator<Item = Maker> {
        self.0.iter().copied()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the user who made the credential themselves.
    pub(crate) fn direct(&self) -> Option<UserIx> {
        self.iter().find(|maker| maker.is_direct).map(|maker| maker.user)
    }

    /// Returns the same makers, none with a stricter limit than this.
    pub(crate) fn at_most(&self, limit: MakerLimit) -> Self {
        self.iter().map(|maker| Maker { limit: maker.limit.min(limit), ..maker }).collect()
    }
}

impl FromIterator<Maker> for Makers {
    /// A user who occurs several times keeps the strictest limit.
    fn from_iter<I: IntoIterator<Item = Maker>>(makers: I) -> Self {
        let mut merged: Vec<Maker> = Vec::new();
        for maker in makers {
            match merged.iter_mut().find(|known| known.user == maker.user) {
                Some(known) => {
                    known.limit = known.limit.max(maker.limit);
                    known.is_direct |= maker.is_direct;
                }
                None => merged.push(maker),
            }
        }
        if merged.is_empty() { Self::default() } else { Self(merged.into()) }
    }
}

/// The makers of an account's credentials. Those of its tokens are with each token.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(crate) struct AccountMakers {
    /// Empty while the account has no password.
    pub(crate) password: Makers,
    /// Empty while the account has no identity at a provider.
    pub(crate) identity: Makers,
    /// The address that one-time links are sent to. The log does not show whether the account has one.
    pub(crate) address: Makers,
    /// The pending one-time link. The log does not show whether there is one, or whether its maker saw it.
    pub(crate) link: Makers,
}
