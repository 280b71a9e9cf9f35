//! Modules after a restore of Charter into a new folder.

use super::*;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs real modules and agents: make test SUITE=modules"]
async fn module_stays_stopped_until_it_has_its_data() {
    let mut fixture = Fixture::new("notes", 1).await;
    fixture.cli(&format!("application module install {}", fixture.program()));
    fixture.call(&fixture.admin, "POST notes/shopping", json!("milk"), 204).await;
    let backup: Value = serde_json::from_str(&fixture.cli("system backup -q -o json")).unwrap();
    let [file, keys] = ["file", "keys_file"].map(|member| backup["result"][member].as_str().unwrap());
    fixture.fleet.stop(0).unwrap();

    for kind in [DatabaseKind::Sqlite, DatabaseKind::Postgres] {
        let restored = Installation::new(kind).unwrap();
        let data = restored.data_folder(0).join("modules/notes/data");
        let output = restored.run(&["system", "restore", file, "--keys", keys, "--keep-passwords"]).unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains("modules/notes/data`"), "{output:?}");
        let server = charter_tests::Server::start(&restored).await.unwrap();
        fixture.admin = server.sign_in(charter_tests::ADMIN, PASSWORD).await.unwrap();
        fixture.until_printed("application module ls", &format!("{}` is missing", data.display())).await;
        fs::create_dir_all(&data).unwrap();
        fixture.until_printed("application module ls", "is empty").await;
        fixture.call(&fixture.admin, "GET notes/shopping", Value::Null, 503).await;

        let note = fs::read_dir(fixture.data()).unwrap().next().unwrap().unwrap();
        fs::copy(note.path(), data.join(note.file_name())).unwrap();
        fixture.until_printed("application module call NAME GET notes/shopping", "milk").await;
    }
}
