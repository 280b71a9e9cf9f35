//! Who may deploy, and what happens when they lose that right during a deploy.

use super::fixture::{Fixture, Ran};
use charter_deploy_bucket::Deploy;
use charter_events::Actor;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
};

pub(super) async fn service_deploys_one_app_and_no_other(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    fixture.run("deploy --app APP-2 --actor room=x.wasm").await.done();
    let (service, id, _) = fixture.deployer().await;
    fixture.run_as(&service, "deploy --app APP --actor room=y.wasm").await.done();
    assert_eq!(fixture.recorded().await[1].actor, Actor::Service(id.parse().unwrap()));
    for line in ["deploy --app APP --rollback", "deploy collect --app APP", "deploy show --app APP"] {
        fixture.run_as(&service, line).await.done();
    }
    assert_eq!(
        fixture.run_as(&service, "deploy ls -o name").await.done().stdout,
        format!("{}\n", fixture.app)
    );

    let head = fixture.events().await.len();
    for other in ["APP-2", "APP-new"] {
        for flags in ["--actor room=y.wasm", "--access room=internal", "--rollback", "--preview"] {
            fixture
                .run_as(&service, &format!("deploy --app {other} {flags}"))
                .await
                .fails(3, "core.app.deploy");
        }
        for verb in ["show", "ls", "collect"] {
            fixture.run_as(&service, &format!("deploy {verb} --app {other}")).await.fails(1, "no app");
        }
    }
    assert_eq!(fixture.events().await.len(), head);
}

/// The server asks for the body only after it has checked the permission, and not at all without it.
pub(super) async fn revocation_during_the_upload_stops_the_deploy(fixture: &Fixture) {
    const BODY: &str = r#"{"access": {"room": "open"}}"#;
    fixture.deploy("--actor room=x.wasm --access room=internal").await.done();
    let (service, _, grant) = fixture.deployer().await;
    let send_head = async || {
        let address = service.url().trim_start_matches("http://");
        let head = format!(
            "POST /api/v1/apps/{}/deploy HTTP/1.1\r\nhost: {address}\r\nauthorization: Bearer {}\r\n\
             content-type: application/json\r\ncontent-length: {}\r\nexpect: 100-continue\r\nconnection: close\r\n\r\n",
            fixture.app,
            service.secret().unwrap(),
            BODY.len()
        );
        let mut stream = BufReader::new(TcpStream::connect(address).await.unwrap());
        let mut status = String::new();
        stream.write_all(head.as_bytes()).await.unwrap();
        stream.read_line(&mut status).await.unwrap();
        (stream, status)
    };
    let (mut stream, mut response) = send_head().await;
    assert_eq!(response, "HTTP/1.1 100 Continue\r\n");
    fixture.admin().delete(&format!("/api/v1/grants/{grant}")).await.unwrap().expect(204).unwrap();
    stream.write_all(BODY.as_bytes()).await.unwrap();
    stream.read_to_string(&mut response).await.unwrap();

    assert!(response.contains("HTTP/1.1 403"), "{response}");
    assert_eq!(
        (fixture.current().await.sequence, fixture.stored().stored_versions().await.unwrap().len()),
        (1, 1)
    );
    assert_eq!(send_head().await.1, "HTTP/1.1 403 Forbidden\r\n");
}

pub(super) async fn revocation_during_the_switch_is_recorded_by_the_system(fixture: &Fixture) {
    fixture.deploy("--actor room=x.wasm").await.done();
    let (service, id, grant) = fixture.deployer().await;
    let hold = fixture.hold_switches();
    let deploying = fixture.spawn(&service, "deploy --app APP --access room=existing --reason harden");
    fixture.wait_for_started(2, 1).await;
    fixture.admin().delete(&format!("/api/v1/grants/{grant}")).await.unwrap().expect(204).unwrap();
    drop(hold);

    Ran::of(deploying).await.done();
    let last = fixture.recorded_up_to(2).await.pop().unwrap();
    assert_eq!((last.actor, last.switch.requested_by), (Actor::System, id.parse().ok()));
    assert_eq!(last.reason.as_deref(), Some("harden"));
}

pub(super) async fn app_of_another_tool_is_not_taken_over_by_creating_it(fixture: &Fixture) {
    fixture.run("deploy --app APP-2 --actor room=x.wasm").await.done();
    let components =
        [("room".parse().unwrap(), std::fs::read(fixture.path("x.wasm")).unwrap().into())].into();
    let plan = fixture.stored().plan_deploy(Deploy { components, ..Deploy::default() }).await.unwrap();
    fixture.stored().upload(&plan).await.unwrap();
    fixture.stored().switch(&plan).await.unwrap();
    let (creator, _) = fixture.service("creator").await;
    fixture.run("role create creator --scope global -p core.app.create").await.done();
    fixture.run("grant allow creator --role creator").await.done();

    for line in
        ["object create core-app:APP", "deploy --app APP --preview", "deploy --app APP --actor room=y.wasm"]
    {
        fixture.run_as(&creator, line).await.fails(3, "`core.app.deploy` platform-wide");
    }

    assert_eq!(fixture.current().await, plan.target);
    fixture.run_as(&creator, "deploy --app APP-3 --actor room=y.wasm").await.done();
}
