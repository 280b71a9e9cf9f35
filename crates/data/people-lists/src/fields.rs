//! What the headings of Charter, Entra, Okta, Google Workspace, Active Directory and other LDAP directories mean.

use crate::table::letters;

/// What a column says about an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// The short name of the account. A value with an `@` counts as the login name.
    Username,
    /// The name with which the person signs in at the directory.
    LoginName,
    /// The e-mail address.
    Email,
    /// The whole name.
    DisplayName,
    /// The whole name or, beside a first name, the last name.
    Name,
    /// The first name.
    FirstName,
    /// The last name.
    LastName,
    /// The directory's id of the account.
    ExternalId,
    /// A word such as `active`, or whether the account is enabled.
    Status,
    /// Whether the account is disabled.
    Disabled,
    /// Whether or since when the account is locked.
    Locked,
    /// When the account expires.
    Expires,
    /// The flags of Active Directory or Samba, some of which disable or lock the account.
    AccountFlags,
    /// Whether the entry is a user, a group or something else.
    Kind,
    /// The LDAP name by which other entries refer to the entry.
    DistinguishedName,
    /// The slug of the one group that the line is about.
    Slug,
    /// The name or address of the one group that the line is about.
    Group,
    /// The directory's id of that group.
    GroupId,
    /// A property that only groups have.
    GroupType,
    /// Whether the person is a member of the group, or only wants to be.
    Membership,
    /// The members of a group.
    Members,
    /// The groups of a user.
    MemberOf,
}

struct Meaning {
    field: Field,
    name: &'static str,
    /// In lower case and without punctuation. If a row has values under several headings, the first heading counts.
    headings: &'static str,
}

const fn meaning(field: Field, name: &'static str, headings: &'static str) -> Meaning {
    Meaning { field, name, headings }
}

const MEANINGS: [Meaning; 22] = [
    meaning(Field::Username, "username", "username samaccountname uid login oktausername benutzername user"),
    meaning(
        Field::LoginName,
        "login_name",
        "loginname userprincipalname upn userlogonname benutzerprinzipalname",
    ),
    meaning(
        Field::Email,
        "email",
        "email mail primaryemail emailaddress mailaddress emailadresse mailadresse workemail address",
    ),
    meaning(Field::DisplayName, "display_name", "displayname fullname anzeigename vollername person"),
    meaning(Field::Name, "name", "name cn"),
    meaning(Field::FirstName, "first_name", "firstname givenname vorname"),
    meaning(Field::LastName, "last_name", "lastname surname sn familyname nachname"),
    meaning(
        Field::ExternalId,
        "external_id",
        "externalid objectid objectguid entryuuid ipauniqueid nsuniqueid id",
    ),
    meaning(
        Field::Status,
        "status",
        "status accountstatus oktauserstatus inetuserstatus zimbraaccountstatus accountenabled enabled isenabled \
         orclisenabled active isactive aktiv aktiviert state",
    ),
    meaning(
        Field::Disabled,
        "disabled",
        "disabled isdisabled accountdisabled suspended issuspended archived isdeleted blockcredential blocksignin \
         nsaccountlock msdsuseraccountdisabled dspwpaccountdisabled logindisabled deaktiviert",
    ),
    meaning(
        Field::Locked,
        "locked",
        "locked islocked lockedout islockedout accountlocked accountlockedout lockouttime accountlockouttime \
         pwdaccountlockedtime accountunlocktime lockedbyintruder ibmpwdaccountlocked gesperrt",
    ),
    meaning(
        Field::Expires,
        "expires",
        "accountexpires accountexpirationdate accountexpiration accountexpiry accountexpirydate shadowexpire \
         pwdendtime sambakickofftime krbprincipalexpiration krb5validend loginexpirationtime \
         dspwpaccountexpirationtime deleteddatetime deletiontime",
    ),
    meaning(
        Field::AccountFlags,
        "account_flags",
        "useraccountcontrol msdsuseraccountcontrolcomputed sambaacctflags",
    ),
    meaning(Field::Kind, "kind", "objectclass objecttype odatatype kind type"),
    meaning(Field::DistinguishedName, "dn", "dn distinguishedname"),
    meaning(Field::Slug, "slug", "slug"),
    meaning(Field::Group, "group", "groupname groupdisplayname group groupemail gruppe"),
    meaning(Field::GroupId, "group_id", "groupid groupobjectid"),
    meaning(Field::GroupType, "group_type", "grouptype groupcategory securityenabled"),
    meaning(Field::Membership, "membership", "groupstatus"),
    meaning(
        Field::Members,
        "members",
        "members member uniquemember memberuid memberobjectidoruserprincipalname",
    ),
    meaning(Field::MemberOf, "member_of", "memberof groups"),
];

/// Exports of nested objects put these words before a heading, as in `profile.email` and `Member Email`.
const PREFIXES: [&str; 5] = ["", "profile", "user", "member", "name"];

impl Field {
    /// Returns the name that previews show, and by which a user chooses the field.
    pub fn name(self) -> &'static str {
        MEANINGS.iter().find(|meaning| meaning.field == self).map_or("", |meaning| meaning.name)
    }

    pub(crate) fn all() -> impl Iterator<Item = Self> {
        MEANINGS.iter().map(|meaning| meaning.field)
    }

    /// Whether the field matters only for groups.
    pub fn is_about_groups(self) -> bool {
        let names_group = matches!(self, Self::Slug | Self::Group | Self::GroupId);
        names_group || matches!(self, Self::GroupType | Self::Membership | Self::Members | Self::MemberOf)
    }

    /// Whether the field can say that an account has ended.
    pub fn is_about_status(self) -> bool {
        matches!(self, Self::Status | Self::Disabled | Self::Locked | Self::Expires | Self::AccountFlags)
    }

    /// Whether the field can say which user a row is about.
    pub fn names_user(self) -> bool {
        matches!(self, Self::Username | Self::LoginName | Self::Email | Self::ExternalId)
    }
}

pub(crate) struct KnownHeading {
    pub(crate) field: Field,
    /// The heading as the list of meanings spells it.
    pub(crate) word: &'static str,
    pub(crate) rank: usize,
}

/// Google writes `Status [READ ONLY]`, and Entra writes `Block sign in (Yes/No)`.
pub(crate) fn without_remark(heading: &str) -> String {
    letters(heading.split(['[', '(']).next().unwrap_or_default())
}

pub(crate) fn look_up(heading: &str) -> Option<KnownHeading> {
    let key = without_remark(heading);
    PREFIXES.iter().filter_map(|prefix| key.strip_prefix(prefix)).find_map(|key| {
        MEANINGS.iter().find_map(|meaning| {
            let (rank, word) = (1..).zip(meaning.headings.split(' ')).find(|(_, word)| *word == key)?;
            Some(KnownHeading { field: meaning.field, word, rank })
        })
    })
}
