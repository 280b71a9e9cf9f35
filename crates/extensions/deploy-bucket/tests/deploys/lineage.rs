//! Which version follows which, the sequence and the marker, also when deploys meet.

use crate::{A, HELLO, X, Y, deploy, id, lines, objects, roll_back, stored, uploaded};
use charter_deploy_bucket::{App, Error};

on_every_bucket!(
    same_classes_after_others_get_a_new_directory,
    deploy_of_the_current_version_changes_nothing,
    marker_stays_after_a_rollback_to_format_1,
    deploys_at_once_have_one_winner_and_lose_no_rule,
    plan_is_stale_although_its_base_is_current_again,
    rollback_that_others_overtook_is_a_conflict,
);

/// "deploy X, then Y, then X again: the third is a new directory whose previous is Y, and a rollback goes to Y."
async fn same_classes_after_others_get_a_new_directory(app: App) {
    for (code, current) in [
        ("actor room=A", "8f2c2a356edccf49 1"),
        ("actor room=B", "190a291ff9618391 2"),
        ("actor room=A", "cbe02b3b903f7037 3"),
    ] {
        deploy(&app, &[code]).await;
        assert_eq!(stored(&app, "current").await, current);
    }
    assert_eq!(
        stored(&app, "cbe02b3b903f7037/manifest").await,
        format!("wasmkeep-manifest 1\nprevious 190a291ff9618391\nclass room {A}\n")
    );
    assert_eq!(
        stored(&app, &format!("{X}/manifest")).await,
        format!("wasmkeep-manifest 1\nclass room {A}\n")
    );

    for current in ["190a291ff9618391 4", "8f2c2a356edccf49 5"] {
        roll_back(&app, false).await.unwrap();
        assert_eq!(stored(&app, "current").await, current);
    }
    assert_eq!(roll_back(&app, true).await.err(), Some(Error::NoPreviousVersion));
}

async fn deploy_of_the_current_version_changes_nothing(app: App) {
    deploy(&app, &["actor room=A"]).await;
    deploy(&app, &["actor room=B"]).await;
    let before = objects(&app).await;

    let plan = deploy(&app, &["actor room=B", "access room=open"]).await;

    assert!(plan.changes_nothing() && plan.differences.is_empty());
    assert_eq!(stored(&app, "current").await, format!("{Y} 2"));
    assert_eq!(objects(&app).await, before);
}

async fn marker_stays_after_a_rollback_to_format_1(app: App) {
    deploy(&app, &["actor room=A"]).await;
    deploy(&app, &["access room=existing", "config room=GREETING=Hello"]).await;
    assert_eq!(stored(&app, "current").await, "4deeea0f62ba5746 2 2");
    assert_eq!(
        stored(&app, "4deeea0f62ba5746/manifest").await,
        format!(
            "wasmkeep-manifest 2\nprevious {X}\nclass room {A}\naccess room existing\nconfig room {HELLO}\n"
        )
    );

    let plan = roll_back(&app, true).await.unwrap();

    assert_eq!(lines(&plan.differences), ["access room: existing -> open", "config room: GREETING removed"]);
    assert_eq!(stored(&app, "current").await, format!("{X} 3 2"));
    deploy(&app, &["actor room=B"]).await;
    assert_eq!(stored(&app, "current").await, format!("{Y} 4 2"));
}

async fn deploys_at_once_have_one_winner_and_lose_no_rule(app: App) {
    deploy(&app, &["actor room=A"]).await;
    let given = ["access room=internal", "actor room=B"];
    let plans = [uploaded(&app, &given[..1]).await, uploaded(&app, &given[1..]).await];

    let results = <[_; 2]>::from(tokio::join!(app.switch(&plans[0]), app.switch(&plans[1])));

    let loser = results.iter().position(|result| *result == Err(Error::Conflict)).unwrap();
    assert_eq!(results[1 - loser], Ok(()));
    assert_eq!(app.current().await.unwrap().as_ref(), Some(&plans[1 - loser].target));
    let repeated = deploy(&app, &[given[loser]]).await;
    let differences = app.compare(Some(&id(X)), &repeated.target.version).await.unwrap();
    assert_eq!(lines(&differences), ["class room: new code", "access room: open -> internal"]);
}

async fn plan_is_stale_although_its_base_is_current_again(app: App) {
    deploy(&app, &["actor room=A"]).await;
    let stale = uploaded(&app, &["actor room=C"]).await;
    deploy(&app, &["actor room=B"]).await;
    roll_back(&app, false).await.unwrap();

    assert_eq!(app.switch(&stale).await, Err(Error::Conflict));
    assert_eq!(stored(&app, "current").await, format!("{X} 3"));
}

/// Afterwards `current` looks as if the rollback had happened, and Y had been deployed on top of it.
async fn rollback_that_others_overtook_is_a_conflict(app: App) {
    deploy(&app, &["actor room=A"]).await;
    deploy(&app, &["actor room=B"]).await;
    let stale = app.plan_rollback(false).await.unwrap();
    deploy(&app, &["actor room=C"]).await;
    roll_back(&app, false).await.unwrap();

    assert_eq!(app.switch(&stale).await, Err(Error::Conflict));
    assert_eq!(stored(&app, "current").await, format!("{Y} 4"));
}
