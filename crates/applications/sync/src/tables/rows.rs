//! Converts a row to its item.

use super::{
    prepared::{CONTAINER, EXTERNAL_ID, Prepared},
    values,
};
use crate::{
    database::{Cell, Column},
    file::Queries,
    item::{Item, Kind, Source, Terms, grant_kind, member_kind, text, user_in},
    names,
    report::Fault,
};
use serde_json::Value;

pub(crate) const INVALID_ROW: &str = "invalid_row";

/// What a row says.
pub(super) struct Row {
    pub(super) item: Item,
    pub(super) external_id: Option<String>,
    /// The user whom the row names.
    pub(super) user: Option<String>,
    pub(super) fault: Option<Fault>,
    /// Whether the item can be stated. A fault in a truth value or a deny's time or scope leaves it usable.
    pub(super) is_usable: bool,
    /// Whether the query has the column `scope`, and the row has no value there.
    pub(super) lacks_scope: bool,
}

/// A value that can't be read.
struct Unreadable {
    detail: String,
    /// What takes its place, if the row is usable without it. The value never gives access.
    substitute: Option<Substitute>,
}

enum Substitute {
    LeftOut,
    False,
    /// Without its start or its end, a deny only lasts longer. Without its scope, it is on its container.
    LeftOutOfDeny,
}

/// `folder` is the application's folder, as `folder:<id>`.
pub(super) fn convert(prepared: &Prepared, file: &Queries, folder: &str, cells: Vec<Cell>) -> Row {
    let mut terms = Terms::new();
    let mut faults = Vec::new();
    for (column, cell) in prepared.columns.iter().zip(cells) {
        match value_of(column, cell) {
            Ok(value) => terms.extend(value.map(|value| (column.name.clone(), value))),
            Err(unreadable) => {
                if matches!(unreadable.substitute, Some(Substitute::False)) {
                    terms.insert(column.name.clone(), false.into());
                }
                faults.push(unreadable);
            }
        }
    }
    let owned = |member| text(&terms, member).map(str::to_owned);
    let container = prepared.container_column().and_then(owned);
    let external_id = owned(EXTERNAL_ID);
    let user = user_in(&terms);
    terms.remove(CONTAINER);
    let lacks_scope = !terms.contains_key("scope") && prepared.has_column("scope");
    if lacks_scope {
        forget_reach(&mut terms);
    }

    let around = container.as_deref().map_or_else(|| folder.to_owned(), |id| file.container_reference(id));
    let kind = add_defaults(&mut terms, &prepared.query.source, file, &around, folder);
    let item = Item {
        container: container.map(Box::from),
        ..Item::new(kind, &terms, Some(prepared.query.name.clone()))
    };
    let details: Vec<&str> = faults.iter().map(|it| it.detail.as_str()).collect();
    Row {
        fault: (!faults.is_empty()).then(|| item.fault(INVALID_ROW, details.join(", and "))),
        is_usable: faults.iter().all(|it| match it.substitute {
            Some(Substitute::LeftOut | Substitute::False) => true,
            Some(Substitute::LeftOutOfDeny) => kind == Kind::Deny,
            None => false,
        }),
        lacks_scope,
        item,
        external_id,
        user,
    }
}

/// Gives a deny the widest reach, before it moves from its object to its container. Its own reach was counted from the
/// object, and might not include that object any more.
pub(super) fn forget_reach(terms: &mut Terms) {
    terms.remove("affects");
    terms.remove("child_types");
}

/// Returns `None` where the item gets no such member.
fn value_of(described: &Column, cell: Cell) -> Result<Option<Value>, Unreadable> {
    let column = described.name.as_str();
    let unreadable = |rule: &str| Unreadable {
        detail: format!("the column `{column}` {rule}"),
        substitute: match column {
            "keep_administrator" => Some(Substitute::LeftOut),
            "active" | "inherits" => Some(Substitute::False),
            "not_before" | "expires_at" | "scope" => Some(Substitute::LeftOutOfDeny),
            _ => None,
        },
    };
    let Some(bytes) = cell else {
        return match column {
            EXTERNAL_ID | "slug" | "user" | "subject" | "active" => Err(unreadable("is NULL")),
            // An expression such as `'doc:' || doc_id` is NULL if a part is NULL. The default scope is far wider.
            "scope" => Err(unreadable("is NULL")),
            "owner" => Ok(Some(Value::Null)),
            "display_name" => Ok(Some("".into())),
            "inherits" => Ok(Some(true.into())),
            _ => Ok(None),
        };
    };
    match column {
        "name" | "display_name" => {
            return Ok(Some(names::display_name(&String::from_utf8_lossy(&bytes)).into()));
        }
        "username" => return Ok(Some(names::username(&String::from_utf8_lossy(&bytes)).into())),
        _ => {}
    }
    let text = String::from_utf8(bytes).map_err(|_| unreadable("is no text in UTF-8"))?;
    let text = if described.is_padded { text.trim_end_matches(' ').to_owned() } else { text };
    let value = match column {
        "active" | "inherits" | "keep_administrator" => {
            values::boolean(&text).ok_or_else(|| unreadable("is neither true nor false"))?.into()
        }
        "not_before" => return values::start(&text).map_err(|why| unreadable(&why)),
        "expires_at" => return values::end(&text).map_err(|why| unreadable(&why)),
        "permissions" => values::permissions(&text),
        _ => text.into(),
    };
    Ok(Some(value))
}

/// `around` is the row's container, or else the application's folder.
fn add_defaults(terms: &mut Terms, source: &Source, file: &Queries, around: &str, folder: &str) -> Kind {
    let mut default = |member: &str, value: Value| {
        terms.entry(member).or_insert(value);
    };
    match source {
        Source::Users => {
            default("active", true.into());
            Kind::User
        }
        Source::Customers => {
            default("type", file.container_type.clone().into());
            default("parent", folder.into());
            Kind::Customer
        }
        Source::Objects(object_type) => {
            let own = format!("{object_type}:{}", text(terms, EXTERNAL_ID).unwrap_or_default());
            terms.insert("type".to_owned(), object_type.as_str().into());
            terms.entry("parent").or_insert_with(|| if own == around { folder } else { around }.into());
            Kind::Object
        }
        Source::Groups => Kind::Group,
        Source::Members => {
            if !terms.contains_key("group") {
                terms.insert("customer".to_owned(), around.into());
            }
            member_kind(terms)
        }
        Source::Grants => {
            default("scope", around.into());
            grant_kind(terms)
        }
    }
}
