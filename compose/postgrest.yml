# Adds PostgREST to ha.yml, on port 3000. It follows the primary through HAProxy. Set this in .env, and run "docker compose up -d":
#   COMPOSE_FILE=ha.yml:postgrest.yml
# Only the cluster's first start creates the roles "authenticator" and "anon". Then grant "anon" the tables and functions that visitors may use.
x-node: &node
  environment:
    SETUP_POSTGREST_PASSWORD_FILE: /run/secrets/postgrest_password
  secrets: [postgrest_password]
  volumes: ["../chart/files/setup.sh:/docker-entrypoint-initdb.d/0-0-setup.sh:ro"]

services:
  node1: *node
  node2: *node
  node3: *node
  node4: *node
  postgrest:
    image: ${POSTGREST_IMAGE:-postgrest/postgrest:v12.2.3}
    restart: unless-stopped
    environment:
      PGRST_DB_URI: "@/run/secrets/postgrest_uri"
      PGRST_DB_SCHEMAS: ${POSTGREST_SCHEMAS:-public}
      PGRST_DB_ANON_ROLE: anon
    secrets: [postgrest_uri]
    ports: ["127.0.0.1:${POSTGREST_PORT:-3000}:3000"]
    depends_on:
      haproxy: {condition: service_healthy}

secrets:
  postgrest_password: {file: "${KUMKI_SECRETS:-./secrets}/postgrest_password"}
  postgrest_uri: {file: "${KUMKI_SECRETS:-./secrets}/postgrest_uri"}
