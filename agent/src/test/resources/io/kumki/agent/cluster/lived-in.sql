-- What real databases have, for psql. The server needs wal_level = logical and prepared transactions. A tablespace is used if there is one, and pg_cron if it is loaded.
\set ON_ERROR_STOP on
\set shop 'Bob''s "shop" a=b/ü'
SET client_encoding = UTF8;
SET password_encryption = 'scram-sha-256';

CREATE ROLE lived_staff;
CREATE ROLE "lived O'Brien" LOGIN PASSWORD 'mine' CONNECTION LIMIT 7 VALID UNTIL '2100-01-01 00:00Z' IN ROLE lived_staff;
ALTER ROLE "lived O'Brien" SET search_path = "Sales Ü", public;
CREATE DATABASE :"shop" OWNER lived_staff TEMPLATE template0;
REVOKE ALL ON DATABASE :"shop" FROM PUBLIC;
SET lived.secret = '';
ALTER SYSTEM SET lived.secret = 'Secr3t of the server';
SELECT pg_reload_conf();

SELECT current_setting('shared_preload_libraries') ~ 'pg_cron' AS has_cron \gset
\if :has_cron
CREATE EXTENSION pg_cron;
SELECT cron.schedule_in_database('lived_refresh', '0 0 29 2 *', 'REFRESH MATERIALIZED VIEW "Sales Ü".totals', :'shop');
\endif

\connect -reuse-previous=on postgresql:///Bob%27s%20%22shop%22%20a%3Db%2F%C3%BC?client_encoding=UTF8
CREATE EXTENSION hstore;
CREATE EXTENSION pg_trgm;
CREATE SCHEMA "Sales Ü" AUTHORIZATION lived_staff;
SET search_path = "Sales Ü", public;
ALTER DEFAULT PRIVILEGES IN SCHEMA "Sales Ü" GRANT SELECT ON TABLES TO lived_staff;

SELECT spcname AS space FROM pg_tablespace WHERE spcname <> 'pg_global' ORDER BY oid DESC LIMIT 1 \gset
CREATE TABLE "order; --" (id serial PRIMARY KEY, note text, tags hstore) TABLESPACE :"space";
INSERT INTO "order; --" SELECT n, md5(n::text), hstore('n', n::text) FROM generate_series(1, 300) n;
-- Unlike nextval, this logs the exact value, so that a standby doesn't skip ahead.
SELECT setval(pg_get_serial_sequence('"order; --"', 'id'), 300);
CREATE INDEX ON "order; --" USING gin (note gin_trgm_ops);
GRANT UPDATE (note) ON "order; --" TO "lived O'Brien";
ALTER TABLE "order; --" ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON "order; --" USING (id < 10);
CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM "order; --";
CREATE UNLOGGED TABLE carts AS SELECT generate_series(1, 100) AS id;
CREATE UNLOGGED SEQUENCE tickets;
SELECT setval('tickets', 100), lo_from_bytea(4711, 'large');
GRANT SELECT ON LARGE OBJECT 4711 TO lived_staff;
CREATE TABLE payments (id int);
CREATE TABLE logins (name text);
-- Its publisher is away.
CREATE SUBSCRIPTION lived_prices CONNECTION 'host=/nonexistent' PUBLICATION prices WITH (connect = false, synchronous_commit = on);
ALTER SUBSCRIPTION lived_prices ENABLE;

-- What a user would miss, as pairs that don't depend on OIDs, the database's name or the version.
CREATE FUNCTION public.fingerprint(OUT key text, OUT value text) RETURNS SETOF record
LANGUAGE plpgsql SET search_path = pg_catalog SET timezone = UTC AS $$
DECLARE
    item record;
    here oid := (SELECT oid FROM pg_database WHERE datname = current_database());
BEGIN
    FOR item IN SELECT oid::regclass AS name, relname, relkind FROM pg_class WHERE relnamespace = '"Sales Ü"'::regnamespace AND relkind IN ('r', 'm', 'S') LOOP
        RETURN QUERY EXECUTE format(
            CASE item.relkind WHEN 'S' THEN $q$SELECT 'sequence ' || %L, last_value::text FROM %s$q$
                ELSE $q$SELECT 'rows of ' || %L, concat(count(*), ' ', md5(string_agg(t::text, ',' ORDER BY t::text COLLATE "C"))) FROM %s t$q$ END,
            item.relname, item.name);
    END LOOP;
    RETURN QUERY
    SELECT 'relation ' || relname, (relkind, relpersistence, relowner::regrole, relrowsecurity, (SELECT spcname FROM pg_tablespace WHERE oid = reltablespace),
            ARRAY(SELECT grantee::regrole || privilege_type FROM aclexplode(relacl) WHERE grantee <> relowner ORDER BY 1),
            ARRAY(SELECT attacl::text FROM pg_attribute WHERE attrelid = c.oid AND attacl IS NOT NULL),
            ARRAY(SELECT polname FROM pg_policy WHERE polrelid = c.oid))::text
        FROM pg_class c WHERE relnamespace = '"Sales Ü"'::regnamespace
    UNION ALL SELECT 'default privileges', defaclacl::text FROM pg_default_acl
    UNION ALL SELECT 'large object ' || oid, (lo_get(oid), lomacl)::text FROM pg_largeobject_metadata
    UNION ALL SELECT 'extension ' || extname, '' FROM pg_extension
    UNION ALL SELECT 'trigger ' || evtname, evtenabled::text FROM pg_event_trigger
    -- A pooler's own role gets the right to connect, soon after the pooler starts.
    UNION ALL SELECT 'database', (datdba::regrole, encoding, datcollate,
            ARRAY(SELECT entry FROM unnest(datacl::text[]) entry WHERE entry !~ '^kumki_pooler=c/'))::text
        FROM pg_database WHERE oid = here
    UNION ALL SELECT format('settings of %s in %s', setrole::regrole, CASE setdatabase WHEN 0 THEN 'all databases' ELSE 'this database' END), setconfig::text
        FROM pg_db_role_setting WHERE setdatabase IN (0, here) AND setrole::regrole::text ~ '^-$|lived'
    UNION ALL SELECT 'setting of the server', current_setting('lived.secret', true)
    UNION ALL SELECT 'role ' || rolname, (rolcanlogin, rolconnlimit, rolvaliduntil, md5(rolpassword), pg_has_role(oid, 'lived_staff', 'member'))::text
        FROM pg_authid WHERE rolname ~ '^lived'
    UNION ALL SELECT 'login from ' || source, coalesce((
            SELECT auth_method FROM pg_hba_file_rules
            WHERE type ~ '^host' AND database && ARRAY['all', current_database()::text] AND user_name && ARRAY['all', 'lived O''Brien', '+lived_staff']
                AND CASE WHEN netmask IS NULL THEN address = 'all' WHEN family(address::inet) = 4 THEN source::inet & netmask::inet = address::inet END
            ORDER BY line_number LIMIT 1), 'reject')
        FROM unnest('{127.0.0.1, 192.0.2.1}'::text[]) source
    UNION ALL SELECT 'slot ' || slot_name, plugin::text FROM pg_replication_slots WHERE datoid = here
    UNION ALL SELECT 'subscription ' || subname, (subenabled, subslotname, subpublications)::text FROM pg_subscription WHERE subdbid = here
    UNION ALL SELECT 'prepared ' || gid, '' FROM pg_prepared_xacts WHERE database = current_database();
END
$$;

-- It fails on a standby, and leaves a row for each login of the agent that fires it.
SELECT current_setting('server_version_num')::int >= 170000 AS has_login_triggers \gset
\if :has_login_triggers
CREATE FUNCTION note_login() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
BEGIN
    INSERT INTO "Sales Ü".logins VALUES (session_user || ' ' || current_setting('application_name'));
END
$$;
CREATE EVENT TRIGGER note_login ON login EXECUTE FUNCTION note_login();
\endif

ALTER DATABASE :"shop" SET statement_timeout = '1ms';
ALTER DATABASE :"shop" SET lock_timeout = '1ms';
ALTER DATABASE :"shop" SET idle_session_timeout = '1ms';
ALTER DATABASE :"shop" SET idle_in_transaction_session_timeout = '1ms';
ALTER DATABASE :"shop" SET default_transaction_read_only = on;
ALTER DATABASE :"shop" SET lived.key = 'Secr3t of the database';
ALTER ROLE "lived O'Brien" IN DATABASE :"shop" SET work_mem = '9MB';

SELECT pg_create_logical_replication_slot('lived_feed', 'pgoutput');
BEGIN;
INSERT INTO payments VALUES (1);
PREPARE TRANSACTION 'payment';
