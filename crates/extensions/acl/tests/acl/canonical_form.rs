//! The one form that `format` writes.

use crate::stated;
use charter_acl::format;

#[track_caller]
fn assert_formats(file: &str, text: &str, expected: &str) {
    let saved_on_windows = format!("\u{feff}{}", text.replace('\n', " \r\n"));
    for text in [text, &saved_on_windows, &text.replace('\n', "\r"), expected] {
        assert_eq!(format(file, text).unwrap(), expected);
        assert_eq!(stated(file, text), stated(file, expected));
    }
}

#[test]
fn defaults_go_and_comments_stay() {
    let text = r#"# Reviewed each quarter.

/* The share
   of the lab. */ acl{lab: permissions=>[
	# Until the audit.
	{rights=>[list,'read',read],identity=>"Lab\Zoë #1",type=>allow}, {identity=>tim,rights=>[0x10000],
	type=>deny}, # No deleting.
  ], target=>'\\\\files\lab\\', # The new server.
  ensure=>present, inherit_parent_permissions=>false;
  'it\'s': ensure => absent, permissions => [{identity => tim}]; }
# The end."#;
    let expected = r"# Reviewed each quarter.

# The share
# of the lab.
# The new server.
acl { 'lab':
  target => '\\\files\lab\\',
  inherit_parent_permissions => false,
  permissions => [
    # Until the audit.
    { identity => 'Lab\Zoë #1', rights => [read, list] },
    # No deleting.
    { identity => 'tim', rights => [0x10000], type => deny },
  ],
}

acl { 'it\'s':
  ensure => absent,
  permissions => [
    { identity => 'tim' },
  ],
}

# The end.
";
    assert_formats("a.pp", text, expected);
    assert_eq!(stated("a.pp", text)[0].target, r"\\files\lab\");
}

#[test]
fn yaml_keeps_its_comments_and_takes_every_scalar_as_text() {
    let text = r#"acl:
  # Europe.
  folder:eu:
    permissions:
    - identity: no # From Norway.
      rights: [ read ]
    - {identity: "a \" #b", rights: [role:builder], affects: children_only} # Quoted.
    - {identity: 'c '' #d', rights: [read]}
    owner: 007
"#;
    let expected = r#"acl:
  # Europe.
  'folder:eu':
    owner: '007'
    permissions:
      # From Norway.
      - { identity: 'no', rights: [read] }
      # Quoted.
      - { identity: 'a " #b', rights: ['role:builder'], affects: children_only }
      - { identity: 'c '' #d', rights: [read] }
"#;
    assert_formats("A.YML", text, expected);
}

#[test]
fn module_keeps_its_own_spellings() {
    let text = "#dialect:puppetlabs-acl
acl { 'c:/a': purge => 'listed_permissions', target_type => 'file', group => 'Users', permissions => [
  { identity => 'a', rights => ['mask_specific'], mask => '1180073', type => 'deny', child_types => 'none' },
  { identity => 'b', rights => ['write'], affects => 'self_and_direct_children_only' }] }";
    let expected = "# dialect: puppetlabs-acl

acl { 'c:/a':
  purge => listed_permissions,
  group => 'Users',
  permissions => [
    { identity => 'a', rights => [mask_specific], mask => '1180073', perm_type => deny, affects => self_only },
    { identity => 'b', rights => [write], affects => self_and_direct_children_only },
  ],
}
";
    assert_formats("a.pp", text, expected);
}

#[test]
fn the_default_dialect_stays_if_it_is_stated() {
    assert_formats("a.pp", "#dialect:arm16\n", "# dialect: arm16\n");
}

#[test]
fn declarations_without_permissions_keep_their_meaning() {
    for (text, inherits) in [
        ("acl { a: purge => true }", Some(true)),
        ("acl { a: owner => b }", None),
        ("acl { a: owner => b, inherit_parent_permissions => true }", Some(true)),
        ("# dialect: puppetlabs-acl\nacl { a: owner => b }", Some(true)),
        ("# dialect: puppetlabs-acl\nacl { a: target => b, inherit_parent_permissions => true }", Some(true)),
    ] {
        let declarations = stated("a.pp", text);
        assert_eq!(declarations[0].inherit_parent_permissions, inherits, "{text}");
        for file in ["a.pp", "a.yaml"] {
            let written = charter_acl::write(charter_acl::Notation::of_file(file), &declarations);
            assert_eq!(stated(file, &written), declarations);
        }
    }
}
