//! Objects that are not what they have to be.

use crate::{A, HELLO, X, component, deploy, flags, key, lines, refusal, roll_back, stored};
use charter_deploy_bucket::{App, COMPONENT_BYTES_MAX, Digest, Error, Manifest};

on_every_bucket!(
    version_with_a_damaged_object_is_refused_whole,
    malformed_config_with_the_right_digest_is_refused,
    damaged_current_is_not_taken_for_a_first_deploy,
    rollback_to_a_damaged_version_is_refused,
    damaged_version_can_be_replaced,
    deploy_does_not_switch_to_a_damaged_manifest,
);

const DIGEST: &str = "its digest is not the one in the manifest";

async fn version_with_a_damaged_object_is_refused_whole(app: App) {
    let given = ["actor room=A", "access room=internal", "config room=GREETING=Hello"];
    let version = deploy(&app, &given).await.target.version;
    let text = stored(&app, &format!("{version}/manifest")).await;
    let cut = |end: &str| Some(text.strip_suffix(end).unwrap().into());
    let other_id = "its content does not match the id of its version";
    for (file, bytes, problem) in [
        ("room.wasm", Some(component('B').to_vec()), DIGEST),
        ("room.wasm", Some(component('A')[..8].to_vec()), DIGEST),
        ("room.wasm", Some(vec![0; COMPONENT_BYTES_MAX + 1]), "it has more than 67108864 bytes"),
        ("room.wasm", None, "it is missing"),
        ("room.config", Some("GREETING='Other'\n".into()), DIGEST),
        ("room.config", Some(Vec::new()), DIGEST),
        ("room.config", Some(vec![b'a'; 65_537]), "it has more than 65536 bytes"),
        ("room.config", None, "it is missing"),
        ("manifest", Some(text.replace("internal", "existing").into()), other_id),
        ("manifest", Some(format!("wasmkeep-manifest 1\nclass room {A}\n").into()), other_id),
        ("manifest", cut(&format!("config room {HELLO}\n")), other_id),
        ("manifest", cut("\n"), "line 4 is not in canonical form"),
        ("manifest", Some(vec![0xFF]), "it is not UTF-8"),
        ("manifest", Some(vec![b'a'; (1 << 20) + 1]), "it has more than 1048576 bytes"),
    ] {
        let bucket = app.bucket();
        let key = key(&format!("{version}/{file}"));
        let whole = bucket.get(&key, 1_000).await.unwrap().unwrap().bytes;
        match bytes {
            Some(bytes) => bucket.put(&key, bytes.into()).await.unwrap(),
            None => bucket.delete(&key).await.unwrap(),
        }

        assert_eq!(app.load(&version).await.unwrap_err(), Error::damaged(&key, problem));

        bucket.put(&key, whole).await.unwrap();
        app.load(&version).await.unwrap();
    }
}

async fn malformed_config_with_the_right_digest_is_refused(app: App) {
    let config = "A='1'\nB=hunter2\n";
    let text =
        format!("wasmkeep-manifest 2\nclass room {A}\nconfig room {}\n", Digest::of(config.as_bytes()));
    let version = text.parse::<Manifest>().unwrap().id();
    for (file, bytes) in
        [("room.wasm", component('A')), ("room.config", config.into()), ("manifest", text.into())]
    {
        app.bucket().put(&key(&format!("{version}/{file}")), bytes).await.unwrap();
    }

    assert_eq!(
        refusal(app.load(&version).await),
        format!(
            "`apps/acme/chat/{version}/room.config` can't be used: line 2: it is not of the form NAME=value"
        )
    );
}

async fn damaged_current_is_not_taken_for_a_first_deploy(app: App) {
    for text in [String::new(), X.into(), format!("{X} 1{}", " ".repeat(256))] {
        app.bucket().put(&key("current"), text.into()).await.unwrap();
        let message = refusal(app.plan_deploy(flags(&["actor room=A"])).await);
        assert!(message.starts_with("`apps/acme/chat/current` can't be used"), "{message}");
    }
    app.bucket().put(&key("current"), format!("{X} 1 2").into()).await.unwrap();
    assert_eq!(app.plan_deploy(flags(&["actor room=B"])).await.err(), Some(Error::NoSuchVersion(X.into())));
}

async fn rollback_to_a_damaged_version_is_refused(app: App) {
    deploy(&app, &["actor room=A"]).await;
    deploy(&app, &["actor room=B"]).await;
    let code = key(&format!("{X}/room.wasm"));

    app.bucket().put(&code, component('C')).await.unwrap();
    assert_eq!(roll_back(&app, true).await.err(), Some(Error::damaged(&code, DIGEST)));

    app.bucket().delete(&key(&format!("{X}/manifest"))).await.unwrap();
    assert_eq!(roll_back(&app, true).await.err(), Some(Error::NoSuchVersion(X.into())));
}

async fn damaged_version_can_be_replaced(app: App) {
    let version =
        deploy(&app, &["actor room=A", "access room=internal", "config room=A=1"]).await.target.version;
    for file in ["room.wasm", "room.config"] {
        app.bucket().delete(&key(&format!("{version}/{file}"))).await.unwrap();
    }

    let plan = deploy(&app, &["actor room=B", "config room=A=2"]).await;

    assert_eq!(lines(&plan.differences), ["class room: new code", "config room: A added"]);
    assert!(
        app.load(&plan.target.version).await.unwrap().manifest.to_string().contains("access room internal")
    );
}

async fn deploy_does_not_switch_to_a_damaged_manifest(app: App) {
    let manifest = key(&format!("{X}/manifest"));
    app.bucket().put(&manifest, "wasmkeep-mani".into()).await.unwrap();
    let plan = app.plan_deploy(flags(&["actor room=A"])).await.unwrap();

    assert_eq!(app.upload(&plan).await, Err(Error::damaged(&manifest, "line 1: the format is unknown")));
}
