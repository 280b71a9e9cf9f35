//! Previews, and the views of a group.

use super::{Site, assert_has, assert_lacks};
use serde_json::json;

const NO_ONE: &str = "No user gains or loses";

#[tokio::test]
async fn grant_for_the_contents_of_a_folder_does_not_decide_on_the_folder_for_a_group() {
    let site = Site::new().await;
    site.all(&[
        "grant allow group:team -p docs.doc.edit --on folder:top",
        "grant deny group:team -p docs.doc.edit --on folder:sub --affects children-only",
        "grant allow group:team -p docs.doc.read --on folder:sub --affects children-only",
    ])
    .await;

    let view = site.get("/objects/folder/sub/access?subject=group:team").await;

    let entries = view["subjects"][0]["permissions"].as_array().unwrap();
    let state = |key: &str| entries.iter().find(|it| it["permission"] == key).unwrap()["state"].clone();
    assert_eq!([state("docs.doc.edit"), state("docs.doc.read")], [json!("allowed"), json!("not_set")]);
    assert_lacks(&site.run("why bob docs.doc.edit folder:sub").await, "Overruled");
}

#[tokio::test]
async fn narrowed_role_is_only_a_loss_for_an_eligible_user() {
    let site = Site::new().await;
    site.all(&[
        "role create wide -p 'docs.*'",
        "request eligibility give bob --self-service --role wide --on folder:top",
    ])
    .await;

    let printed = site.run("role edit wide --remove 'docs.*' --add docs.doc.read --preview").await;

    assert_has(
        &printed,
        "- bob may no longer ask for docs.doc.edit, docs.doc.manage, docs.doc.print on folder:top",
    );
    for wrong in ["+ bob", "Could get more", NO_ONE] {
        assert_lacks(&printed, wrong);
    }
}

#[tokio::test]
async fn eligibility_counts_only_for_users_whom_no_ceiling_shuts_out() {
    let site = Site::new().await;
    site.all(&[
        "user create eli",
        "group create cleared",
        "role create reader -p docs.doc.read",
        "request eligibility give group:team --self-service --role reader --on folder:top",
        "ceiling set secret --on folder:top -p docs.doc.read --only cleared --yes",
    ])
    .await;

    assert_lacks(&site.run("group add team eli --preview").await, "may ask");
    assert_has(
        &site.run("group add cleared bob --preview").await,
        "+ bob may ask for the role reader on folder:top",
    );
}

#[tokio::test]
async fn change_of_rules_alone_is_previewed() {
    let site = Site::new().await;
    site.all(&[
        "role create reader -p docs.doc.read",
        "request eligibility give bob --self-service --role reader --on folder:top",
    ])
    .await;

    let printed = site
        .run("request eligibility give bob --self-service --role reader --on folder:top --max 3h --preview")
        .await;

    assert_has(
        &printed,
        "The eligibility of user:bob for the role reader on folder:top has these rules: up to 3h",
    );
    assert_lacks(&printed, NO_ONE);
}

#[tokio::test]
async fn invitation_previews_what_the_new_user_gains() {
    let site = Site::new().await;
    site.all(&[
        "grant allow group:team -p docs.doc.read --on folder:top",
        "grant allow bob -p docs.doc.edit --on doc:plan",
    ])
    .await;

    let by_group = site.run("user invite nora --group team --preview").await;
    let by_copy = site.run("user invite nora --same-access-as bob --preview").await;

    assert_has(
        &by_group,
        "+ nora gains docs.doc.read on folder:top and the 2 objects in it, once they accept",
    );
    assert_has(&by_copy, "+ nora gains docs.doc.edit on doc:plan, once they accept their invitation");
    assert_lacks(&(by_group + &by_copy), NO_ONE);
}

#[tokio::test]
async fn group_shows_what_its_members_may_ask_for_and_approve() {
    let site = Site::new().await;
    site.all(&[
        "user create carol",
        "group create leads",
        "request eligibility give group:team --role administrator --on global --approvers leads",
    ])
    .await;

    let preview = site.run("group add leads carol --preview").await;

    assert_has(&preview, "+ carol may approve requests for the role administrator platform-wide");
    assert_lacks(&preview, NO_ONE);
    assert_has(&site.run("group show team").await, "Members may ask for:");
    assert_has(&site.run("group show leads").await, "Members approve or oversee:");
}

#[tokio::test]
async fn preview_names_an_exception_only_where_the_user_does_not_get_the_access() {
    let site = Site::new().await;
    site.all(&[
        "object create doc:secret --in folder:top",
        "object inherit doc:secret off",
        "grant allow bob -p docs.doc.read --on doc:plan",
    ])
    .await;

    let printed = site.run("grant allow bob -p docs.doc.read --on folder:top --preview").await;

    assert_has(&printed, "\nexcept on doc:secret\n");
    assert_lacks(&printed, "doc:plan");
}
