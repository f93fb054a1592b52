-- A stand-in for Citus: the tables and functions that the agent uses, with their documented rules.
-- public.calls records the committed calls in order. A lock on public.shards stands for held-back writes.
SET allow_system_table_mods = on;
UPDATE pg_extension SET extname = 'citus', extversion = '12.1-1' WHERE extname = 'plpgsql';
CREATE TABLE public.calls (position serial, text text);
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

CREATE FUNCTION pg_catalog.citus_add_node(text, int, int, text, text) RETURNS void LANGUAGE sql AS $$
    INSERT INTO pg_dist_node (nodename, nodeport, groupid, noderole, nodecluster) VALUES ($1, $2, $3, $4, $5);
    INSERT INTO public.calls (text) VALUES (format('add %s:%s as %s of %s', $1, $2, $4, $3));
$$;

CREATE FUNCTION pg_catalog.citus_set_coordinator_host(text, int, text, text) RETURNS void LANGUAGE sql AS $$
    SELECT pg_catalog.citus_add_node($1, $2, 0, $3, $4);
$$;

CREATE FUNCTION pg_catalog.citus_update_node(int, text, int, bool, int) RETURNS void LANGUAGE sql AS $$
    LOCK public.shards;
    UPDATE pg_dist_node SET nodename = $2, nodeport = $3 WHERE nodeid = $1;
    INSERT INTO public.calls (text) VALUES (format('move %s to %s:%s', $1, $2, $3));
$$;

CREATE FUNCTION pg_catalog.citus_remove_node(text, int) RETURNS void LANGUAGE sql AS $$
    DELETE FROM pg_dist_node WHERE nodename = $1 AND nodeport = $2;
    INSERT INTO public.calls (text) VALUES (format('remove %s:%s', $1, $2));
$$;
