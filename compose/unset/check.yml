# Without KUMKI_DEFAULTS, this is a cluster that prepare hasn't recorded yet, or compose hasn't read .env. Only the directory's files
# can tell. This service has no container. Its build reads those files, and compose builds before it changes any container.
services:
  check:
    build:
      context: ..
      dockerfile: unset/Dockerfile
      args: {BASE: "${KUMKI_TOOLS_IMAGE:-kumki-tools}", PROJECT: "${COMPOSE_PROJECT_NAME:-compose}"}
    pull_policy: build
    scale: 0
