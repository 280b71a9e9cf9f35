//! The errors of signing in with a provider. No error repeats a token, a code or a secret. Only an operator's
//! mistake is explained with a text from the provider, which is meant for the log.

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OidcError {
    /// The provider can't be reached, or its response is invalid. A retry may succeed.
    #[error("the identity provider can't be reached: {0}")]
    Unavailable(#[source] ProviderFault),
    /// Too many requests to the provider are running.
    #[error("too many requests to the identity provider are running")]
    Busy,
    /// The provider rejects this client, its secret, or its request. An operator has to correct the configuration.
    #[error("the identity provider rejects this client with `{code}`: {description}")]
    Misconfigured { code: &'static str, description: String },
    /// The code or another parameter does not belong to this flow, or was already used.
    #[error("the identity provider did not confirm the sign-in")]
    Refused,
    /// The callback had this error code instead of a code. The browser may have made it up.
    #[error("the identity provider returned the error `{0}`")]
    AuthorizationError(&'static str),
    #[error("the sign-in was declined at the identity provider")]
    Declined,
    #[error("the ID token of the identity provider is not valid: {0}")]
    Token(#[source] TokenFault),
    #[error("the sign-in at the identity provider is too weak: {0}")]
    TooWeak(UnmetRequirement),
    #[error("the identity provider does not support sign-in with a code")]
    NoDeviceFlow,
    #[error("the operating system provides no random numbers")]
    NoRandomness,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ProviderFault {
    #[error("no connection to it could be made")]
    Unreachable,
    #[error(
        "its certificate is from an unknown authority: set `SSL_CERT_FILE` to a file with that authority"
    )]
    UnknownAuthority,
    #[error("its certificate has expired, is for another host, or is otherwise not valid")]
    InvalidCertificate,
    #[error("no TLS connection to it could be agreed on")]
    Tls,
    #[error("it took too long")]
    TimedOut,
    /// An unexpected status code. Redirects are not followed.
    #[error("it answered with status {0}")]
    Status(u16),
    #[error("its response is too large")]
    TooLarge,
    /// The named document can't be parsed.
    #[error("its {0} can't be read")]
    Unreadable(&'static str),
    #[error("its metadata names another issuer")]
    OtherIssuer,
    /// The named address in the metadata is not allowed.
    #[error("its {0} is not a valid address: it must use `https`, or be on this machine like the issuer")]
    Address(&'static str),
    /// The provider supports none of the known methods of client authentication.
    #[error("it supports neither `client_secret_basic` nor `client_secret_post`")]
    NoClientAuthentication,
    /// The last attempt failed only a short time ago.
    #[error("it could not be reached a moment ago")]
    RecentlyFailed,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenFault {
    /// It is malformed, or it repeats a claim.
    #[error("it can't be read")]
    Malformed,
    #[error("its claim `{0}` is missing")]
    MissingClaim(&'static str),
    #[error("its claim `{0}` has the wrong type")]
    InvalidClaim(&'static str),
    /// It is unsigned, or its algorithm is not allowed.
    #[error("its signature algorithm is not supported (`alg`)")]
    Algorithm,
    /// Its key is unknown or ambiguous.
    #[error("its key is not one of the provider's (`kid`)")]
    UnknownKey,
    #[error("its signature is wrong")]
    Signature,
    /// It was issued by another provider.
    #[error("it is from another issuer (`iss`)")]
    Issuer,
    /// It was issued to another client.
    #[error("it is for another client (`aud`, `azp`)")]
    Audience,
    /// An access token was issued for other applications, which the text lists.
    #[error("its audience (`aud`) is {0}")]
    OtherApplication(String),
    #[error("it has expired (`exp`)")]
    Expired,
    #[error("it is from the future (`iat`, `nbf`)")]
    NotYet,
    /// It belongs to another sign-in.
    #[error("it belongs to another sign-in (`nonce`)")]
    Nonce,
    /// It is a logout token in place of an ID token, or the reverse.
    #[error("it is another kind of token (`events`, `nonce`)")]
    Purpose,
    /// It has no valid subject.
    #[error("it has no valid subject (`sub`)")]
    Subject,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UnmetRequirement {
    #[error("neither its `acr` nor its `acrs` has a required class")]
    Class,
    #[error("its `amr` has none of the required methods")]
    Method,
    #[error("its `auth_time` is missing, or not recent")]
    Age,
}

impl From<ProviderFault> for OidcError {
    fn from(fault: ProviderFault) -> Self {
        Self::Unavailable(fault)
    }
}

impl From<TokenFault> for OidcError {
    fn from(fault: TokenFault) -> Self {
        Self::Token(fault)
    }
}
