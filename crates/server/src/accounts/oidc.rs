//! The identity provider that users sign in at, as configured on the command line. No request is sent at the start: a
//! server also starts while the provider is unreachable.

use crate::{
    error::{Result, ResultExt, ServerError, error_chain},
    input::{parse_seconds, path_or_empty, refuse_other_readers},
};
use charter_http::{CALLBACK_PATH, IdentityProvider, PublicUrl};
use charter_oidc::{Client, Issuer, RelyingParty, Secret, SignInRequirements};
use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
    sync::Arc,
};

const SECRET_BYTES_MAX: u64 = 4_096;
const NAME_CHARS_MAX: usize = 64;
const REQUIRED_VALUES_BYTES_MAX: usize = 1_000;

/// Which provider, and as whom this installation is known there.
#[derive(Debug, clap::Args)]
pub(crate) struct OidcArgs {
    /// OpenID provider that users can sign in at: its issuer URL, exactly as it states it, such as
    /// https://login.example.org. Needs `--oidc-client-id` and `--public-url`
    #[arg(long, env = "CHARTER_OIDC_ISSUER", value_name = "URL")]
    oidc_issuer: Option<String>,
    /// Client id of this installation at the provider
    #[arg(long, env = "CHARTER_OIDC_CLIENT_ID", value_name = "TEXT")]
    oidc_client_id: Option<String>,
    /// File with the client secret, if there is one. Only its owner may read it
    #[arg(long, env = "CHARTER_OIDC_CLIENT_SECRET_FILE", value_name = "FILE", value_parser = path_or_empty())]
    oidc_client_secret_file: Option<PathBuf>,
    /// Client id for `charter login --oidc`, if the provider requires another client for devices, as Google does
    #[arg(long, env = "CHARTER_OIDC_DEVICE_CLIENT_ID", value_name = "TEXT")]
    oidc_device_client_id: Option<String>,
    /// File with the secret of the client for devices. Only its owner may read it
    #[arg(long, env = "CHARTER_OIDC_DEVICE_SECRET_FILE", value_name = "FILE", value_parser = path_or_empty())]
    oidc_device_secret_file: Option<PathBuf>,
    /// Name of the provider for users; by default its host
    #[arg(long, env = "CHARTER_OIDC_NAME", value_name = "TEXT")]
    oidc_name: Option<String>,
    /// Scopes to request, separated by spaces or commas. `openid` is always requested, and no other is needed
    #[arg(long, env = "CHARTER_OIDC_SCOPES", value_name = "SCOPES", default_value = "openid")]
    oidc_scopes: String,
    /// Classes of sign-in to ask the provider for, separated by spaces or commas. Its `acr` has to be one of them
    #[arg(long, env = "CHARTER_OIDC_REQUIRE_ACR", value_name = "CLASSES")]
    oidc_require_acr: Option<String>,
    /// Methods of sign-in, such as `mfa,hwk`. The provider's `amr` has to include one of them
    #[arg(long, env = "CHARTER_OIDC_REQUIRE_AMR", value_name = "METHODS")]
    oidc_require_amr: Option<String>,
    /// How long ago a user may have proved who they are at the provider (`auth_time`), such as `15m`
    #[arg(long, env = "CHARTER_OIDC_MAX_AGE", value_name = "DURATION", value_parser = parse_seconds)]
    oidc_max_age: Option<u32>,
    /// Link users of a SCIM directory to the identity at the provider that their `externalId` names. This needs the
    /// permissions for a reset of their password
    #[arg(long, env = "CHARTER_OIDC_SCIM_EXTERNAL_ID")]
    oidc_scim_external_id: bool,
}

impl OidcArgs {
    /// Refuses an incomplete configuration before anything is opened.
    pub(crate) fn check(&self, public_url: Option<&PublicUrl>) -> Result<()> {
        self.provider(public_url).map(drop)
    }

    /// The issuer that accounts are linked to, if there is one.
    pub(crate) fn issuer(&self) -> Result<Option<charter_events::Issuer>> {
        let Some(text) = given(self.oidc_issuer.as_deref()) else { return Ok(None) };
        text.parse().map(Some).map_err(|error| not_an_issuer(text, &error))
    }

    /// Whether the external ids of a SCIM directory are the provider's subjects.
    pub(crate) const fn links_by_scim(&self) -> bool {
        self.oidc_scim_external_id
    }

    /// Creates the provider, if there is one.
    pub(crate) fn provider(&self, public_url: Option<&PublicUrl>) -> Result<Option<IdentityProvider>> {
        let Some(text) = given(self.oidc_issuer.as_deref()) else {
            return self.refuse_rest_without_issuer().map(|()| None);
        };
        let issuer: Issuer = text.parse().map_err(|error| not_an_issuer(text, &error))?;
        self.issuer()?;
        let id = given(self.oidc_client_id.as_deref()).ok_or_else(|| {
            ServerError::usage("the identity provider needs a client id: `--oidc-client-id` is missing")
        })?;
        let url = public_url.ok_or_else(|| {
            ServerError::usage(
                "the identity provider needs a URL to send users back to: `--public-url` is missing",
            )
            .hint("use the URL of this installation, such as https://charter.example.org")
        })?;
        let client = Client {
            id: id.to_owned(),
            secret: secret(self.oidc_client_secret_file.as_deref())?,
            scopes: scopes(&self.oidc_scopes)?,
            redirect: format!("{}{CALLBACK_PATH}", url.as_str()),
        };
        let name = self.name(&issuer)?;
        let party = RelyingParty::new(issuer, client).map_err(|error| {
            ServerError::new(format!("can't set up the identity provider: {}", error_chain(&error)))
        })?;
        let party = party.with_requirements(SignInRequirements {
            classes: required_values("--oidc-require-acr", self.oidc_require_acr.as_deref())?,
            methods: required_values("--oidc-require-amr", self.oidc_require_amr.as_deref())?,
            age_seconds_max: self.oidc_max_age,
        });
        let party = match (
            given(self.oidc_device_client_id.as_deref()),
            secret(self.oidc_device_secret_file.as_deref())?,
        ) {
            (Some(id), secret) => party.with_device_client(id.to_owned(), secret),
            (None, None) => party,
            (None, Some(_)) => {
                return Err(ServerError::usage(
                    "`--oidc-device-secret-file` needs `--oidc-device-client-id`",
                ));
            }
        };
        Ok(Some(IdentityProvider { name, relying_party: Arc::new(party) }))
    }

    /// Without an issuer, these settings would be ignored silently.
    fn refuse_rest_without_issuer(&self) -> Result<()> {
        let secret = self.oidc_client_secret_file.as_ref().and_then(|path| path.to_str());
        let set = [
            ("--oidc-client-id", given(self.oidc_client_id.as_deref()).is_some()),
            ("--oidc-client-secret-file", given(secret).is_some()),
            ("--oidc-device-client-id", given(self.oidc_device_client_id.as_deref()).is_some()),
            ("--oidc-name", given(self.oidc_name.as_deref()).is_some()),
            ("--oidc-require-acr", given(self.oidc_require_acr.as_deref()).is_some()),
            ("--oidc-require-amr", given(self.oidc_require_amr.as_deref()).is_some()),
            ("--oidc-max-age", self.oidc_max_age.is_some()),
            ("--oidc-scim-external-id", self.oidc_scim_external_id),
        ];
        match set.into_iter().find(|(_, is_set)| *is_set) {
            None => Ok(()),
            Some((flag, _)) => Err(ServerError::usage(format!(
                "`{flag}` needs an identity provider: `--oidc-issuer` is missing"
            ))),
        }
    }

    fn name(&self, issuer: &Issuer) -> Result<String> {
        let host = || reqwest::Url::parse(issuer.as_str()).ok()?.host_str().map(str::to_owned);
        let name = given(self.oidc_name.as_deref()).map(str::to_owned).or_else(host).unwrap_or_default();
        if name.chars().count() > NAME_CHARS_MAX || name.chars().any(char::is_control) {
            return Err(ServerError::usage(format!(
                "`--oidc-name` takes at most {NAME_CHARS_MAX} characters"
            )));
        }
        Ok(name)
    }
}

fn given(text: Option<&str>) -> Option<&str> {
    text.map(str::trim).filter(|text| !text.is_empty())
}

fn not_an_issuer(text: &str, why: &dyn std::error::Error) -> ServerError {
    ServerError::usage(format!("`{text}` is not a valid issuer: {why}"))
        .hint("it is the `issuer` in the provider's `/.well-known/openid-configuration`")
}

fn secret(path: Option<&Path>) -> Result<Option<Secret>> {
    path.filter(|path| !path.as_os_str().is_empty()).map(read_secret_file).transpose()
}

/// Reads the secret in a file, without the line break at its end.
fn read_secret_file(path: &Path) -> Result<Secret> {
    refuse_other_readers(path, "a secret")?;
    let what = format!("read `{}`", path.display());
    let mut bytes = Vec::new();
    let read =
        File::open(path).context(&what)?.take(SECRET_BYTES_MAX + 1).read_to_end(&mut bytes).context(&what)?;
    let text = crate::input::text_file::decode(path, &bytes)?;
    let secret = text.trim_end_matches('\n');
    if secret.is_empty() || read as u64 > SECRET_BYTES_MAX || secret.chars().any(char::is_control) {
        return Err(ServerError::usage(format!("`{}` does not hold a secret", path.display()))
            .hint("a secret is one line of at most 4,096 bytes"));
    }
    Ok(Secret::new(secret))
}

/// A list of nothing but commas is refused: it would require nothing, though it was meant to.
fn required_values(flag: &str, text: Option<&str>) -> Result<Vec<String>> {
    let Some(text) = given(text) else { return Ok(Vec::new()) };
    let values: Vec<String> = text.replace(',', " ").split_whitespace().map(str::to_owned).collect();
    if values.is_empty() || text.len() > REQUIRED_VALUES_BYTES_MAX || text.contains(['"', '[']) {
        return Err(ServerError::usage(format!(
            "`{flag}` takes values without quotes, separated by commas, in at most {REQUIRED_VALUES_BYTES_MAX} bytes"
        )));
    }
    Ok(values)
}

/// Formats the scopes of a request. Each is a scope token (RFC 6749, 3.3), and `openid` comes first.
fn scopes(text: &str) -> Result<String> {
    let mut scopes = vec!["openid"];
    for scope in text.split([' ', ',']).filter(|scope| !scope.is_empty()) {
        let fits = scope.bytes().all(|byte| byte.is_ascii_graphic() && !b"\"\\".contains(&byte));
        if !fits || scopes.len() > 20 {
            return Err(ServerError::usage(format!(
                "`{text}` is not a list of scopes such as `openid profile`"
            )));
        }
        if !scopes.contains(&scope) {
            scopes.push(scope);
        }
    }
    Ok(scopes.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn args(issuer: &str, client: &str) -> OidcArgs {
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        OidcArgs {
            oidc_issuer: Some(issuer.to_owned()),
            oidc_client_id: Some(client.to_owned()),
            oidc_client_secret_file: None,
            oidc_device_client_id: None,
            oidc_device_secret_file: None,
            oidc_name: None,
            oidc_scopes: "openid".to_owned(),
            oidc_require_acr: None,
            oidc_require_amr: None,
            oidc_max_age: None,
            oidc_scim_external_id: false,
        }
    }

    fn public() -> PublicUrl {
        "https://charter.example".parse().unwrap()
    }

    fn refused(args: &OidcArgs, public_url: Option<&PublicUrl>) -> String {
        args.provider(public_url).err().map(|failure| failure.message).unwrap_or_default()
    }

    #[test]
    fn oidc_provider_requires_issuer_client_id_and_public_url() {
        let public = public();
        let provider =
            args("https://login.example/main", "charter").provider(Some(&public)).unwrap().unwrap();
        assert_eq!(
            (provider.name.as_str(), provider.relying_party.client_id()),
            ("login.example", "charter")
        );
        assert!(
            refused(&args("http://login.example", "charter"), Some(&public)).contains("not a valid issuer")
        );
        assert!(refused(&args("https://login.example", " "), Some(&public)).contains("--oidc-client-id"));
        assert!(refused(&args("https://login.example", "charter"), None).contains("--public-url"));
        assert!(args("", "").provider(None).unwrap().is_none(), "an empty text is not set");
        assert!(refused(&args("", "charter"), None).contains("--oidc-issuer"));
        let named = OidcArgs { oidc_name: Some("Example".to_owned()), ..args("https://login.example", "c") };
        assert_eq!(named.provider(Some(&public)).unwrap().unwrap().name, "Example");
    }

    #[test]
    fn requirement_is_never_ignored() {
        assert_eq!(required_values("--flag", Some(" mfa, urn:a:b\thwk")).unwrap(), ["mfa", "urn:a:b", "hwk"]);
        for text in [",", r#"["mfa"]"#, &"a".repeat(1_001)] {
            assert!(required_values("--flag", Some(text)).is_err(), "{text}");
        }
        let without_issuer = OidcArgs { oidc_max_age: Some(60), ..args("", "") };
        assert!(refused(&without_issuer, None).contains("--oidc-max-age"));
    }

    #[test]
    fn scopes_include_openid_and_no_duplicates() {
        for (text, expected) in
            [("openid", "openid"), ("", "openid"), ("profile,openid groups profile", "openid profile groups")]
        {
            assert_eq!(scopes(text).unwrap(), expected);
        }
        assert!(scopes("open\"id").is_err() && scopes("a\u{7f}").is_err());
    }

    #[cfg(unix)]
    #[test]
    fn client_secret_file_is_one_line_and_private() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("secret");
        for (text, mode, taken) in [
            ("hunter2\n", 0o600, Some("hunter2")),
            ("hunter2", 0o400, Some("hunter2")),
            ("hunter2\n", 0o644, None),
            ("hunter2\n", 0o622, None),
            ("\n", 0o600, None),
            ("hunter2\nhunter3\n", 0o600, None),
        ] {
            std::fs::write(&path, text).unwrap();
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            let read = read_secret_file(&path);
            assert_eq!(read.as_ref().ok().map(Secret::expose), taken, "{text:?} {mode:o}");
            assert!(read.err().is_none_or(|failure| !failure.message.contains("hunter2")));
            std::fs::remove_file(&path).unwrap();
        }
        let missing = OidcArgs { oidc_client_secret_file: Some(path), ..args("https://login.example", "c") };
        assert!(refused(&missing, Some(&public())).contains("secret"));
    }
}
