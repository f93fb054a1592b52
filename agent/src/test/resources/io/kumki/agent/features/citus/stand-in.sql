-- A stand-in for Citus: the tables and functions that the agent uses, with their documented rules.
-- public.calls records the committed calls in order. A lock on public.shards stands for held-back writes.
SET allow_system_table_mods = on;
CREATE EXTENSION dblink SCHEMA public;
DELETE FROM pg_extension WHERE extname = 'dblink'; -- the tests change the table's only row
UPDATE pg_extension SET extname = 'citus', extversion = '12.1-1' WHERE extname = 'plpgsql';
CREATE TABLE public.calls (position serial, text text, durability text DEFAULT current_setting('synchronous_commit'));
CREATE TABLE public.shards ();
CREATE TABLE public.orders ();
CREATE TABLE pg_catalog.pg_dist_local_group AS SELECT 0 AS groupid;
CREATE TABLE pg_catalog.pg_dist_placement (shardid int, groupid int);
CREATE TABLE pg_catalog.pg_dist_shard AS SELECT 1 AS shardid, 'public.orders'::regclass AS logicalrelid;
CREATE TABLE pg_catalog.pg_dist_partition AS SELECT 'public.orders'::regclass AS logicalrelid, 's'::text AS repmodel, 'h'::text AS partmethod;
CREATE TABLE pg_catalog.pg_dist_node (
    nodeid serial, groupid int, nodename text, nodeport int, noderole text, nodecluster text,
    isactive bool DEFAULT true, hasmetadata bool DEFAULT true, metadatasynced bool DEFAULT true,
    UNIQUE (nodename, nodeport));
CREATE TABLE pg_catalog.pg_dist_authinfo (nodeid int, rolename name, authinfo text, UNIQUE (rolename, nodeid));
CREATE TABLE pg_catalog.pg_dist_cleanup (operation_id bigint, node_group_id int);
CREATE TABLE pg_catalog.pg_dist_background_task (status text, retry_count int, not_before timestamptz);
GRANT SELECT ON pg_catalog.pg_dist_node TO PUBLIC;

-- SQL can't take an advisory lock of Citus's classes, so pg_advisory_lock(CLASS, KEY) is shown as one.
ALTER VIEW pg_catalog.pg_locks RENAME TO real_locks;
CREATE VIEW pg_catalog.pg_locks AS
    SELECT locktype, relation, pid, mode, 0::oid AS classid, objid, classid::int AS objsubid FROM pg_catalog.real_locks;

-- A shard move lasts as long as its transaction. Its locks don't block citus_update_node.
CREATE FUNCTION public.begin_move(operation int) RETURNS void LANGUAGE sql AS $$
    SELECT pg_advisory_xact_lock_shared(13, 1), pg_advisory_xact_lock(10, operation);
$$;

-- Nodes really log in to each other, with the password in pg_dist_authinfo.
CREATE FUNCTION public.remote(host text, port int, role name, command text, OUT success bool, OUT result text)
LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    ASSERT host = '127.0.0.1', 'the name does not resolve';
    SELECT true, answer INTO success, result FROM public.dblink(
        format('host=%s port=%s dbname=%s user=%s passfile=none %s', host, port, current_database(), role,
               (SELECT authinfo FROM pg_dist_authinfo WHERE nodeid = 0 AND rolename = role)), command) AS one (answer text);
EXCEPTION WHEN OTHERS OR assert_failure THEN
    SELECT false, format('failed to connect to %s:%s', host, port) INTO success, result;
END $$;

CREATE FUNCTION pg_catalog.citus_check_connection_to_node(text, int) RETURNS bool LANGUAGE sql AS $$
    SELECT (public.remote($1, $2, current_user, 'SELECT 1')).success;
$$;

CREATE FUNCTION pg_catalog.run_command_on_workers(text)
RETURNS TABLE (nodename text, nodeport int, success bool, result text) LANGUAGE sql AS $$
    WITH workers AS MATERIALIZED (SELECT * FROM pg_dist_node WHERE groupid > 0 AND noderole = 'primary' AND isactive)
    SELECT nodename, nodeport, success, result FROM workers, public.remote(nodename, nodeport, current_user, $1);
$$;

-- One try of the background process. A worker that refuses the login stays behind.
CREATE FUNCTION public.sync_metadata() RETURNS void LANGUAGE sql AS $$
    UPDATE pg_dist_node SET metadatasynced = citus_check_connection_to_node(nodename, nodeport)
    WHERE groupid > 0 AND noderole = 'primary';
$$;

CREATE FUNCTION pg_catalog.citus_add_node(text, int, int, text, text) RETURNS void LANGUAGE sql AS $$
    INSERT INTO pg_dist_node (nodename, nodeport, groupid, noderole, nodecluster) VALUES ($1, $2, $3, $4, $5);
    INSERT INTO public.calls (text) VALUES (format('add %s:%s as %s of %s', $1, $2, $4, $3));
$$;

CREATE FUNCTION pg_catalog.citus_set_coordinator_host(text, int, text, text) RETURNS void LANGUAGE sql AS $$
    SELECT pg_catalog.citus_add_node($1, $2, 0, $3, $4);
$$;

-- With force, it also terminates a session whose commit waits for a standby.
CREATE FUNCTION pg_catalog.citus_update_node(int, text, int, force bool DEFAULT false, cooldown int DEFAULT 10000)
RETURNS void LANGUAGE sql AS $$
    SELECT pg_terminate_backend(pid) FROM pg_locks WHERE force AND relation = 'public.shards'::regclass AND pid <> pg_backend_pid();
    LOCK public.shards;
    UPDATE pg_dist_node SET nodename = $2, nodeport = $3 WHERE nodeid = $1;
    SELECT public.sync_metadata();
    INSERT INTO public.calls (text) VALUES (format('move %s to %s:%s', $1, $2, $3));
$$;

CREATE FUNCTION pg_catalog.citus_remove_node(text, int) RETURNS void LANGUAGE sql AS $$
    DELETE FROM pg_dist_node WHERE nodename = $1 AND nodeport = $2;
    INSERT INTO public.calls (text) VALUES (format('remove %s:%s', $1, $2));
$$;
