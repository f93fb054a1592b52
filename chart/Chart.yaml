apiVersion: v2
name: kumki
description: PostgreSQL with automatic failover
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
