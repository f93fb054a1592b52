# The values for the S3 server on the test cluster's control host.
walg:
  enabled: true
  s3: {bucket: backups, endpoint: "10.88.0.254:9000", uriStyle: path}
  existingSecret: s3-keys
  caSecret: s3-ca
