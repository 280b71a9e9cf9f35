//! On random worlds, three answers agree for each row: a check with its parent, the filter in a real database, and a
//! check after the row is registered. The ids of each type are serial numbers, so they overlap.

use charter_client::application::{Column, Dialect, Filter, Table};
use charter_events::{
    EventMeta, ObjectCreated, ObjectId, ObjectInheritanceChanged, ObjectType, Scope, Timestamp,
};
use charter_policy::{FilterQuery, FilterReader, ObjectInParent, Policy};
use charter_test_services::Database;
use charter_testkit::{
    history::parsed,
    model::{ListQuestion, World},
    random::History,
};
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};

const CREATE_TABLE: &str =
    "CREATE TABLE items (id bigint PRIMARY KEY, project_id integer, folder_id integer)";
/// The types of parent that a table has columns for. With `None` it has all columns, and does not name them.
const TABLES: [Option<&[&str]>; 4] = [None, Some(&["project", "folder"]), Some(&["project"]), Some(&[])];

/// The rows of one type in a random world, and filters on them.
struct Case {
    /// The statements that replace the rows of the table.
    fill: String,
    lists: Vec<ExpectedList>,
}

struct ExpectedList {
    label: String,
    table: Table,
    filter: Filter,
    ids: Vec<i64>,
}

/// A random world in which each container also holds one unregistered row of a type.
struct Application {
    policy: Policy,
    /// The policy after all rows are registered.
    registered: Policy,
    last_meta: EventMeta,
    now: Timestamp,
}

impl Application {
    fn of(history: &History, world: &World, object_type: &str) -> Self {
        let events = history.events();
        let mut policy = Policy::new();
        for (meta, event) in &events {
            policy.apply(meta, event).unwrap();
        }
        let mut registered = policy.clone();
        for (number, container) in (0..).zip(world.containers()) {
            let created = ObjectCreated {
                object: ObjectId::from_u128(u128::MAX / 3 + number),
                object_type: parsed(object_type),
                external_id: None,
                name: parsed("Row"),
                parent: Some(container.id),
                owner: None,
                inherits: true,
            };
            let offset = registered.version().plus(1).unwrap();
            registered
                .apply(&EventMeta { offset, ..events.last().unwrap().0.clone() }, &created.into())
                .unwrap();
        }
        Self { policy, registered, last_meta: events.last().unwrap().0.clone(), now: history.now }
    }

    fn type_of(&self, object: ObjectId) -> &str {
        self.registered.type_of_object(object).unwrap().as_str()
    }

    fn serial_id(&self, object: ObjectId) -> i64 {
        let mut of_type = self.registered.objects_of_type(self.type_of(object), None);
        of_type.position(|known| known.id == object).unwrap().try_into().unwrap()
    }

    /// A row in a project also names the nearest folder above it, as tables with a tenant's column do.
    fn fill(&self, object_type: &str) -> String {
        let cell =
            |object: Option<ObjectId>| object.map_or("NULL".to_owned(), |id| self.serial_id(id).to_string());
        let mut statements = vec!["DELETE FROM items".to_owned()];
        for row in self.registered.objects_of_type(object_type, None) {
            let project = cell(row.parent.filter(|parent| self.type_of(*parent) == "project"));
            let folder =
                cell(self.registered.ancestors(row.id).find(|above| self.type_of(*above) == "folder"));
            statements
                .push(format!("INSERT INTO items VALUES ({}, {project}, {folder})", self.serial_id(row.id)));
        }
        statements.join(";")
    }

    /// Returns the answer after the row is registered, and asserts that a check with a parent gives the same.
    fn allows(&self, question: &ListQuestion, row: ObjectId, parent: Option<ObjectId>) -> bool {
        let mut expected = self.registered.check(question.user, &question.key, Scope::Object(row), self.now);
        expected.version = self.policy.version();
        let is_unregistered = self.policy.object(row).is_none();
        let Some(parent) = parent else { return expected.allowed() };
        let object =
            ObjectInParent::new(parsed(question.object_type), parsed(&row.to_string()), parent, false);
        let answer = self.policy.check_with_parent(question.user, &question.key, &object, self.now);
        assert_eq!(answer.decision, expected, "{question:?} on {object:?}");
        assert_eq!(answer.unregistered, is_unregistered);
        self.assert_private_row_inherits_nothing(question, row, object);
        expected.allowed()
    }

    /// Compares the check of a row that its table marks as private with that of an object that does not inherit.
    fn assert_private_row_inherits_nothing(
        &self,
        question: &ListQuestion,
        row: ObjectId,
        mut object: ObjectInParent,
    ) {
        object.is_private = true;
        let answer = self.policy.check_with_parent(question.user, &question.key, &object, self.now);
        let mut sealed = self.registered.clone();
        if sealed.object(row).unwrap().inherits {
            let meta = EventMeta { offset: sealed.version().plus(1).unwrap(), ..self.last_meta.clone() };
            sealed.apply(&meta, &ObjectInheritanceChanged { object: row, inherits: false }.into()).unwrap();
        }
        let expected = sealed.check(question.user, &question.key, Scope::Object(row), self.now);
        assert_eq!(answer.decision.allowed(), expected.allowed(), "{question:?} on {object:?}");
    }

    fn filter(&self, question: &ListQuestion, parent_types: Option<&[&str]>) -> Filter {
        let ListQuestion { user, key, object_type, within } = question;
        let query = FilterQuery { user: *user, permission: key, object_type, within: *within };
        let types: Option<Vec<ObjectType>> =
            parent_types.map(|names| names.iter().copied().map(parsed).collect());
        let found =
            self.policy.container_filter(&query, types.as_deref(), FilterReader::Unrestricted, self.now);
        let found = found.unwrap().map_ids(|id| self.serial_id(id).to_string());
        let base = found.base;
        let members = json!({
            "all": base.all, "top": base.top, "parents": base.parents, "container_parents": found.container_parents,
            "allow": base.allow, "deny": base.deny, "complete": base.complete, "policy_version": base.version,
        });
        serde_json::from_value(members).unwrap()
    }

    fn list(&self, question: &ListQuestion, parent_types: Option<&'static [&'static str]>) -> ExpectedList {
        let columns = parent_types.unwrap_or(&["project", "folder"]);
        let mut table = Table::new(Column::Integer("id"));
        for name in columns {
            table = table
                .parent(name, Column::Integer(if *name == "project" { "project_id" } else { "folder_id" }))
                .without_private_rows();
        }
        let filter = self.filter(question, parent_types);
        let mut ids = Vec::new();
        for row in self.registered.objects_of_type(question.object_type, None) {
            let has_column = row.parent.is_some_and(|parent| columns.contains(&self.type_of(parent)));
            let is_found = filter.all || has_column || self.policy.object(row.id).is_some();
            let lies_within = question.within.is_none_or(|root| self.registered.is_below(row.id, root));
            if self.allows(question, row.id, row.parent) && is_found && lies_within {
                ids.push(self.serial_id(row.id));
            }
        }
        ExpectedList { label: format!("{question:?} by {parent_types:?}: {filter:?}"), table, filter, ids }
    }
}

/// Returns the cases of 30 worlds, and of 400 with `CHARTER_TEST_FULL=1`. Every second world has ceilings.
fn cases() -> Vec<Case> {
    let worlds = if std::env::var_os("CHARTER_TEST_FULL").is_some() { 400 } else { 30 };
    let mut cases = Vec::new();
    for seed in 0..worlds {
        let history = History::long(seed, 200);
        let history = if seed % 2 == 1 { history.with_ceilings() } else { history };
        let world = World::of(history.events().iter().map(|(_, event)| event));
        let questions = history.list_questions(&world, 40);
        for object_type in ["folder", "project", "server"] {
            let application = Application::of(&history, &world, object_type);
            let of_type = questions.iter().filter(|question| question.object_type == object_type);
            let lists = of_type.flat_map(|question| TABLES.map(|types| application.list(question, types)));
            cases.push(Case { fill: application.fill(object_type), lists: lists.collect() });
        }
    }
    let occurs =
        |has: fn(&Filter) -> bool| cases.iter().flat_map(|case| &case.lists).any(|list| has(&list.filter));
    assert!(occurs(|it| it.all) && occurs(|it| it.top) && occurs(|it| !it.allow.is_empty()));
    assert!(occurs(|it| !it.parents.is_empty() && !it.container_parents.is_empty() && !it.deny.is_empty()));
    cases
}

#[test]
fn checks_with_a_parent_and_filters_agree_with_registered_rows_on_sqlite() {
    let connection = rusqlite::Connection::open_in_memory().unwrap();
    connection.execute_batch(CREATE_TABLE).unwrap();
    for case in cases() {
        connection.execute_batch(&case.fill).unwrap();
        for list in &case.lists {
            let condition = list.filter.to_sql(&list.table, Dialect::Sqlite, 1).unwrap();
            let statement = format!("SELECT id FROM items WHERE {} ORDER BY id", condition.sql);
            let mut query = connection.prepare(&statement).unwrap();
            let rows = query.query_map([&condition.parameter], |row| row.get(0)).unwrap();
            assert_eq!(rows.map(Result::unwrap).collect::<Vec<i64>>(), list.ids, "{}", list.label);
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn checks_with_a_parent_and_filters_agree_with_registered_rows_on_postgres() {
    let database = Database::fresh("rows").unwrap();
    let mut connection = PgConnection::connect(&database.owner_url).await.unwrap();
    sqlx::raw_sql(CREATE_TABLE).execute(&mut connection).await.unwrap();
    for case in cases() {
        sqlx::raw_sql(AssertSqlSafe(case.fill)).execute(&mut connection).await.unwrap();
        for list in &case.lists {
            let condition = list.filter.to_sql(&list.table, Dialect::Postgres, 1).unwrap();
            let statement = format!("SELECT id FROM items WHERE {} ORDER BY id", condition.sql);
            let query = sqlx::query_scalar(AssertSqlSafe(statement)).bind(condition.parameter);
            let ids: Vec<i64> = query.fetch_all(&mut connection).await.unwrap();
            assert_eq!(ids, list.ids, "{}", list.label);
        }
    }
    database.remove().unwrap();
}

const NAMED_ROWS: &str =
    "INSERT INTO named VALUES ('a', 'acme'), ('b', 'Acme'), ('c', NULL), ('D', 'zenith')";

/// Returns a query for the rows that a filter does not select, and its parameter. The filter selects only the row `a`.
fn query_for_refused_rows(dialect: Dialect) -> (String, String) {
    let members = json!({
        "all": false, "top": false, "parents": ["acme"], "allow": ["d"], "deny": [], "complete": true,
        "policy_version": 1,
    });
    let filter: Filter = serde_json::from_value(members).unwrap();
    let table =
        Table::new(Column::Text("id")).parent("folder", Column::Text("folder_id")).without_private_rows();
    let condition = filter.to_sql(&table, dialect, 1).unwrap();
    (format!("SELECT count(*) FROM named WHERE NOT {}", condition.sql), condition.parameter)
}

#[test]
fn negation_has_the_rows_in_another_case_and_without_a_parent_on_sqlite() {
    let connection = rusqlite::Connection::open_in_memory().unwrap();
    connection
        .execute_batch("CREATE TABLE named (id text COLLATE NOCASE, folder_id text COLLATE NOCASE)")
        .unwrap();
    connection.execute_batch(NAMED_ROWS).unwrap();
    let (statement, parameter) = query_for_refused_rows(Dialect::Sqlite);
    let refused: i64 = connection.query_row(&statement, [parameter], |row| row.get(0)).unwrap();
    assert_eq!(refused, 3);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: make test SUITE=databases"]
async fn negation_has_the_rows_in_another_case_and_without_a_parent_on_postgres() {
    let database = Database::fresh("cases").unwrap();
    let mut connection = PgConnection::connect(&database.owner_url).await.unwrap();
    let collation =
        "CREATE COLLATION no_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)";
    let table = "CREATE TABLE named (id text COLLATE no_case, folder_id text COLLATE no_case)";
    for statement in [collation, table, NAMED_ROWS] {
        sqlx::raw_sql(statement).execute(&mut connection).await.unwrap();
    }
    let (statement, parameter) = query_for_refused_rows(Dialect::Postgres);
    let query = sqlx::query_scalar(AssertSqlSafe(statement)).bind(parameter);
    let refused: i64 = query.fetch_one(&mut connection).await.unwrap();
    assert_eq!(refused, 3);
    database.remove().unwrap();
}
