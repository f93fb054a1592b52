# With KUMKI_DEFAULTS, there is nothing to check. Without it, the compose files read unset/check.yml instead.
services:
  check:
    profiles: [unused]
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    scale: 0
