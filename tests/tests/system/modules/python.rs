//! The manual's module in Python.

use super::*;
use charter_test_services::{Tool, installed};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn example_runs_and_a_missing_import_is_named() {
    // It comes with `protoc`.
    Tool::GO.require().unwrap();
    let python = charter_tests::python().unwrap();
    let fixture = Fixture::new("hello", 1).await;
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let example = fixture.folder.path().join("hello_module.py");
    fs::copy(root.join("docs/examples/hello_module.py"), &example).unwrap();
    let program = fixture.script(&format!("exec '{}' '{}'", python.display(), example.display()));
    let install = format!("application module install {program}");
    fixture.refused(&install, "ModuleNotFoundError: No module named 'module_pb2'");

    let mut protoc = std::process::Command::new(installed("protoc").unwrap());
    protoc.arg("--python_out").arg(fixture.folder.path()).arg("module.proto");
    assert!(
        protoc.current_dir(root.join("crates/extensions/module-protocol/proto")).status().unwrap().success()
    );
    fixture.cli(&install);
    assert_eq!(fixture.cli("application module call NAME GET greeting"), "Hello, ada\n");
    // It does not know `DescribeScreens`, like a module of an earlier build.
    let screens = fixture.admin.get("/api/v1/module-screens").await.unwrap().body["items"][0].take();
    assert_eq!(
        (&screens["module"], screens.get("screens"), screens.get("cause")),
        (&json!("hello"), None, None)
    );
    // An owner's wildcard gets past the server, so the module has to ask.
    let olga = fixture.user("olga").await;
    fixture.cli("object folder create own");
    fixture.cli("object transfer folder:own olga");
    let refusal = fixture.call(&olga, "GET greeting", Value::Null, 403).await;
    assert!(refusal["detail"].as_str().unwrap().contains("hello.greeting.read"), "{refusal}");
    fixture.cli("application module uninstall NAME --yes");
    fixture.until_no_process_is_left().await;
}
