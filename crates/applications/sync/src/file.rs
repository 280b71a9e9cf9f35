//! The file with an application's queries.

use crate::{
    comments::folded_comment,
    database::{Address, DEFAULT_MARKS, Dialect},
    error::Error,
    item::Source,
    listed_table::{ListedTable, TableEntry, is_identifier},
};
use charter_events::ObjectType;
use serde::{Deserialize, Deserializer, de};
use std::{collections::BTreeMap, collections::BTreeSet, fmt, sync::Arc, time::Duration};

const PASS_EVERY: Duration = Duration::from_secs(3_600);
const PASS_EVERY_MIN: Duration = Duration::from_secs(1);
const PASS_EVERY_MAX: Duration = Duration::from_secs(30 * 86_400);
const QUERIES_MAX: usize = 200;
const TABLES_MAX: usize = 200;
/// PostgreSQL derives the name of the table's sequence from a name of this length without cutting it.
const MARKS_NAME_CHARS_MAX: usize = 50;

/// The file as it is written.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SyncFile {
    /// The address of the database. A variable can take its place.
    pub database: Option<String>,
    container_type: Option<String>,
    every: Option<String>,
    users: Texts,
    customers: Texts,
    #[serde(deserialize_with = "queries_by_type")]
    objects: BTreeMap<String, Texts>,
    groups: Texts,
    members: Texts,
    grants: Texts,
    marks: Option<String>,
    tables: BTreeMap<String, TableEntry>,
}

/// A file that was checked as far as that is possible without a connection, with the address of its database.
#[derive(Clone)]
pub struct CheckedFile {
    pub(crate) queries: Arc<Queries>,
    pub(crate) database: Address,
}

impl CheckedFile {
    /// `text` is the text from which the file was read.
    pub fn new(file: SyncFile, text: &str, database: Address) -> Result<Self, Error> {
        let queries = Queries::new(file, database.dialect())?;
        let of_triggers =
            queries.tables.iter().flat_map(|table| table.queries().map(|sql| (table.name.as_str(), sql)));
        for (name, sql) in
            queries.all.iter().map(|query| (&*query.name, query.sql.as_str())).chain(of_triggers)
        {
            if let Some(comment) = folded_comment(sql, text, database.dialect()) {
                return Err(Error::File(format!(
                    "YAML has joined the lines of the query `{name}`, so all of `{comment}` is a comment: begin the query with `|`"
                )));
            }
        }
        Ok(Self { queries: Arc::new(queries), database })
    }
}

/// One query, or a list of queries. A member without a query is an error, because it would silently compare nothing.
#[derive(Debug, Default)]
struct Texts(Vec<String>);

impl<'de> Deserialize<'de> for Texts {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextsVisitor)
    }
}

struct TextsVisitor;

impl<'de> de::Visitor<'de> for TextsVisitor {
    type Value = Texts;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an SQL query, or a list of queries")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Texts, E> {
        Ok(Texts(vec![text.to_owned()]))
    }

    fn visit_seq<A: de::SeqAccess<'de>>(self, mut list: A) -> Result<Texts, A::Error> {
        let mut texts = Vec::new();
        while let Some(text) = list.next_element()? {
            texts.push(text);
        }
        if texts.is_empty() { Err(de::Error::invalid_length(0, &self)) } else { Ok(Texts(texts)) }
    }
}

fn queries_by_type<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<String, Texts>, D::Error> {
    deserializer.deserialize_any(ByTypeVisitor)
}

struct ByTypeVisitor;

impl<'de> de::Visitor<'de> for ByTypeVisitor {
    type Value = BTreeMap<String, Texts>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a query for each object type, such as `doc: SELECT …`")
    }

    fn visit_map<A: de::MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut by_type = BTreeMap::new();
        while let Some((name, texts)) = map.next_entry::<String, Texts>()? {
            if by_type.insert(name.clone(), texts).is_some() {
                return Err(de::Error::custom(format!(
                    "the type `{name}` is listed twice: give it a list of queries"
                )));
            }
        }
        Ok(by_type)
    }
}

/// One query of the file.
#[derive(Debug, Clone)]
pub(crate) struct Query {
    /// The place in the file, such as `objects.doc` or `grants[2]`.
    pub(crate) name: Arc<str>,
    pub(crate) source: Source,
    pub(crate) sql: String,
}

/// The file after it was checked.
#[derive(Debug)]
pub(crate) struct Queries {
    pub(crate) container_type: Option<String>,
    /// The same type, and those of `objects`, as requests name them.
    pub(crate) split_by: Option<ObjectType>,
    pub(crate) compared_types: BTreeSet<ObjectType>,
    pub(crate) pass_every: Duration,
    /// The users come first, and then the customers.
    pub(crate) all: Vec<Query>,
    /// The name of the table of marks.
    pub(crate) marks: String,
    /// If the file lists no table, the application inserts all marks itself.
    pub(crate) tables: Vec<ListedTable>,
}

impl Queries {
    pub(crate) fn has(&self, source: &Source) -> bool {
        self.all.iter().any(|query| query.source == *source)
    }

    /// Returns the source that has a row for each container.
    pub(crate) fn source_of_containers(&self) -> Option<Source> {
        let container_type = self.container_type.clone()?;
        Some(if self.has(&Source::Customers) { Source::Customers } else { Source::Objects(container_type) })
    }

    /// Returns `<type>:<id>` of a container.
    pub(crate) fn container_reference(&self, id: &str) -> String {
        format!("{}:{id}", self.container_type.as_deref().unwrap_or_default())
    }

    /// Returns the id in `<type>:<id>` if the type is that of the containers.
    pub(crate) fn container_id<'a>(&self, reference: &'a str) -> Option<&'a str> {
        reference.strip_prefix(self.container_type.as_deref()?)?.strip_prefix(':')
    }

    fn new(file: SyncFile, dialect: Dialect) -> Result<Self, Error> {
        let mut all = Vec::new();
        add(&mut all, "users", &Source::Users, file.users)?;
        add(&mut all, "customers", &Source::Customers, file.customers)?;
        for (object_type, texts) in file.objects {
            add(&mut all, &format!("objects.{object_type}"), &Source::Objects(object_type), texts)?;
        }
        add(&mut all, "groups", &Source::Groups, file.groups)?;
        add(&mut all, "members", &Source::Members, file.members)?;
        add(&mut all, "grants", &Source::Grants, file.grants)?;
        if !(1..=QUERIES_MAX).contains(&all.len()) {
            return Err(Error::File(format!(
                "the file must have 1 to {QUERIES_MAX} queries, such as `users`"
            )));
        }
        let pass_every = file.every.as_deref().map_or(Ok(PASS_EVERY), parse_interval)?;
        let container_type = file.container_type;
        let split_by =
            container_type.as_deref().map(|name| parse_type("`container_type`", name)).transpose()?;
        let object_types = all.iter().filter_map(|query| match &query.source {
            Source::Objects(name) => Some(parse_type(&format!("the type `{name}` of `objects`"), name)),
            _ => None,
        });
        let compared_types = object_types.collect::<Result<_, _>>()?;
        if file.tables.len() > TABLES_MAX {
            return Err(Error::File(format!("`tables` may have at most {TABLES_MAX} tables")));
        }
        let listed = |(name, entry)| ListedTable::new(name, entry, container_type.as_deref(), dialect);
        let tables = file.tables.into_iter().map(listed).collect::<Result<_, _>>()?;
        let queries = Self {
            container_type,
            split_by,
            compared_types,
            pass_every,
            all,
            marks: name_of_marks(file.marks)?,
            tables,
        };
        match queries.source_of_containers() {
            None if queries.has(&Source::Customers) => {
                Err(Error::File("`customers` needs `container_type`, such as `folder`".to_owned()))
            }
            Some(source) if !queries.has(&source) => Err(Error::File(
                "`container_type` needs a query for the containers: `customers`, or that type in `objects`"
                    .to_owned(),
            )),
            _ => Ok(queries),
        }
    }
}

fn add(all: &mut Vec<Query>, member: &str, source: &Source, texts: Texts) -> Result<(), Error> {
    let is_list = texts.0.len() > 1;
    for (index, text) in texts.0.iter().enumerate() {
        let name = if is_list { format!("{member}[{index}]") } else { member.to_owned() };
        let sql = text.trim_end_matches(|char: char| char == ';' || char.is_whitespace());
        if sql.is_empty() {
            return Err(Error::File(format!("the query `{name}` is empty")));
        }
        all.push(Query { name: name.into(), source: source.clone(), sql: sql.to_owned() });
    }
    Ok(())
}

fn name_of_marks(name: Option<String>) -> Result<String, Error> {
    let name = name.unwrap_or_else(|| DEFAULT_MARKS.to_owned());
    if is_identifier(&name) && name.len() <= MARKS_NAME_CHARS_MAX && name == name.to_lowercase() {
        return Ok(name);
    }
    Err(Error::File(format!(
        "`marks` must be a name of at most {MARKS_NAME_CHARS_MAX} of `a-z`, `0-9` and `_`"
    )))
}

fn parse_type(what: &str, name: &str) -> Result<ObjectType, Error> {
    name.parse().map_err(|error| Error::File(format!("{what} is refused: {error}")))
}

fn parse_interval(text: &str) -> Result<Duration, Error> {
    let length =
        charter_input::parse_duration(text).filter(|it| (PASS_EVERY_MIN..=PASS_EVERY_MAX).contains(it));
    length.ok_or_else(|| Error::File("`every` must be a length from `1s` to `30d`, such as `1h`".to_owned()))
}
