//! The company's application `docs`, in which its customers keep their documents. It is the application of the README.

use charter_api_types::{DemoApplication, IntegrationCreate};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

const CATALOG: &str = include_str!("../../../../examples/documents/catalog.yaml");

/// A customer, whose first user administers it.
struct Customer {
    id: &'static str,
    name: &'static str,
    users: [&'static str; 3],
}

const CUSTOMERS: [Customer; 3] = [
    Customer { id: "blockworks", name: "Blockworks", users: ["Ann Berger", "Bob Castillo", "Cleo Dunn"] },
    Customer { id: "pixel-school", name: "Pixel School", users: ["Dana Ek", "Emil Frost", "Fay Gordon"] },
    Customer { id: "redstone-club", name: "Redstone Club", users: ["Gus Holm", "Hedy Iqbal", "Ivo Jung"] },
];
const DOCUMENTS: [&str; 4] = ["Budget", "Contract", "House rules", "Salaries"];

/// The application and its requests.
#[derive(Debug)]
pub struct Application;

impl Application {
    /// Its name, which is also that of its folder.
    const NAME: &str = "docs";

    /// Returns the requests that create it, and each customer with its users and documents.
    pub(crate) fn plan() -> Result<DemoApplication, charter_yaml::Error> {
        let request = IntegrationCreate {
            name: Self::name()?,
            folder: Self::name()?,
            catalog: charter_yaml::read(CATALOG, charter_yaml::no_member)?,
            acts_for: Vec::new(),
            quota: None,
        };
        Ok(DemoApplication {
            request,
            changes: CUSTOMERS.iter().map(|customer| json!({"changes": items_of(customer)})).collect(),
        })
    }

    fn name<T: DeserializeOwned>() -> Result<T, charter_yaml::Error> {
        charter_yaml::read(Self::NAME, charter_yaml::no_member)
    }

    /// Returns the bodies of the checks of one day. The last check is refused, because a viewer may not edit.
    pub fn checks(days_ago: u8) -> Vec<Value> {
        let day = usize::from(days_ago);
        let (Some(customer), Some(document)) =
            (CUSTOMERS.iter().cycle().nth(day), DOCUMENTS.iter().cycle().nth(day))
        else {
            return Vec::new();
        };
        let [administrator, _, viewer] = customer.users;
        let object = format!("doc:{}", document_id(customer, document));
        let check = |user: &str, permission: &str| json!({"user": user_id(user), "permission": permission, "object": object});
        vec![
            check(administrator, "docs.doc.edit"),
            check(viewer, "docs.doc.read"),
            check(viewer, "docs.doc.edit"),
        ]
    }
}

fn user_id(name: &str) -> String {
    name.split(' ').next().unwrap_or(name).to_lowercase()
}

fn document_id(customer: &Customer, name: &str) -> String {
    format!("{}-{}", customer.id, name.to_lowercase().replace(' ', "-"))
}

fn items_of(customer: &Customer) -> Vec<Value> {
    let [administrator, editor, viewer] = customer.users.map(user_id);
    let folder = format!("folder:{}", customer.id);
    let user = |name: &str| json!({"user": {"external_id": user_id(name), "username": user_id(name), "display_name": name}});
    let mut items: Vec<Value> = customer.users.map(user).into();
    items.push(json!({"customer": {
        "type": "folder", "external_id": customer.id, "name": customer.name,
        "parent": format!("folder:{}", Application::NAME), "administrator": administrator, "role": "editor",
    }}));
    for (user, role) in [(editor, "editor"), (viewer, "viewer")] {
        items.push(json!({"member": {"customer": folder, "user": user}}));
        items.push(json!({"access": {"subject": format!("user:{user}"), "scope": folder, "role": role}}));
    }
    for name in DOCUMENTS {
        let id = document_id(customer, name);
        items.push(json!({"object": {"type": "doc", "external_id": id, "name": name, "parent": folder}}));
    }
    items
}
