acl {'C:/windows/temp':
  ensure => present,
  purge => true,
  inherit_parent_permissions => false,
  permissions => [],
}
