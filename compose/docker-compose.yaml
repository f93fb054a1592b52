# COMPOSE_FILE in .env names the cluster's files, so compose uses this one only if it hasn't read .env.
# Without this file, compose would search the parent directories, and could act on another project.
services:
  none:
    image: ${COMPOSE_FILE:?compose/.env is missing or was not read. Run compose/prepare, or add the lines of compose/.env to your --env-file}
