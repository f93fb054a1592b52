# Follows setup.sh, so that a broken repository doesn't hold up new passwords.
check_effects
