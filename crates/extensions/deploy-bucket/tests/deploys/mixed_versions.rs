//! This crate and a tool of format 1 in one bucket.

use crate::{
    A, X, Y, app_in_folder, component, deploy,
    format_1_tool::{self, Running},
    id, key, objects, refusal, roll_back, stored,
};
use std::{fs, path::Path};

/// The hash of the class table of `room` as B, without `previous`.
const EARLY_Y: &str = "2f5da9759b83518b";

fn old_refusal(app: &Path) -> String {
    format_1_tool::read(app).unwrap_err().to_string()
}

/// "A deploy with neither rules nor configuration stays format 1 with no marker, and nodes from before … take it"
#[tokio::test]
async fn old_reader_takes_a_deploy_without_rules() {
    let (folder, app) = app_in_folder();
    deploy(&app, &["actor room=A"]).await;
    deploy(&app, &["actor room=B"]).await;

    let running = format_1_tool::read(&folder.path().join(key(""))).unwrap();

    let classes = [("room".to_owned(), component('B').to_vec())].into();
    assert_eq!(running, Running { version: Y.into(), sequence: 2, previous: Some(X.into()), classes });
}

/// "they cannot parse wasmkeep-manifest 2 or a current with the marker"
#[tokio::test]
async fn old_reader_refuses_the_marker_and_format_2_and_unknown_lines() {
    for given in ["access room=existing", "access room=permission:chat.room.join", "config room=A=1"] {
        let (folder, app) = app_in_folder();
        let path = folder.path().join(key(""));
        let plan = deploy(&app, &["actor room=A", given]).await;
        let version = plan.target.version;
        assert_eq!(old_refusal(&path), "current is unreadable");

        fs::write(path.join("current"), format!("{version} 1")).unwrap();
        assert_eq!(old_refusal(&path), "not a manifest of format 1");

        let relabelled = plan.manifest.to_string().replace("manifest 2", "manifest 1");
        fs::write(path.join(format!("{version}/manifest")), relabelled).unwrap();
        assert_eq!(old_refusal(&path), "unknown line");
    }
}

/// "an old wasmkeep deploy (a CI image not upgraded) fails instead of writing a format-1 version on top"
#[tokio::test]
async fn old_deploy_tool_fails_instead_of_dropping_rules() {
    let (folder, app) = app_in_folder();
    let old_deploy = |code| format_1_tool::deploy(&folder.path().join(key("")), "room", &component(code));
    old_deploy('A').unwrap();
    deploy(&app, &["access room=internal"]).await;
    let before = (stored(&app, "current").await, objects(&app).await);

    assert_eq!(old_deploy('B').unwrap_err().to_string(), "current is unreadable");

    assert_eq!((stored(&app, "current").await, objects(&app).await), before);
    roll_back(&app, true).await.unwrap();
    assert_eq!(old_deploy('B').unwrap_err().to_string(), "current is unreadable");
}

/// "Directories written before … keep their ids"
#[tokio::test]
async fn early_directory_is_read_built_upon_and_rolled_back_to() {
    let (folder, app) = app_in_folder();
    for code in ['A', 'B'] {
        format_1_tool::deploy(&folder.path().join(key("")), "room", &component(code)).unwrap();
    }

    let version = app.load(&id(EARLY_Y)).await.unwrap();

    assert_eq!(version.manifest.previous, Some(id(X)));
    assert_eq!(version.components.into_values().collect::<Vec<_>>(), [component('B')]);
    assert!(deploy(&app, &["actor room=B"]).await.changes_nothing());
    assert_eq!(deploy(&app, &["access room=existing"]).await.manifest.previous, Some(id(EARLY_Y)));
    roll_back(&app, true).await.unwrap();
    assert_eq!(stored(&app, "current").await, format!("{EARLY_Y} 4 2"));
}

#[tokio::test]
async fn id_of_format_2_has_to_cover_previous() {
    let (_folder, app) = app_in_folder();
    let plan = deploy(&app, &["actor room=A", "access room=internal"]).await;
    let text = format!("wasmkeep-manifest 2\nprevious {X}\nclass room {A}\naccess room internal\n");
    app.bucket().put(&key(&format!("{}/manifest", plan.target.version)), text.into()).await.unwrap();

    let message = refusal(app.load(&plan.target.version).await);

    assert!(message.ends_with("its content does not match the id of its version"), "{message}");
}

#[tokio::test]
async fn newer_marker_stops_a_deploy() {
    let (_folder, app) = app_in_folder();
    deploy(&app, &["actor room=A"]).await;
    app.bucket().put(&key("current"), format!("{X} 2 3").into()).await.unwrap();

    assert_eq!(
        refusal(app.plan_deploy(crate::flags(&["actor room=B"])).await),
        "`apps/acme/chat/current` can't be used: its format marker is unknown: a newer program wrote it"
    );
}
