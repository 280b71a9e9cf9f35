acl { 'title':
  target => 'absolute/path'
  ensure => <present>,
  purge => <purge>,
  permissions => [
    {identity => '<identity>',
     rights => [<rights>],
     type => <type>,
     affects => <affects>,
     child_types => <child_types>
    }
    ],
  owner => <owner>,
  inherit_parent_permissions => <true | false>,
}
