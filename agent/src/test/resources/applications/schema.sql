-- For the applications beside this file. A superuser runs it in a database that the role app owns.
CREATE ROLE tenant_a;
GRANT tenant_a TO app;
SET ROLE app;
CREATE SCHEMA tenant;
CREATE TABLE requests (id text PRIMARY KEY);
CREATE TABLE items (id serial PRIMARY KEY, name text);
CREATE TABLE counter AS SELECT 0 AS n;
CREATE TABLE plans AS SELECT 1 AS id, interval '3 days' AS period;
CREATE TABLE documents AS SELECT unnest(ARRAY['tenant_a', 'tenant_b']) AS owner;
ALTER TABLE documents ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON documents USING (owner = current_user);
GRANT SELECT ON documents TO tenant_a;
CREATE TABLE notes AS TABLE documents;
ALTER TABLE notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON notes USING (owner = current_setting('app.tenant', true));
