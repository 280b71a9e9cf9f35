//! The error codes of accounts, together with those of the engine.

pub use charter_engine::codes::*;

error_codes! {
    pub VALUE_CODES under "Requests";

    /// A member has a wrong value.
    INVALID_VALUE 422 "invalid_value";
    /// A name has the wrong form.
    INVALID_NAME 422 "invalid_name";
    /// An e-mail address has the wrong form.
    INVALID_EMAIL 422 "invalid_email";
}

error_codes! {
    pub ACCOUNT_CODES under "Sign-in and credentials";

    /// The one-time link is unknown, or has ended.
    INVALID_LINK 401 "invalid_link";
    /// The code, passkey or password of a proof is wrong, has expired or was used before.
    WRONG_PROOF 403 "wrong_proof";
    /// The setup code or the current password is wrong.
    WRONG_SECRET 403 "wrong_secret";
    /// Send the current password with the request.
    CURRENT_PASSWORD_REQUIRED 403 "current_password_required";
    /// The installation has no public URL with a host name.
    PASSKEYS_UNAVAILABLE 409 "passkeys_unavailable";
    /// The enrolment of a factor is finished, or older than ten minutes.
    ENROLMENT_EXPIRED 409 "enrolment_expired";
    /// The request needs a session, and was sent with a token.
    NO_SESSION 409 "no_session";
    /// The server has passwords turned off.
    PASSWORDS_OFF 409 "passwords_off";
    /// The installation has no mail server.
    NO_MAIL 409 "no_mail";
    /// The password is shorter than the [rules](../administer/accounts.md#passwords) allow.
    PASSWORD_TOO_SHORT 422 "password_too_short";
    /// The password is longer than the rules allow.
    PASSWORD_TOO_LONG 422 "password_too_long";
    /// The password is too easy to guess.
    PASSWORD_TOO_COMMON 422 "password_too_common";
    /// The password is the user's name or e-mail address.
    PASSWORD_IS_NAME 422 "password_is_name";
    /// The new password is the current password.
    PASSWORD_NOT_NEW 422 "password_not_new";
    /// Too many wrong secrets were sent.
    TOO_MANY_ATTEMPTS 429 "too_many_attempts";
}
