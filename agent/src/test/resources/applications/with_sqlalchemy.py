from sqlalchemy import create_engine, event, text

from application import ADVISED, CHECKS, SNIPPET, check, from_snippet, keep_writing

URL = "postgresql://"


def value(engine, statement):
    """The result of the second transaction, which reuses the connection."""
    for _ in range(2):
        with engine.begin() as connection:
            result = connection.execute(text(statement)).scalar()
    return result


def choose_schema(connection, _):
    connection.cursor().execute("SET search_path = tenant")
    connection.commit()


def request(row):
    with pool.begin() as connection:
        connection.execute(text("INSERT INTO requests VALUES (:row)"), {"row": row})


pool = from_snippet("engine") if SNIPPET else create_engine(URL, pool_pre_ping=ADVISED)
if CHECKS:
    check("a query", 1, lambda: value(pool, "SELECT 1"))
    check("isolation_level", "serializable", lambda: value(create_engine(URL, isolation_level="SERIALIZABLE"), "SHOW transaction_isolation"))
    check("stream_results", 1, lambda: value(pool.execution_options(stream_results=True), "SELECT generate_series(1, 5000)"))
    tenants = create_engine(URL)
    event.listen(tenants, "connect", choose_schema)
    check("a connect event", "tenant", lambda: value(tenants, "SELECT current_schema()"))
else:
    keep_writing(request)
