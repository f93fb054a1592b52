# HAProxy beside an application, with two files from the directory of "kumkictl init". README.md has the steps.
services:
  haproxy:
    image: ${KUMKI_TOOLS_IMAGE:-kumki-tools}
    restart: unless-stopped
    command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
    secrets:
      - {source: haproxy.cfg, target: /etc/haproxy/haproxy.cfg}
      - {source: ca.crt, target: /etc/haproxy/ca.crt}
    volumes: [{type: tmpfs, target: /run/haproxy}]

secrets:
  haproxy.cfg: {file: ./haproxy.cfg}
  ca.crt: {file: ./ca.crt}
