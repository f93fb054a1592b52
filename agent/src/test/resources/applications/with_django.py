import os

import django
from django.conf import settings
from django.core import signals
from django.core.management import call_command
from django.db import connections, transaction

from application import CHECKS, POOLED, SNIPPET, check, from_snippet, keep_writing

if django.VERSION >= (4, 2):
    from django.db.backends.postgresql.psycopg_any import IsolationLevel
    SERIALIZABLE = IsolationLevel.SERIALIZABLE
else:
    from psycopg2.extensions import ISOLATION_LEVEL_SERIALIZABLE as SERIALIZABLE


def database(**options):
    return {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"],
            "DISABLE_SERVER_SIDE_CURSORS": POOLED, "OPTIONS": options}


def value(alias, *statements):
    try:
        with connections[alias].cursor() as cursor:
            for statement in statements:
                cursor.execute(statement)
            return cursor.fetchone()[0]
    finally:
        connections[alias].close()


def isolation():
    with transaction.atomic("strict"), connections["strict"].cursor() as cursor:
        cursor.execute("SHOW transaction_isolation")
        return cursor.fetchone()[0]


def check_all():
    from django import forms
    from django.contrib.auth.models import Permission

    rows = Permission.objects.all
    call_command("migrate", "contenttypes", "zero", verbosity=0)
    check("migrate", None, lambda: call_command("migrate", verbosity=0))
    check("a query", True, lambda: len(rows()) > 0)
    check("iterator()", True, lambda: len(list(rows().iterator())) > 0)
    check("a form's choices", True, lambda: "Can add group" in forms.ModelChoiceField(rows()).widget.render("p", None))
    check("dumpdata", None, lambda: call_command("dumpdata", "auth", output=os.devnull, verbosity=0))
    check("isolation_level", "serializable", isolation)
    check("search_path in options", "tenant", lambda: value("path", "SELECT 1", "SELECT current_schema()"))
    check("statement_timeout in options", "50s", lambda: value("limit", "SELECT 1", "SHOW statement_timeout"))
    if django.VERSION >= (4, 2):
        check("assume_role", "tenant_a", lambda: value("role", "SELECT current_user"))
    check("SET search_path", "tenant", lambda: value("default", "SET search_path = tenant", "SELECT current_schema()"))
    check("SET ROLE", 1, lambda: value("default", "SET ROLE tenant_a", "SELECT count(*) FROM documents"))
    check("SET app.tenant", 1, lambda: value("default", "SET app.tenant = tenant_a", "SELECT count(*) FROM notes"))


def request(row):
    signals.request_started.send(None)
    try:
        with transaction.atomic(), connections["default"].cursor() as cursor:
            cursor.execute("INSERT INTO requests VALUES (%s)", [row])
    finally:
        signals.request_finished.send(None)


DATABASES = from_snippet("DATABASES") if SNIPPET else {
    "default": database(),
    "path": database(options="-c search_path=tenant"),
    "limit": database(options="-c statement_timeout=50s"),
    "strict": database(isolation_level=SERIALIZABLE),
    "role": database(assume_role="tenant_a")}
settings.configure(USE_TZ=True, SECRET_KEY="test", INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth"], DATABASES=DATABASES)
django.setup()
if CHECKS:
    check_all()
else:
    keep_writing(request)
