-- The owner only runs migrations. The servers' role can add events, and can neither change nor delete them.
CREATE ROLE charter_owner LOGIN PASSWORD 'OWNER_PASSWORD';
CREATE ROLE charter_server LOGIN PASSWORD 'SERVER_PASSWORD';
GRANT charter_owner TO CURRENT_USER;
CREATE DATABASE charter OWNER charter_owner;
REVOKE ALL ON DATABASE charter FROM PUBLIC;
GRANT CONNECT ON DATABASE charter TO charter_server;
