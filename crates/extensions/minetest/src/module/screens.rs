//! What the dashboard shows of a server.

use super::catalog::{
    BACKUP, CHOOSE_NODE, CONFIGURE, CONSOLE, INSTALL_MODS, READ_FILES, RESTART, START, STOP, WRITE_FILES,
};
use crate::{settings::MOTD_CHARS_MAX, tasks::SERVER};
use charter_module_sdk::screens::{
    Action, Choice, Command, Creation, Deletion, Field, FieldKind, Files, Form, Format, Jobs, List, Log,
    Method, NamedValue, ObjectScreen, Overview, Panel, Screens, State, Status, Tab, Text, Tone, Transfer,
};

pub(crate) const RUNNING: &str = "running";
pub(crate) const STOPPED: &str = "stopped";
pub(crate) const MOVING: &str = "moving";
pub(crate) const UNREACHABLE: &str = "unreachable";

fn all(names: &[&str]) -> Vec<String> {
    names.iter().map(ToString::to_string).collect()
}

pub(crate) fn description() -> Screens {
    let game = vec![Panel::Log(console()), Panel::Jobs(jobs()), Panel::List(backups())];
    Screens::new(vec![ObjectScreen {
        object_type: SERVER.into(),
        status: Some(status()),
        tabs: vec![
            Tab::new("game", Text::new("Game", "Spiel"), game),
            Tab::new("files", Text::new("Files", "Dateien"), vec![Panel::Files(files())]),
            Tab::new(
                "settings",
                Text::new("Game settings", "Spieleinstellungen"),
                vec![Panel::Form(settings())],
            ),
        ],
        overview: Some(Overview {
            title: Text::new("Game servers", "Spielserver"),
            path: "servers".into(),
            columns: vec![NamedValue::new("node", node(), Format::Text)],
        }),
        create: Some(Creation {
            label: Text::new("New game server", "Neuer Spielserver"),
            path: "servers".into(),
            fields: vec![Field {
                needs: all(&[CHOOSE_NODE]),
                choices_path: Some("nodes".into()),
                unset: Some(Text::new("Choose one for me", "Automatisch wählen")),
                ..Field::new("node", node(), FieldKind::Choice)
            }],
        }),
        delete: Some(Deletion {
            path: "servers/{object}".into(),
            about: Text::new(
                "The world and its backups are deleted too.",
                "Die Welt und ihre Sicherungen werden auch gelöscht.",
            ),
        }),
    }])
}

fn node() -> Text {
    Text::new("Node", "Knoten")
}

fn status() -> Status {
    Status {
        path: "servers/{object}".into(),
        states: vec![
            State::new(RUNNING, Text::new("Running", "Läuft"), Tone::On),
            State::new(STOPPED, Text::new("Stopped", "Gestoppt"), Tone::Off),
            State::new(MOVING, Text::new("Moving", "Zieht um"), Tone::Busy),
            State::new(UNREACHABLE, Text::new("No answer", "Keine Antwort"), Tone::Failed),
        ],
        facts: vec![
            NamedValue::new("address", Text::new("Address for players", "Adresse für Spieler"), Format::Code),
            NamedValue::new("node", node(), Format::Text),
            NamedValue::new("crashes", Text::new("Crashes", "Abstürze"), Format::Text),
        ],
        actions: switches(),
    }
}

fn switches() -> Vec<Action> {
    let started = Text::new("The game is started.", "Das Spiel ist gestartet.");
    let restarted = Text::new("The game is restarted.", "Das Spiel ist neu gestartet.");
    let stopped = Text::new("The game is stopped.", "Das Spiel ist gestoppt.");
    vec![
        Action {
            needs: all(&[START]),
            states: all(&[STOPPED]),
            ..Action::new(Text::new("Start", "Starten"), "servers/{object}/start", started)
        },
        Action {
            needs: all(&[RESTART]),
            states: all(&[RUNNING]),
            confirm: Some(Text::new(
                "All players are disconnected, and can join again in a moment.",
                "Alle Spieler werden getrennt und können gleich wieder beitreten.",
            )),
            ..Action::new(Text::new("Restart", "Neu starten"), "servers/{object}/restart", restarted)
        },
        Action {
            needs: all(&[STOP]),
            states: all(&[RUNNING]),
            confirm: Some(Text::new(
                "All players are disconnected. The game saves its world, and stays off until it is started.",
                "Alle Spieler werden getrennt. Das Spiel speichert seine Welt und bleibt aus, bis es gestartet wird.",
            )),
            ..Action::new(Text::new("Stop", "Stoppen"), "servers/{object}/stop", stopped)
        },
    ]
}

fn console() -> Log {
    Log {
        title: Text::new("Console", "Konsole"),
        about: Some(Text::new(
            "At most the last 64 KiB of the log, since the last start.",
            "Höchstens die letzten 64 KiB des Logs, seit dem letzten Start.",
        )),
        path: "servers/{object}/console".into(),
        needs: all(&[CONSOLE]),
        command: Some(Command {
            path: "servers/{object}/console".into(),
            example: Some("time 12:00".into()),
            states: all(&[RUNNING]),
            otherwise: Some(Text::new(
                "The game takes commands while it runs.",
                "Das Spiel nimmt Befehle an, während es läuft.",
            )),
            ..Command::default()
        }),
    }
}

fn jobs() -> Jobs {
    Jobs {
        title: Text::new("Jobs on its node", "Aufträge auf seinem Knoten"),
        path: "servers/{object}/jobs".into(),
        actions: vec![
            Choice::new("start", Text::new("Start", "Start")),
            Choice::new("stop", Text::new("Stop", "Stopp")),
            Choice::new("restart", Text::new("Restart", "Neustart")),
            Choice::new("backup", Text::new("Backup", "Sicherung")),
        ],
        ..Jobs::default()
    }
}

fn backups() -> List {
    let transfer = |needs| Transfer { path: "servers/{object}/backups/{row}".into(), needs, in_parts: true };
    let backed_up = Text::new("The world is backed up.", "Die Welt ist gesichert.");
    List {
        title: Text::new("Backups", "Sicherungen"),
        about: Some(Text::new(
            "The last 10 stay. They are on the same disk as the world, so download one from time to time.",
            "Die letzten 10 bleiben. Sie liegen auf derselben Platte wie die Welt: Laden Sie ab und zu eine herunter.",
        )),
        path: "servers/{object}/backups".into(),
        member: Some("entries".into()),
        needs: all(&[BACKUP]),
        key: "name".into(),
        columns: vec![
            NamedValue::new("name", "Name".into(), Format::Code),
            NamedValue::new("modified_at", Text::new("Saved", "Gespeichert"), Format::Time),
            NamedValue::new("bytes", Text::new("Size", "Größe"), Format::Bytes),
        ],
        empty: Text::new("There is no backup yet.", "Es gibt noch keine Sicherung."),
        actions: vec![Action::new(Text::new("Back up", "Sichern"), "servers/{object}/backups", backed_up)],
        row_actions: actions_of_a_backup(),
        download: Some(transfer(all(&[READ_FILES]))),
        upload: Some(transfer(all(&[WRITE_FILES, INSTALL_MODS]))),
    }
}

fn actions_of_a_backup() -> Vec<Action> {
    let restore = Text::new("Restore", "Wiederherstellen");
    let restored = Text::new("The backup is restored.", "Die Sicherung ist wiederhergestellt.");
    let deleted = Text::new("The backup is deleted.", "Die Sicherung ist gelöscht.");
    vec![
        Action {
            needs: all(&[WRITE_FILES]),
            states: all(&[STOPPED]),
            otherwise: Some(Text::new(
                "A backup can be restored while the game is stopped.",
                "Eine Sicherung lässt sich wiederherstellen, während das Spiel gestoppt ist.",
            )),
            confirm: Some(Text::new(
                "The present world is deleted, and that of the backup takes its place. Settings and backups stay.",
                "Die jetzige Welt wird gelöscht und durch die der Sicherung ersetzt. Einstellungen und Sicherungen bleiben.",
            )),
            irreversible: true,
            ..Action::new(restore, "servers/{object}/backups/{row}/restore", restored)
        },
        Action {
            method: Method::Delete,
            confirm: Some(Text::new(
                "The backup is deleted for good. The world stays.",
                "Die Sicherung wird endgültig gelöscht. Die Welt bleibt.",
            )),
            ..Action::new(Text::new("Delete", "Löschen"), "servers/{object}/backups/{row}", deleted)
        },
    ]
}

fn files() -> Files {
    Files {
        title: Text::new("World", "Welt"),
        about: Some(Text::new(
            "Writing mods, Lua files and the game's databases also takes the permission to put code into worlds.",
            "Mods, Lua-Dateien und die Datenbanken des Spiels darf nur schreiben, wer auch Code in Welten legen darf.",
        )),
        path: "servers/{object}/files".into(),
        needs: all(&[READ_FILES]),
        needs_to_write: Some(all(&[WRITE_FILES])),
    }
}

fn settings() -> Form {
    let saved = Text::new("The settings are saved.", "Die Einstellungen sind gespeichert.");
    Form {
        title: Text::new("Game settings", "Spieleinstellungen"),
        about: Some(Text::new(
            "The game reads its settings when it starts. The last two apply at once.",
            "Das Spiel liest seine Einstellungen beim Start. Die letzten beiden gelten sofort.",
        )),
        path: "servers/{object}".into(),
        member: Some("settings".into()),
        edit: Action {
            method: Method::Patch,
            needs: all(&[CONFIGURE]),
            fields: setting_fields(),
            ..Action::new(Text::new("Change", "Ändern"), "servers/{object}", saved)
        },
        ..Form::default()
    }
}

fn setting_fields() -> Vec<Field> {
    let of_game = |name, label, kind| Field {
        unset: Some(Text::new("The game's default", "Vorgabe des Spiels")),
        ..Field::new(name, label, kind)
    };
    let greeting = Text::new("Message of the day", "Nachricht des Tages");
    let players = Text::new("Most players at once", "Höchstzahl an Spielern");
    vec![
        Field { max: Some(MOTD_CHARS_MAX.into()), ..Field::new("motd", greeting, FieldKind::Text) },
        Field { min: Some(0), max: Some(u8::MAX.into()), ..of_game("max_users", players, FieldKind::Number) },
        of_game("creative_mode", Text::new("Creative mode", "Kreativmodus"), FieldKind::Switch),
        of_game("enable_damage", Text::new("Damage", "Schaden"), FieldKind::Switch),
        of_game("enable_pvp", Text::new("Players can fight", "Kämpfe zwischen Spielern"), FieldKind::Switch),
        Field {
            required: true,
            choices: vec![
                Choice::new("on-crash", Text::new("Start it again", "Neu starten")),
                Choice::new("never", Text::new("Leave it off", "Aus lassen")),
            ],
            ..Field::new("restart", Text::new("After a crash", "Nach einem Absturz"), FieldKind::Choice)
        },
        Field {
            hint: Some(Text::new(
                "Prevents deleting the server, restoring a backup, and uninstalling the module.",
                "Verhindert, dass der Server gelöscht, eine Sicherung wiederhergestellt oder das Modul deinstalliert wird.",
            )),
            ..Field::new("protected", Text::new("Protected", "Geschützt"), FieldKind::Switch)
        },
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{module::catalog, settings::ServerSettings};
    use serde_json::json;

    #[test]
    fn description_is_valid_and_has_a_field_for_every_setting() {
        assert_eq!(description().check(&catalog::description()), Ok(()));
        let mut fields: Vec<_> = setting_fields().into_iter().map(|field| field.name).collect();
        let mut settings: Vec<_> =
            json!(ServerSettings::default()).as_object().unwrap().keys().cloned().collect();
        fields.sort();
        settings.sort();
        assert_eq!(fields, settings);
    }
}
