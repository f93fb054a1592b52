# New machines get these passwords. After you have changed one in the cluster, change it here too.
superuser: {{superuser_password}}
replication: {{replication_password}}
rewind: {{rewind_password}}
pooler: {{pooler_password}}
# The user "admin" of the REST API and the dashboard:
rest: {{rest_password}}
application: {{application_password}}
# Without this passphrase, no backup can be restored:
backups: {{backups_password}}
