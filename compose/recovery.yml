# Add this file to COMPOSE_FILE in .env, and a cluster of ha.yml without data starts from its backups. README.md has the steps.
# The variables aren't in defaults.yml, because "up" replaces all running nodes at once if their list of variables changes.
services:
  node1: &node
    environment:
      FROM_BACKUP_MODE: recovery
      # From .env, if they are set there.
      FROM_BACKUP_TIME:
      FROM_BACKUP_TIMELINE:
      FROM_BACKUP_ACCEPT_GAP:
  node2: *node
  node3: *node
