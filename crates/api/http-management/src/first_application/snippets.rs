//! Programs that add a user and an object, share the object with the user, and check that. They share only their own
//! object, so that they do no harm to an application that is already in use.

use charter_api_types::Snippet;
use std::collections::BTreeMap;

const EXAMPLE_USER: &str = "alice";

/// It has no comments, because some shells would run them when they are pasted.
const CURL: &str = r#"curl -sS "$CHARTER_URL/api/v1/changes" -H "Authorization: Bearer $APPLICATION_TOKEN" \
  -H 'Content-Type: application/json' -w '\n' -d '{"changes": [
    {"user": {"external_id": "<new user>", "username": "<new user>"}},
    {"object": {"type": "<type>", "external_id": "welcome", "parent": "folder:<folder>"}},
    {"grant": {"subject": "user:<user>", "role": "viewer", "scope": "<type>:welcome"}}]}'

curl -sS "$CHARTER_URL/api/v1/check" -H "Authorization: Bearer $APPLICATION_TOKEN" \
  -H 'Content-Type: application/json' -w '\n' \
  -d '{"user": "<user>", "permission": "<permission>", "object": "<type>:welcome"}'
"#;

const PYTHON: &str = r#"import os
from charter_sdk import Charter

charter = Charter(os.environ["CHARTER_URL"], os.environ["APPLICATION_TOKEN"])

# Tell Charter what exists. This is safe to repeat.
charter.apply([
    {"user": {"external_id": "<new user>", "username": "<new user>"}},
    {"object": {"type": "<type>", "external_id": "welcome", "parent": "folder:<folder>"}},
    {"grant": {"subject": "user:<user>", "role": "viewer", "scope": "<type>:welcome"}},
])

print(charter.can("<user>", "<permission>", "<type>:welcome"))
"#;

const TYPESCRIPT: &str = r#"import { Charter } from "charter-sdk";

const { CHARTER_URL = "", APPLICATION_TOKEN = "" } = process.env;
const charter = new Charter({ url: CHARTER_URL, token: APPLICATION_TOKEN });

// Tell Charter what exists. This is safe to repeat.
await charter.apply([
  { user: { external_id: "<new user>", username: "<new user>" } },
  { object: { type: "<type>", external_id: "welcome", parent: "folder:<folder>" } },
  { grant: { subject: "user:<user>", role: "viewer", scope: "<type>:welcome" } },
]);

console.log(await charter.can("<user>", "<permission>", "<type>:welcome"));
"#;

const GO: &str = r#"package main

import (
    "context"
    "fmt"
    "log"
    "os"

    "charter.example/charter"
)

func main() {
    ctx := context.Background()
    client, err := charter.New(os.Getenv("CHARTER_URL"), os.Getenv("APPLICATION_TOKEN"))
    if err != nil {
        log.Fatal(err)
    }

    // Tell Charter what exists. This is safe to repeat.
    _, err = client.Apply(ctx,
        charter.Change{User: &charter.UserItem{ExternalID: "<new user>", Username: "<new user>"}},
        charter.Change{Object: &charter.ObjectItem{Type: "<type>", ExternalID: "welcome", Parent: "folder:<folder>"}},
        charter.Change{Grant: &charter.GrantItem{Subject: "user:<user>", Role: "viewer", Scope: "<type>:welcome"}},
    )
    if err != nil {
        log.Fatal(err)
    }

    allowed, err := client.Can(ctx, "<user>", "<permission>", "<type>:welcome")
    if err != nil {
        log.Fatal(err)
    }
    fmt.Println(allowed)
}
"#;

/// The manual of each server has the sources of the SDKs of its release, so no registry has to have them.
const INSTALL_COMMANDS: [(&str, &str); 3] = [
    ("python", r#"pip install "$CHARTER_URL/docs/sdks/charter-python.tar.gz""#),
    (
        "typescript",
        r#"curl -fsS "$CHARTER_URL/docs/sdks/charter-typescript.tar.gz" | tar -xz &&
  npm pack ./charter-typescript && npm install ./charter-sdk-<version>.tgz"#,
    ),
    (
        "go",
        r#"curl -fsS "$CHARTER_URL/docs/sdks/charter-go.tar.gz" | tar -xz &&
  go mod edit -require charter.example/charter@v<version> -replace charter.example/charter=./charter-go"#,
    ),
];

/// Returns the commands that install each SDK into the project in the current folder, by language.
pub(super) fn install_commands() -> BTreeMap<String, String> {
    let with_version = |command: &str| command.replace("<version>", env!("CARGO_PKG_VERSION"));
    INSTALL_COMMANDS
        .into_iter()
        .map(|(language, command)| (language.to_owned(), with_version(command)))
        .collect()
}

/// The names in the programs. None of them has a character that a string would have to escape.
pub(super) struct Example {
    /// The username of a person of the installation. Without it, the programs add a user of the application.
    pub(super) person: Option<String>,
    pub(super) object_type: String,
    pub(super) permission: String,
    pub(super) folder: String,
}

impl Example {
    pub(super) fn snippets(&self) -> Vec<Snippet> {
        let snippet =
            |language: &str, template| Snippet { language: language.to_owned(), code: self.fill(template) };
        vec![
            snippet("curl", CURL),
            snippet("python", PYTHON),
            snippet("typescript", TYPESCRIPT),
            snippet("go", GO),
        ]
    }

    fn fill(&self, template: &str) -> String {
        let is_needed = |line: &&str| self.person.is_none() || !line.contains("<new user>");
        let code: String = template.split_inclusive('\n').filter(is_needed).collect();
        code.replace("<new user>", EXAMPLE_USER)
            .replace("<user>", self.person.as_deref().unwrap_or(EXAMPLE_USER))
            .replace("<type>", &self.object_type)
            .replace("<permission>", &self.permission)
            .replace("<folder>", &self.folder)
    }
}
