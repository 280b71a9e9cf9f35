# The queries with which Charter is fed from tables.sql. CHARTER_SYNC_DATABASE names the database.
container_type: team
users: SELECT name AS external_id, name AS username, active FROM users
customers: SELECT name AS external_id FROM teams
objects:
  issue: SELECT name AS external_id, NOT private AS inherits, team AS container FROM issues
members: SELECT user, team AS container FROM memberships
grants:
  - SELECT 'user:' || user AS subject, 'reader' AS role, team AS container FROM memberships
  - SELECT 'user:' || user AS subject, 'reader' AS role, 'issue:' || issue AS scope, team AS container FROM shares
