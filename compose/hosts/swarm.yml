# Turns docker-compose.yml and haproxy.yml into a Swarm stack. README.md has the steps.
x-on-each-host: &on-each-host
  networks: [host]
  deploy:
    mode: global
    placement: {constraints: [node.labels.kumki == member]}
    update_config: {parallelism: 1, delay: 15s}

services:
  etcd: *on-each-host
  pooler: *on-each-host
  node:
    <<: *on-each-host
    # An update waits until this passes. Swarm kills an unhealthy container, even during a copy or a restore, so it never counts as that.
    healthcheck: {test: [CMD, kumki, healthcheck, cluster], interval: 5s, retries: 1000000000}
    volumes: [{type: tmpfs, target: /dev/shm}]
  haproxy:
    # Swarm's virtual addresses drop a connection that is idle for 15 minutes.
    deploy: {mode: global, endpoint_mode: dnsrr}

networks:
  default: {attachable: true}
  host: {external: true}
