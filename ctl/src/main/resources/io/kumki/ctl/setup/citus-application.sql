-- Written by "kumkictl install". The member that creates the coordinator runs this once.
-- Citus gives each worker the roles that are created in this database, and the database's owner.
\connect "{{database}}"
-- This keeps the password out of the log.
{{no_logging}};
CREATE ROLE "{{role}}" LOGIN PASSWORD {{application_password}};
ALTER DATABASE "{{database}}" OWNER TO "{{role}}";
-- The coordinator reaches itself through loopback, where its certificate counts. Its own address is for passwords.
INSERT INTO pg_dist_poolinfo SELECT nodeid, 'host=127.0.0.1' FROM pg_dist_node WHERE groupid = 0;
