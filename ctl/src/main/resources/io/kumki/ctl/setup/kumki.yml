# Written by "kumkictl install", which keeps your edits. Apply them with "systemctl reload kumki".
# /usr/share/doc/kumki/docs/reference/settings.md explains all keys.
scope: '{{cluster}}'
name: '{{name}}'{{namespace}}{{site}}{{citus}}

# A client that can write to etcd controls the cluster. So etcd has a CA of its own.
etcd3:
{{etcd_hosts}}
{{etcd_login}}

restapi:
  listen: 0.0.0.0:8008
  connect_address: {{rest_address}}
  cafile: {{tls}}/ca.crt
  certfile: {{tls}}/node.crt
  keyfile: {{tls}}/node.key
  # A request that changes something needs this password, and must come from one of these addresses.
  authentication: {username: admin, password: {{rest_password}}}
{{allowlist}}
  # With "optional", it also needs a client certificate.
  verify_client: {{verify_client}}

# For calls to other members, by the agent and by kumkictl.
ctl:
  cacert: {{tls}}/ca.crt
  certfile: {{tls}}/node.crt
  keyfile: {{tls}}/node.key

postgresql:
{{server_listen}}
  connect_address: {{server_address}}
  data_dir: {{data_dir}}
  bin_dir: {{bin_dir}}{{wal_dir}}
  parameters:
    password_encryption: scram-sha-256
    ssl: on
    ssl_cert_file: {{server_certificate}}
    ssl_key_file: {{server_key}}{{citus_tls}}
  authentication:
    superuser:
      username: postgres
      password: {{superuser_password}}
      sslmode: verify-full
      sslrootcert: {{server_root}}
    replication:
      username: replicator
      password: {{replication_password}}
      sslmode: verify-full
      sslrootcert: {{server_root}}
    rewind:
      username: rewinder
      password: {{rewind_password}}
      sslmode: verify-full
      sslrootcert: {{server_root}}
{{server}}

# See docs/tasks/pooler.md. Keep this section the same on all members.
pgbouncer:
  enabled: {{pooler}}{{pool_mode}}
{{pooler_listen}}
  auth_password: {{pooler_password}}

# /etc/pgbackrest.conf names the repository. Keep this section the same on all members.
backup:
  enabled: {{backups}}{{verification}}

{{bootstrap}}
