version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    groups:
      # their versions must fit each other
      network:
        patterns: ["io.vertx:*", "io.netty:*", "io.grpc:*", "io.etcd:*", "com.google.protobuf:*"]
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
