define team_folder (String $group, Optional[String] $affects = undef) {
  $path = "c:/teams/${title}"
  file { $path: ensure => directory }
  -> acl { $path:
    owner       => undef,
    permissions => { identity => $group, rights => ['modify'], affects => $affects },
    tag         => 'teams',
  }
}

class teams (Hash $groups = { 'sales' => 'Users', 'büro' => 'Guests' }) {
  $groups.each |$team, $group| {
    team_folder { $team: group => $group }
  }
  acl { 'drop box':
    name        => 'c:\teams\sales',
    permissions => [{ identity => 'Guests', rights => ['write'] }],
    require     => Team_folder['sales'],
  }
  @acl { 'never realized': target => 'c:/teams', permissions => [{ identity => 'Everyone', rights => ['full'] }] }
  @@acl { 'for another node': target => 'c:/teams', permissions => [{ identity => 'Everyone', rights => ['full'] }] }
}

include teams
