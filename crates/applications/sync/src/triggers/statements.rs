//! Writes the SQL of the triggers. It does no I/O.

use crate::{
    database::Dialect,
    file::Queries,
    listed_table::{Concerned, Ids, ListedTable, with_row_named},
    marks::EVERYTHING,
    names::short_hash,
};

/// PostgreSQL cuts a longer name, and MySQL refuses it.
const NAME_CHARS_MAX: usize = 63;
const EVENTS: [(&str, &[&str]); 3] =
    [("INSERT", &["NEW"]), ("UPDATE", &["OLD", "NEW"]), ("DELETE", &["OLD"])];

pub(super) struct Trigger {
    pub(super) name: String,
    /// The text that the database stores for the trigger, or for its function.
    pub(super) body: String,
    /// When the trigger runs, such as `AFTER INSERT ON users FOR EACH ROW`.
    moment: String,
}

/// Writes the statements for one table.
pub(super) struct Writer<'a> {
    pub(super) dialect: Dialect,
    pub(super) file: &'a Queries,
    pub(super) table: &'a ListedTable,
}

impl Writer<'_> {
    pub(super) fn triggers(&self) -> Vec<Trigger> {
        let table = self.quoted_table();
        if self.dialect != Dialect::Postgres {
            let trigger = |(event, rows): (&str, &[&str])| Trigger {
                name: self.name(&event.to_lowercase()),
                body: self.insertion(rows),
                moment: format!("AFTER {event} ON {table} FOR EACH ROW"),
            };
            return EVENTS.map(trigger).into();
        }
        // The function compares the columns itself, because `UPDATE OF` would forbid a change of their types.
        let branches =
            EVENTS.map(|(event, rows)| format!("  WHEN '{event}' THEN {};\n", self.insertion(rows)));
        let body = format!(
            "BEGIN CASE TG_OP\n{}  ELSE {};\nEND CASE; RETURN NULL; END",
            branches.concat(),
            mark_of_everything(self.file)
        );
        let trigger = |ending, moment| Trigger { name: self.name(ending), body: body.clone(), moment };
        vec![
            trigger("rows", format!("AFTER INSERT OR UPDATE OR DELETE ON {table} FOR EACH ROW")),
            trigger("truncate", format!("AFTER TRUNCATE ON {table} FOR EACH STATEMENT")),
        ]
    }

    /// Returns a query that fails for a mistyped name. A trigger with such a name would make the application's own
    /// writes fail.
    pub(super) fn check_of_names(&self) -> String {
        let of_ids = self.table.concerned.iter().flat_map(|it| it.ids.columns());
        let columns = of_ids.chain(self.table.columns.iter().flatten().map(String::as_str));
        let mut conditions = vec!["1 = 0".to_owned()];
        conditions.extend(columns.map(|name| format!("changed_row.{} IS NULL", self.dialect.quoted(name))));
        conditions.extend(
            self.table.queries().map(|sql| format!("NULL IN ({}\n)", with_row_named(sql, "changed_row"))),
        );
        format!("SELECT 1 FROM {} changed_row WHERE {} LIMIT 0", self.quoted_table(), conditions.join(" OR "))
    }

    /// Returns the statements that replace the table's triggers.
    pub(super) fn creation(&self) -> Vec<String> {
        let triggers = self.triggers();
        let function = self.dialect.quoted(&self.name("mark"));
        let mut statements = Vec::new();
        if let Some(Trigger { body, .. }) = triggers.first().filter(|_| self.dialect == Dialect::Postgres) {
            // The application's role needs no right on the marks, and can't put its own tables in their place.
            statements.push(format!(
                "CREATE OR REPLACE FUNCTION {function}() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $charter${body}$charter$"
            ));
            statements.push(format!(
                "DO $$BEGIN EXECUTE 'ALTER FUNCTION {function}() SET search_path = ' || current_setting('search_path') || ', pg_temp'; END$$"
            ));
        }
        for Trigger { name, body, moment } in triggers {
            let name = self.dialect.quoted(&name);
            let (on_table, action) = match self.dialect {
                Dialect::Postgres => {
                    (format!(" ON {}", self.quoted_table()), format!("EXECUTE FUNCTION {function}()"))
                }
                Dialect::MySql => (String::new(), format!("\n  {body}")),
                Dialect::Sqlite => (String::new(), format!("BEGIN\n  {body};\nEND")),
            };
            statements.push(format!("DROP TRIGGER IF EXISTS {name}{on_table}"));
            statements.push(format!("CREATE TRIGGER {name} {moment} {action}"));
        }
        statements
    }

    pub(super) fn quoted_table(&self) -> String {
        self.table.name.split('.').map(|part| self.dialect.quoted(part)).collect::<Vec<_>>().join(".")
    }

    fn name(&self, ending: &str) -> String {
        let name = format!("{}_{}_{ending}", self.file.marks, self.table.name.replace('.', "_"));
        if name.len() <= NAME_CHARS_MAX {
            name
        } else {
            format!("charter_marks_{}_{ending}", short_hash(&name))
        }
    }

    /// Returns the statement that inserts the marks of the old row, the new row, or both.
    fn insertion(&self, rows: &[&str]) -> String {
        let of_row =
            |row: &&str| self.table.concerned.iter().map(|it| self.selection(it, row)).collect::<Vec<_>>();
        let mut selections: Vec<String> = rows.iter().flat_map(of_row).collect();
        if selections.is_empty() {
            let has_containers = self.file.container_type.is_some();
            let mark = if has_containers { format!("'{EVERYTHING}'") } else { "NULL".to_owned() };
            selections.push(format!("SELECT {mark} AS changed"));
        }
        let columns = self.table.columns.as_ref().filter(|_| rows.len() > 1);
        let condition = columns.map_or_else(String::new, |columns| {
            let changes: Vec<String> = columns.iter().map(|name| self.has_changed(name)).collect();
            format!(" WHERE {}", if changes.is_empty() { "1 = 0".to_owned() } else { changes.join(" OR ") })
        });
        format!(
            "INSERT INTO {} (changed) SELECT changed FROM ({}) marks{condition}",
            self.file.marks,
            selections.join(" UNION ")
        )
    }

    /// A query that finds no row, as after a cascade, leaves no mark. The trigger of the deleted parent does that.
    fn selection(&self, concerned: &Concerned, row: &str) -> String {
        let kind = &concerned.kind;
        let mark = |id: &str| match self.dialect {
            Dialect::Postgres => format!("'{kind}:' || {id}::text"),
            Dialect::MySql => format!("CAST(CONCAT('{kind}:', CONVERT({id} USING utf8mb4)) AS BINARY)"),
            Dialect::Sqlite => format!("'{kind}:' || {id}"),
        };
        match &concerned.ids {
            Ids::Column(name) => {
                format!("SELECT {} AS changed", mark(&format!("{row}.{}", self.dialect.quoted(name))))
            }
            // The empty first branch gives the query's column a name.
            Ids::Query(sql) => format!(
                "SELECT {} AS changed FROM (SELECT NULL AS id WHERE 1 = 0 UNION ALL SELECT * FROM ({}\n) found_ids) ids",
                mark("ids.id"),
                with_row_named(sql, row)
            ),
        }
    }

    /// Ids are compared exactly, so a change of letter case counts under every collation.
    fn has_changed(&self, column: &str) -> String {
        let column = self.dialect.quoted(column);
        match self.dialect {
            Dialect::Postgres => {
                format!("OLD.{column}::text COLLATE \"C\" IS DISTINCT FROM NEW.{column}::text")
            }
            Dialect::MySql => format!("NOT (CAST(OLD.{column} AS BINARY) <=> CAST(NEW.{column} AS BINARY))"),
            Dialect::Sqlite => format!("OLD.{column} COLLATE BINARY IS NOT NEW.{column}"),
        }
    }
}

pub(super) fn mark_of_everything(file: &Queries) -> String {
    format!("INSERT INTO {} (changed) VALUES ('{EVERYTHING}')", file.marks)
}
