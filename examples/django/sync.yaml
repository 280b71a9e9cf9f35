# `charter application sync` makes Charter equal to the results of these queries.
database: sqlite:tracker.db
container_type: team

users: SELECT id AS external_id, is_active AS active FROM auth_user

# A team is a customer, so only its members can get access there.
customers: SELECT id AS external_id, name FROM tracker_team
members: SELECT user_id AS user, team_id AS container FROM tracker_membership

objects:
  project: SELECT id AS external_id, name, team_id AS container FROM tracker_project
  # Any other issue has the access of its project, so Charter need not know it.
  issue: |
    SELECT issue.id AS external_id, 'project:' || project_id AS parent, NOT private AS inherits, team_id AS container
    FROM tracker_issue issue JOIN tracker_project project ON project.id = project_id
    WHERE private OR EXISTS (SELECT 1 FROM tracker_share WHERE issue_id = issue.id)

grants:
  - SELECT 'user:' || user_id AS subject, role, team_id AS container FROM tracker_membership
  - |
    SELECT 'user:' || user_id AS subject, share.role, 'issue:' || issue_id AS scope, team_id AS container
    FROM tracker_share share JOIN tracker_membership membership ON membership.id = membership_id

# The command makes the triggers from this list, which says which user or team a changed row concerns.
tables:
  auth_user: {user: id, columns: [is_active]}
  tracker_team: {container: id}
  tracker_membership: {container: team_id}
  tracker_project: {container: team_id}
  tracker_issue:
    container: SELECT team_id FROM tracker_project WHERE id = row.project_id
    columns: [id, private]
  tracker_share:
    container: SELECT team_id FROM tracker_membership WHERE id = row.membership_id
