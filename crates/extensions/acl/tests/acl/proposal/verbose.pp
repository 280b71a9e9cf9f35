acl {'tempdir':
  target => 'c:/windows/temp'
  ensure => present,
  purge => false,
  permissions => [
    { identity => 'tim',
      rights => [read,execute,list],
      type => 'allow',
      affects => 'all',
      child_types => 'all'
    }
  ],
  inherit_parent_permissions => true,
  owner => 'Administrators',
}
