# The description of a cluster (docs/tasks/machines.md). kumkictl rewrites this file, and doesn't keep your comments.
name: '{{name}}'

# Change these with "kumkictl machine".
machines:
{{machines}}
retired: {{retired}}

# You may edit the next keys. Then run "kumkictl certificates renew", and install the new bundles.
# The networks from which the cluster's own roles log in:
members_networks: {{members_networks}}
# The networks from which only other roles log in:
clients: {{clients}}
# More names for the certificates, such as that of a load balancer:
client_names: {{client_names}}{{haproxy_address}}{{max_read_lag}}{{overrides}}
# The URLs of etcd, if the machines don't run it:
external_etcd: {{external_etcd}}

# These count only at a machine's first installation.
database: '{{database}}'
role: '{{role}}'
backups: {{backups}}
rest_certificates: {{rest_certificates}}
fast_failover: {{fast_failover}}
# session, transaction or false (docs/tasks/pooler.md). The files in clients follow it at once.
pooler: {{pooler}}{{origin}}

# With these, a machine recognises another cluster's bundle, an older bundle, and a change of the CAs.
id: '{{id}}'
revision: {{revision}}
ca_step: {{ca_step}}

# The version of this file's keys. Keep this line.
format: {{format}}
