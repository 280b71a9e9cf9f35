acl {'c:/windows/temp':
  ensure => present,
  permissions => [
    {identity=> 'Administrators', rights => [full]},
    {identity=> 'tim', rights=> [modify,write,read,execute,list]}
  ],
}

acl { 'c:/windows/temp/anotherfolder':
  ensure => absent,
  inherit_parent_permissions => true,
  permissions => [{identity=> 'tim', rights=> [modify,write,read,execute,list]}],
}
