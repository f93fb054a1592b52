CREATE EXTENSION pg_trgm;
CREATE ROLE web LOGIN PASSWORD 'test-Passw0rd';
CREATE ROLE analyst LOGIN PASSWORD 'test-Passw0rd';
SET ROLE app;

CREATE TABLE ledger (client text, n int, PRIMARY KEY (client, n)) PARTITION BY HASH (n);
CREATE TABLE ledger_0 PARTITION OF ledger FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE ledger_1 PARTITION OF ledger FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE customers AS SELECT n, 'Özdemir ' || md5(n::text) AS name FROM generate_series(1, 500) n;
CREATE INDEX ON customers USING gin (name gin_trgm_ops);
CREATE MATERIALIZED VIEW totals AS SELECT sum(n) AS total FROM customers;
CREATE UNLOGGED TABLE carts (n int);
CREATE TABLE years AS SELECT 2000 AS year;
SELECT lo_from_bytea(4712, 'an invoice');

GRANT SELECT, INSERT ON ledger TO web;
GRANT SELECT ON ALL TABLES IN SCHEMA public TO analyst;
