//! The interface for SQL queries: the names and types of the tables' columns, in both databases.

use charter_store::tables_sql::Dialect;
use charter_tables::{Column, PROJECTIONS, TableSpec};
use charter_testkit::Surface;

/// Returns the interface of this build's tables.
pub(super) fn surface() -> Surface {
    surface_of(PROJECTIONS.iter().flat_map(|projection| projection.spec().tables))
}

fn surface_of<'a>(tables: impl IntoIterator<Item = &'a TableSpec>) -> Surface {
    let mut surface = Surface::default();
    for table in tables {
        surface.offer(table.name);
        table.columns.iter().for_each(|column| add(&mut surface, table.name, column));
    }
    surface
}

fn add(surface: &mut Surface, table: &str, column: &Column) {
    let name = format!("{table}.{}", column.name);
    for (dialect, database) in [(Dialect::Postgres, "PostgreSQL"), (Dialect::Sqlite, "SQLite")] {
        surface.offer_with(&name, &format!("{} in {database}", dialect.column_type(column.kind)));
    }
    if column.optional {
        surface.demand(&name, "may be empty");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use charter_tables::Kind;

    const ID: Column = Column::new("id", Kind::Uuid, "its id");
    const NAME: Column = Column::new("name", Kind::Text, "its name");
    const MORE: Column = Column::maybe("more", Kind::Int, "more");
    const NAME_AS_NUMBER: Column = Column::new("name", Kind::Int, "its name");
    const NAME_OR_NONE: Column = Column::maybe("name", Kind::Text, "its name");

    #[test]
    fn removed_and_changed_columns_are_reported() {
        let table = |columns| {
            surface_of(&[TableSpec { name: "things", about: "things", columns, key: 1, indexes: &[] }])
        };
        let breaks = |columns| table(&[ID, NAME]).broken_by(&table(columns), "queries fail");
        assert_eq!(breaks(&[ID, NAME, MORE]), Vec::<String>::new());
        assert_eq!(breaks(&[ID]), ["`things.name` is gone: queries fail"]);
        assert_eq!(
            breaks(&[ID, NAME_AS_NUMBER]),
            [
                "`things.name` no longer has `TEXT in SQLite`: queries fail",
                "`things.name` no longer has `text COLLATE \"C\" in PostgreSQL`: queries fail",
            ]
        );
        assert_eq!(breaks(&[ID, NAME_OR_NONE]), ["`things.name` newly demands `may be empty`: queries fail"]);
    }
}
