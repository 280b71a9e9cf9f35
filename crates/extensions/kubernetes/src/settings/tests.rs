//! Settings as people write them.

use super::*;

#[test]
fn file_is_read_as_editors_save_it() {
    let text = "cluster: prod\nlease: 1.5m\nnamespaces:\n  shop: [edit, Role/db.admin]\n";
    let settings = Settings::parse(text.as_bytes()).unwrap();
    let saved = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    assert_eq!(Settings::parse(saved.as_bytes()).unwrap(), settings);
    assert_eq!(Settings::parse(&serde_json::to_vec(&settings).unwrap()).unwrap(), settings);
    assert_eq!(settings.lease, Seconds(90));
    let target = settings.targets().pop().unwrap();
    assert_eq!((target.kind, &*target.permission()), ("Role", "kubernetes.role.db_admin"));
    assert!(settings.has_scope("namespace:prod/x") && !settings.has_scope("namespace:prod2/x"));
    assert!(target.binding_name(&"Ä@".repeat(99)).len() <= 63);
}

#[test]
fn map_whose_entries_are_commented_out_is_empty() {
    let plain = "cluster: prod\ncluster_roles: [view]\n";
    let commented = format!("{plain}namespaces:\n#  payments: [edit]\n");
    assert_eq!(Settings::parse(commented.as_bytes()).unwrap(), Settings::parse(plain.as_bytes()).unwrap());
}

#[test]
fn wrong_settings_are_refused_with_their_cause() {
    for (text, cause) in [
        ("", "name no role"),
        ("cluster_role: [view]", "unknown field `cluster_role`"),
        ("cluster_roles: [View]", "`View` is not a valid role"),
        ("cluster_roles: [Role/view]", "`Role/view` is not a valid role"),
        ("cluster_roles: [a.b, 'a:b']", "differ only in punctuation"),
        ("namespaces: {a: [view, Role/view]}", "ns/a has `view` twice"),
        ("namespaces: {a: [view], a: [edit]}", "`a` is listed twice"),
        ("namespaces: {kube-escalate: [view]}", "would give every other role"),
        ("namespaces: {'team-*': [view]}", "`namespace_groups` selects namespaces"),
        ("namespaces: {A: [view]}", "`A` is not a valid name"),
        ("namespace_groups: {a: {labels: {}, roles: [view]}}", "needs `labels` and `roles`"),
        (
            "namespace_groups: {a: {labels: {a: 'b,c'}, roles: [view]}}",
            "`b,c` is not a valid part of a label",
        ),
        (
            "cluster_roles: [view]\ncluster_wide: binding\nduring_outages: end_access",
            "needs `during_outages: keep_access`",
        ),
        ("during_outages: keep", "unknown variant `keep`"),
        ("standalone: true\ncluster_roles: [view]", "move the roles below `direct`"),
        ("direct: {cluster_roles: [view]}", "`direct` needs `users` or `groups`"),
        ("direct: {users: [a]}", "`direct` names no role"),
        ("direct: {groups: ['system:authenticated'], cluster_roles: [view]}", "reserves"),
        ("direct: {users: [a], namespaces: {kube-escalate-records: [view]}}", "every other role"),
        ("readers: []", "`readers` needs a group"),
        ("lease: 1s", "from 6s to 1h"),
        ("lease: 60", "`60`: use a length above zero"),
        ("max_duration: -1h", "use a length above zero"),
        ("user_prefix: 'system:'", "reserves"),
    ] {
        let error = Settings::parse(format!("cluster: prod\n{text}").as_bytes()).unwrap_err().to_string();
        assert!(error.contains(cause), "{text}: {error}");
    }
    assert!(Settings::parse(b"\xff\xfec\0").unwrap_err().to_string().contains("not UTF-8"));
}

/// Earlier plug-ins refuse a member that they don't know.
#[test]
fn cluster_gets_no_member_that_the_file_does_not_use() {
    let settings = Settings::parse(b"cluster: prod\ncluster_roles: [view]").unwrap();
    let expected = serde_json::json!({
        "cluster": "prod", "user_name": "username", "user_prefix": "", "max_duration": "24h", "lease": "1m",
        "cluster_roles": ["view"], "namespaces": {}, "deployment": null,
    });
    assert_eq!(serde_json::to_value(&settings).unwrap(), expected);
    assert!(settings.keeps_access());
}
