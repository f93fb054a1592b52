#!/bin/bash
# Creates the roles, databases and extensions that the SETUP_* variables name. It runs at the first start, and after each
# "helm upgrade". It drops nothing. compose/postgrest.yml uses it too.
set -euo pipefail
sql() { psql -XwqAt -v ON_ERROR_STOP=1 -d postgres "$@"; }

role() { # NAME ATTRIBUTES
    sql -v name="$1" <<<"SELECT format('CREATE ROLE %I $2', :'name') WHERE to_regrole(quote_ident(:'name')) IS NULL \\gexec"
}

# A password that works is left alone, because setting it again would disconnect the role's pooled clients.
password() { # ROLE FILE [DATABASE]
    local password stored
    # An editor may have added a Windows line end, or further lines.
    password=$(head -n 1 "$2" | tr -d '\r')
    [ -n "$password" ] || { echo "$2 is empty; put the password of $1 there" >&2; exit 1; }
    stored=$(sql -v name="$1" <<<"SELECT rolpassword IS NOT NULL FROM pg_authid WHERE rolname = :'name'")
    if [ "$stored" = f ] || ! PGPASSWORD=$password sql -U "$1" -d "${3:-$PGDATABASE}" -c '' 2>/dev/null; then
        echo "setting the password of $1"
        # psql sends only a hash, so no log gets the password. Without a terminal it reads its input.
        printf '%s\n' "$password" "$password" | setsid -w psql -Xwq -d postgres -c "\\password \"$1\"" 2>&1 | sed 's/Enter [^:]*: //g; /^$/d'
    fi
}

database() { # NAME OWNER
    sql -v database="$1" -v owner="$2" <<'END'
SELECT format('CREATE DATABASE %I', :'database') WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = :'database') \gexec
ALTER DATABASE :"database" OWNER TO :"owner";
END
}

extensions() { # DATABASE NAMES
    local extension
    for extension in $2; do sql -d "$1" -v name="$extension" <<<'CREATE EXTENSION IF NOT EXISTS :"name" CASCADE'; done
}

memberships() { # ROLE GROUPS
    sql -v name="$1" -v groups="$2" <<'END'
SET client_min_messages = warning;
SELECT format('GRANT %I TO %I', wanted, :'name') FROM unnest(string_to_array(:'groups', ' ')) wanted \gexec
SELECT format('REVOKE %s FROM %I GRANTED BY %s', roleid::regrole, :'name', grantor::regrole) FROM pg_auth_members
WHERE member = quote_ident(:'name')::regrole AND NOT admin_option AND pg_get_userbyid(roleid) <> ALL (string_to_array(:'groups', ' ')) \gexec
END
}

if [ -n "${SETUP_OWNER:-}" ]; then
    role "$SETUP_OWNER" LOGIN
    database "$PGDATABASE" "$SETUP_OWNER"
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
extensions "$PGDATABASE" "${SETUP_EXTENSIONS:-}"

while read -r name attributes && [ -n "$name" ]; do
    role "$name" ""
    sql -v name="$name" <<<"ALTER ROLE :\"name\" $attributes"
    # Only the Job has these passwords.
    [[ -z ${SETUP_PASSWORDS:-} || " $attributes" != *" LOGIN"* ]] || password "$name" "$SETUP_PASSWORDS/role.$name" postgres
done <<<"${SETUP_ROLES:-}"
while read -r name owner wanted && [ -n "$name" ]; do
    database "$name" "$owner"
    extensions "$name" "$wanted"
done <<<"${SETUP_DATABASES:-}"
# PUBLIC may call each new function, and so could PostgREST's visitors. This follows the extensions, so that all roles can use those.
[ -z "${SETUP_POSTGREST_PASSWORD_FILE:-}" ] || sql -d "$PGDATABASE" <<'END'
SELECT format('ALTER DEFAULT PRIVILEGES FOR ROLE %I REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC', rolname),
       format('ALTER DEFAULT PRIVILEGES FOR ROLE %I GRANT EXECUTE ON FUNCTIONS TO %s', rolname, datdba::regrole)
FROM pg_roles r JOIN pg_database ON datname = current_database()
WHERE rolname !~ '^pg_' AND rolname NOT IN ('anon', 'authenticator', 'kumki_pooler')
  AND (has_database_privilege(r.oid, datname, 'CREATE')
       OR EXISTS (SELECT FROM pg_namespace n WHERE nspname !~ '^pg_' AND has_schema_privilege(r.oid, n.oid, 'CREATE'))) \gexec
END
# An init script may create a group later, so the first start leaves this to the Job.
while read -r name groups && [[ -n $name && -n ${SETUP_PASSWORDS:-} ]]; do memberships "$name" "$groups"; done <<<"${SETUP_MEMBERSHIPS:-}"
