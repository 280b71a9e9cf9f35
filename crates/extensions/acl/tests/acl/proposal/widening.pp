acl { 'C:/windows/temp':
  ensure => present,
  permissions => [{identity => 'tim', rights => [read,execute,list]}],
}

acl { 'C:/windows/temp/anotherfolder':
  inherit_parent_permissions => true,
  purge => true,
  permissions => [{identity => 'tim', rights => [modify,write,read,execute,list]}],
}
