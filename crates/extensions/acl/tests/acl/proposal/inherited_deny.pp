acl {'c:/windows/temp':
  ensure => present,
  permissions => [{identity => 'tim', rights=> [modify, write, read, execute, list]}],
}

acl { 'c:/windows/temp/tempfile.txt':
  ensure => present,
  permissions => [{identity => 'tim', rights=>[read,execute]}],
}
