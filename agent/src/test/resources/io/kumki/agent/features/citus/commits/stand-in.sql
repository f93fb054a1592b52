-- A stand-in for the parts of Citus that a distributed commit uses. public.running lists the transactions that run in process 7.
SET allow_system_table_mods = on;
CREATE EXTENSION dblink SCHEMA public;
CREATE TABLE public.accounts (id int);
CREATE TABLE public.running (number bigint);
CREATE TABLE public.password (text text);
CREATE TABLE pg_catalog.pg_dist_local_group AS SELECT 0 AS groupid;
CREATE TABLE pg_catalog.pg_dist_transaction (groupid int, gid text, outer_xid bigint DEFAULT 0);
CREATE TABLE pg_catalog.pg_dist_node (groupid int, nodename text, nodeport int, noderole text DEFAULT 'primary', isactive bool DEFAULT true, hasmetadata bool DEFAULT true);

-- worker_query is true also where a distributed procedure or a shard move begins a commit.
CREATE FUNCTION pg_catalog.get_all_active_transactions(OUT process_id int, OUT worker_query bool, OUT transaction_number bigint) RETURNS SETOF record LANGUAGE sql AS $$
    SELECT 7, true, number FROM public.running;
$$;

CREATE FUNCTION pg_catalog.master_run_on_worker(text[], int[], text[], bool, OUT success bool, OUT result text) LANGUAGE plpgsql AS $$
DECLARE
    node text := format('host=%s port=%s dbname=postgres user=postgres options=-cdefault_transaction_read_only=off password=''%s''',
        $1[1], $2[1], (SELECT regexp_replace(text, '([''\\])', '\\\1', 'g') FROM public.password));
BEGIN
    SELECT true, coalesce(max(value), '') INTO success, result FROM public.dblink(node, $3[1]) AS answer(value text);
EXCEPTION WHEN OTHERS THEN
    SELECT false, SQLERRM INTO success, result;
END
$$;
