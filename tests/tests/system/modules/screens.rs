//! The screens that modules describe: who gets them, from which server, and what is refused.

use super::*;

const ECHO_SCREENS: &str = include_str!("../../../go-module/screens.json");

async fn listed(caller: &Caller) -> Value {
    caller.get("/api/v1/module-screens").await.unwrap().expect(200).unwrap().body["items"].take()
}

/// Returns a program of the Go module that describes what this file holds when it starts.
fn program_reading(fixture: &Fixture, file: &Path) -> String {
    fixture.script(&format!("ECHO_SCREENS='{}' exec {}", file.display(), fixture.program()))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn users_of_a_module_get_the_screens_of_its_program_from_every_server() {
    let (fixture, olga) = Fixture::with_server("echo", 2).await;
    let other = fixture.fleet.admin(1).unwrap();
    let has_title = async |title: &str| {
        let screens = &listed(&olga.with_url(other.url())).await[0]["screens"];
        screens["objects"][0]["overview"]["title"]["en"] == title
    };
    eventually("the other server has the screens", 60, async || has_title("Echo servers").await)
        .await
        .unwrap();
    assert_eq!(listed(&olga).await, listed(&other).await);
    assert_eq!(listed(&fixture.user("sam").await).await, json!([]));

    let file = fixture.folder.path().join("screens.json");
    fs::write(&file, ECHO_SCREENS.replace("Echo servers", "Ports")).unwrap();
    fixture.cli(&format!("application module upgrade echo {}", program_reading(&fixture, &file)));
    eventually("the other server has the new ones", 60, async || has_title("Ports").await).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn invalid_screens_prevent_an_installation_and_an_upgrade_but_not_a_start() {
    let mut fixture = Fixture::new("echo", 1).await;
    let file = fixture.folder.path().join("screens.json");
    let program = program_reading(&fixture, &file);
    let invalid = ECHO_SCREENS.replace("servers/{object}/start", "../../../users");
    let fault = "screens are invalid at `objects[0].status.actions[0].path`: `../../../users` is not a path";
    fs::write(&file, &invalid).unwrap();
    fixture.refused(&format!("application module install {program}"), fault);
    assert_eq!(listed(&fixture.admin).await, json!([]));

    fs::write(&file, "").unwrap();
    fixture.cli(&format!("application module install {program}"));
    assert_eq!(
        listed(&fixture.admin).await,
        json!([{"module": "echo", "title": "Echo", "platform_wide": []}])
    );

    fs::write(&file, &invalid).unwrap();
    fixture.refused("application module upgrade echo", fault);
    fixture.fleet.stop(0).unwrap();
    fixture.fleet.restart(0).await.unwrap();
    fixture.until_printed("application module ls", "running").await;
    fixture.call(&fixture.admin, "POST servers", json!({"name": "survival"}), 201).await;
    let module = listed(&fixture.admin).await[0].take();
    assert!(module["screens"].is_null() && module["cause"].as_str().unwrap().contains(fault), "{module}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn programs_beside_the_server_are_offered_and_can_be_installed() {
    let fixture = Fixture::new("notes", 1).await;
    let shipped = fixture.admin.get("/api/v1/shipped-modules").await.unwrap().expect(200).unwrap();
    let items = shipped.body["items"].as_array().unwrap();
    // Cargo leaves `charter-module-notes.d` there too, which is no program.
    let notes: Vec<_> = items.iter().filter(|it| it["name"].as_str().unwrap().starts_with("notes")).collect();
    assert_eq!(notes.len(), 1, "{items:?}");
    fixture.cli(&format!("application module install {}", notes[0]["path"].as_str().unwrap()));
    assert_eq!(
        listed(&fixture.admin).await,
        json!([{"module": "notes", "title": "Notes", "platform_wide": []}])
    );
}
