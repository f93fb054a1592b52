# New machines get these passwords. "kumkictl passwords renew" changes the first three.
# An edit here changes nothing in the cluster. After you have changed a password there by hand, change it here too.
superuser: {{superuser}}
replication: {{replication}}
rewind: {{rewind}}
# The user "admin" of the REST API and the dashboard:
rest: {{rest}}
application: {{application}}
# Without this passphrase, no backup can be restored:
backups: {{backups}}{{more}}
