#!/bin/bash
# Creates the roles, database and extensions that the SETUP_* variables name. It runs at the first start, and after each
# "helm upgrade". It drops nothing. compose/postgrest.yml uses it too.
set -euo pipefail
sql() { psql -XwqAt -v ON_ERROR_STOP=1 -d postgres -v database="$PGDATABASE" "$@"; }

role() { # NAME ATTRIBUTES
    sql -v name="$1" <<<"SELECT format('CREATE ROLE %I $2', :'name') WHERE to_regrole(quote_ident(:'name')) IS NULL \\gexec"
}

# A password that works is left alone, because setting it again would disconnect the role's pooled clients.
password() { # ROLE FILE
    local password stored
    password=$(<"$2")
    [ -n "$password" ] || { echo "$2 is empty; put the password of $1 there" >&2; exit 1; }
    stored=$(sql -v name="$1" <<<"SELECT rolpassword IS NOT NULL FROM pg_authid WHERE rolname = :'name'")
    if [ "$stored" = f ] || ! PGPASSWORD=$password sql -U "$1" -d "$PGDATABASE" -c '' 2>/dev/null; then
        echo "setting the password of $1"
        # psql sends only a hash, so no log gets the password. Without a terminal it reads its input.
        printf '%s\n' "$password" "$password" | setsid -w psql -Xwq -d postgres -c "\\password \"$1\"" 2>&1 | sed 's/Enter [^:]*: //g; /^$/d'
    fi
}

if [ -n "${SETUP_OWNER:-}" ]; then
    role "$SETUP_OWNER" LOGIN
    sql -v owner="$SETUP_OWNER" <<'END'
SELECT format('CREATE DATABASE %I', :'database') WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
ALTER DATABASE :"database" OWNER TO :"owner";
END
    password "$SETUP_OWNER" "$SETUP_OWNER_PASSWORD_FILE"
fi
if [ -n "${SETUP_POSTGRES_PASSWORD_FILE:-}" ]; then
    role postgres "LOGIN SUPERUSER"
    password postgres "$SETUP_POSTGRES_PASSWORD_FILE"
fi
if [ -n "${SETUP_POSTGREST_PASSWORD_FILE:-}" ]; then
    role anon NOLOGIN
    role authenticator "LOGIN NOINHERIT IN ROLE anon"
    password authenticator "$SETUP_POSTGREST_PASSWORD_FILE"
fi
for extension in ${SETUP_EXTENSIONS:-}; do
    sql -d "$PGDATABASE" -v name="$extension" <<<'CREATE EXTENSION IF NOT EXISTS :"name" CASCADE'
done
