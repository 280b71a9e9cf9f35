//! A whole module: notes that their owners can share.

use charter_module_sdk::*;
use std::{path::PathBuf, process::ExitCode};

struct Notes(PathBuf);

impl Module for Notes {
    fn describe() -> Description {
        Description {
            name: "notes".into(),
            title: "Notes".into(),
            version: "1.0".into(),
            permissions: vec![
                Permission::new("notes.note.create", "Write notes", &["folder"]),
                Permission::new("notes.note.read", "Read a note", &["notes-note"]),
                Permission::new("notes.note.manage", "Rename and delete a note", &["notes-note"]),
            ],
            object_types: vec![ObjectType::new("notes-note", "notes.note")],
            needs_data_folder: true,
        }
    }

    async fn start(_: Host, data_folder: PathBuf) -> Result<Self> {
        Ok(Self(data_folder))
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        // This host acts for the caller: Charter checks their permissions at each call.
        let host = &request.host;
        match (request.method.as_str(), &request.segments()[..]) {
            ("POST", ["notes", name]) => {
                let note = host.create_object("notes-note", name, Some(name), GLOBAL).await?;
                std::fs::write(self.0.join(note.id), &request.body)?;
                Ok(Response::no_content())
            }
            ("GET", ["notes", name]) => {
                let note = host.require("notes.note.read", &format!("notes-note:{name}")).await?;
                host.record("notes.note.read", &note.reference(), "showed").await?;
                Ok(Response::ok("text/plain", std::fs::read(self.0.join(note.id))?))
            }
            _ => Err(Error::no_route()),
        }
    }
}

fn main() -> ExitCode {
    serve::<Notes>()
}
