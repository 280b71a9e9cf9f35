//! What a deploy or a rollback keeps, prints, warns about and refuses.

use crate::{B, X, app_in_folder, component, deploy, flags, lines, objects, refusal, roll_back, stored};
use charter_deploy_bucket::{
    AccessRule, ActorName, App, AppName, CLASSES_MAX, COMPONENT_BYTES_MAX, ClassName, Deploy, Error,
    LISTED_NAMES_MAX, Warning, check_component,
};

async fn warnings(app: &App, given: &[&str]) -> Vec<String> {
    lines(&app.plan_deploy(flags(given)).await.unwrap().warnings)
}

#[tokio::test]
async fn deploy_changes_what_it_names_and_keeps_the_rest() {
    let (_folder, app) = app_in_folder();
    let first = [
        "actor room=A",
        "actor old=A",
        "access room=existing",
        "config room=A=1\nB=1\nC=1",
        "config old=A=1",
    ];
    deploy(&app, &first).await;

    let code = deploy(&app, &["actor room=B", "actor new=A", "access new=internal"]).await;
    let values = deploy(&app, &["config room=A=1\nB=2\nD=1"]).await;
    let removal = deploy(&app, &["config room=", "access room=open", "access new=open"]).await;

    assert_eq!(
        lines(&code.differences),
        [
            "class new: added, internal",
            "class old: removed, was open",
            "config old: A removed",
            "class room: new code"
        ]
    );
    assert_eq!(
        lines(&values.differences),
        ["config room: B changed", "config room: C removed", "config room: D added"]
    );
    assert!(
        values
            .manifest
            .to_string()
            .contains(&format!("room {B}\naccess new internal\naccess room existing\n"))
    );
    assert!(removal.manifest.to_string().starts_with("wasmkeep-manifest 1\n") && removal.target.has_marker);
}

#[tokio::test]
async fn flag_for_a_class_that_the_new_version_lacks_is_refused() {
    let (_folder, app) = app_in_folder();
    assert_eq!(
        refusal(app.plan_deploy(flags(&["access room=internal"])).await),
        "the first deploy of an app needs a class: give --actor CLASS=PATH"
    );
    deploy(&app, &["actor room=A"]).await;
    let before = objects(&app).await;

    for (given, message) in [
        (
            &["access rom=internal"][..],
            "--access names class `rom`, which the new version does not have (it has room)",
        ),
        (
            &["config Room=A=1"],
            "--config names class `Room`, which the new version does not have (it has room)",
        ),
        (
            &["actor hall=A", "access room=open"],
            "--access names class `room`, which the new version does not have (it has hall)",
        ),
    ] {
        assert_eq!(refusal(app.plan_deploy(flags(given)).await), message);
    }
    assert_eq!(objects(&app).await, before);
}

#[tokio::test]
async fn rollback_that_reopens_needs_permission() {
    for (earlier, later) in [
        ("open", "existing"),
        ("existing", "internal"),
        ("existing:a,b", "existing:a"),
        ("existing:b", "existing:a"),
        ("existing", "permission:chat.room.join"),
        ("permission:chat.room.join", "permission:chat.room.manage"),
    ] {
        let (_folder, app) = app_in_folder();
        let first = deploy(&app, &["actor room=A", &format!("access room={earlier}")]).await;
        deploy(&app, &[&format!("access room={later}")]).await;

        assert_eq!(
            refusal(roll_back(&app, false).await),
            format!(
                "the rollback would make access more open (access room: {later} -> {earlier}): \
                 add --allow-reopen if that is intended"
            )
        );
        roll_back(&app, true).await.unwrap();
        assert_eq!(stored(&app, "current").await, format!("{} 3 2", first.target.version));
    }
}

#[tokio::test]
async fn rollback_brings_back_only_an_internal_class_without_permission() {
    for rule in ["open", "existing", "permission:chat.room.join", "internal"] {
        let (_folder, app) = app_in_folder();
        deploy(&app, &["actor room=A", "actor debug=A", &format!("access debug={rule}")]).await;
        deploy(&app, &["actor room=A"]).await;

        let reopens =
            (rule != "internal").then(|| Error::Reopens(vec![format!("class debug: added, {rule}")]));
        assert_eq!(app.plan_rollback(false).await.err(), reopens);
        roll_back(&app, true).await.unwrap();
    }
}

#[tokio::test]
async fn size_of_an_app_is_known_before_the_upload() {
    let (_folder, app) = app_in_folder();
    for given in [&["actor room=A", "config room=A=1"][..], &["access room=internal"], &["config room=B=22"]]
    {
        let plan = app.plan_deploy(flags(given)).await.unwrap();
        let expected = app.bytes_after_upload(&plan).await.unwrap();
        deploy(&app, given).await;

        let entries = app.bucket().list("apps").await.unwrap();
        let versions = entries.iter().filter(|entry| !entry.name.ends_with("/current"));
        assert_eq!(expected, Some(versions.map(|entry| entry.bytes).sum()));
    }
    for plan in [app.plan_deploy(Deploy::default()).await, app.plan_rollback(true).await] {
        assert_eq!(app.bytes_after_upload(&plan.unwrap()).await, Ok(None));
    }
}

#[tokio::test]
async fn values_that_look_like_secrets_are_warned_about() {
    let (_folder, app) = app_in_folder();
    deploy(&app, &["actor room=A", "access room=existing"]).await;
    let names =
        ["MY_SECRET", "token", "Password", "DB_PASS", "ApiKey", "CREDENTIALS", "OAUTH_ID", "SENTRY_DSN"];
    let urls =
        ["postgres://ada:pw@db/x", "redis://:pw@db", "https://ada:p/w@db", "https://a,amqp://ada:pw@db"];
    let harmless = [
        "https://db:8443/@ada",
        "ssh://git@db:22/x",
        "https://db/?to=a:b@c",
        "mailto:ada@example.org",
        "secret",
    ];
    let secrets = names.map(|name| (name, "1", true)).into_iter().chain(urls.map(|url| ("URL", url, true)));

    for (name, value, is_warned) in secrets.chain(harmless.map(|value| ("URL", value, false))) {
        let expected = format!(
            "{name} of class room looks like a secret, and --config is stored in the clear: \
             keep secrets in the nodes' --env files"
        );
        let found = warnings(&app, &[&format!("config room={name}={value}")]).await;
        assert_eq!(found, Vec::from_iter(is_warned.then_some(expected)), "{value}");
    }
}

#[tokio::test]
async fn removal_and_rename_of_a_restricted_class_are_warned_about() {
    let (_folder, app) = app_in_folder();
    deploy(&app, &["actor room=A", "actor clock=A", "access room=existing"]).await;
    let removed = "class room is removed with its rule, existing";
    let open =
        "the new class hall is open: if it replaces a removed one, give it a rule with --access hall=MODE";

    assert_eq!(warnings(&app, &["actor clock=A"]).await, [removed]);
    assert_eq!(warnings(&app, &["actor clock=A", "actor hall=A"]).await, [removed, open]);
    assert_eq!(warnings(&app, &["actor hall=A", "access hall=internal"]).await, [removed]);
    assert_eq!(warnings(&app, &["actor room=A", "actor hall=A"]).await, [""; 0]);
}

#[tokio::test]
async fn only_the_deploy_that_sets_the_marker_lists_the_rules() {
    let (_folder, app) = app_in_folder();
    assert!(deploy(&app, &["actor room=A", "actor clock=A"]).await.warnings.is_empty());
    let start = "from now on nodes ignore --access and apply the deployed rules:";

    assert_eq!(warnings(&app, &["config room=A=1"]).await, [format!("{start} every class is open")]);
    let plan = deploy(&app, &["access room=existing"]).await;
    assert_eq!(lines(&plan.warnings), [format!("{start} room is existing; every other class is open")]);
    assert_eq!(plan.warnings.iter().map(Warning::code).collect::<Vec<_>>(), ["marker_set"]);
    assert_eq!(warnings(&app, &["access clock=internal"]).await, [""; 0]);
}

#[tokio::test]
async fn deploy_follows_the_sequence_from_before_a_restore() {
    let (_folder, app) = app_in_folder();
    deploy(&app, &["actor room=A"]).await;
    let mut plan = app.plan_deploy(Deploy::default()).await.unwrap();

    plan.follow_sequence(1).unwrap();
    assert!(plan.changes_nothing());
    assert_eq!(refusal(plan.follow_sequence(u64::MAX)), "the app has reached the highest sequence");
    plan.follow_sequence(9).unwrap();
    app.switch(&plan).await.unwrap();

    assert_eq!(stored(&app, "current").await, format!("{X} 10"));
}

#[test]
fn names_are_limited_and_safe_in_keys_and_messages() {
    assert!("a".repeat(64).parse::<ClassName>().is_ok() && "ü".repeat(128).parse::<ActorName>().is_ok());
    for name in ["", "..", "a/b", "a b", "a.b", "-a", "ü", "a\nclass b", &"a".repeat(65)] {
        assert!(name.parse::<ClassName>().is_err(), "{name}");
        assert!(format!("acme/{name}").parse::<AppName>().is_err(), "{name}");
        assert!(format!("{name}/chat").parse::<AppName>().is_err(), "{name}");
    }
    for name in ["", "a\nb", "\u{1b}[2J", "a\u{85}b", &"a".repeat(257), &"a".repeat(100_000)] {
        let message = refusal(format!("existing:b,{name}").parse::<AccessRule>());
        assert!(message.contains("is not the name of an actor"), "{message}");
        assert!(message.len() < 200 && !message.contains(char::is_control), "{message}");
    }
    for rule in
        ["", "closed", "internal:a", "permission:", "permission:chat.*", "permission:chat", "permission:a..b"]
    {
        assert!(rule.parse::<AccessRule>().is_err(), "{rule}");
    }
}

#[test]
fn only_components_within_the_limit_are_deployed() {
    let mut largest = component('A').to_vec();
    largest.resize(COMPONENT_BYTES_MAX, 0);
    assert_eq!(check_component(&largest), Ok(()));
    largest.push(0);
    for (bytes, message) in [
        (largest, "a component has at most 64 MiB"),
        (
            b"\0asm\x01\0\0\0".into(),
            "this is a WebAssembly module and not a component: link it with wasm-component-ld",
        ),
        (b"version https://git-lfs.github.com/spec/v1".into(), "this is not a WebAssembly component"),
        (Vec::new(), "this is not a WebAssembly component"),
    ] {
        let deploy =
            Deploy { components: [("room".parse().unwrap(), bytes.into())].into(), ..Deploy::default() };
        assert_eq!(refusal(deploy.apply_to(&[].into())), format!("class `room`: {message}"));
    }
}

#[test]
fn classes_and_rules_are_limited() {
    let rule = |names: usize| {
        let names: Vec<_> = (0..names).map(|number| format!("{number:0256}")).collect();
        format!("existing:{}", names.join(",")).parse::<AccessRule>()
    };
    let apply = |classes: usize, rule: &AccessRule| {
        let names = (0..classes).map(|number| number.to_string().parse::<ClassName>().unwrap());
        let components = names.clone().map(|name| (name, component('A'))).collect();
        let access = names.map(|name| (name, rule.clone())).collect();
        Deploy { components, access, ..Deploy::default() }.apply_to(&[].into())
    };
    let longest = rule(LISTED_NAMES_MAX).unwrap();

    assert_eq!(refusal(rule(LISTED_NAMES_MAX + 1)), "a rule lists at most 1000 names");
    assert_eq!(apply(CLASSES_MAX, &AccessRule::Internal).unwrap().len(), 256);
    assert_eq!(refusal(apply(CLASSES_MAX + 1, &AccessRule::Open)), "a version has at most 256 classes");
    assert_eq!(apply(4, &longest).unwrap().len(), 4);
    assert_eq!(refusal(apply(5, &longest)), "the rules of a version have at most 1 MiB");
    let with_comma = AccessRule::Existing(["a,b".parse().unwrap()].into());
    assert_eq!(refusal(apply(1, &with_comma)), "a listed name has a comma");
}
