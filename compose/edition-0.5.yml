# For a cluster from "prepare --edition 0.5". It adds the variable with which the image creates a cluster of that edition.
services:
  etcd: {extends: {file: defaults-0.5.yml, service: etcd}}
  member: &member {environment: {KUMKI_EDITION: "0.5"}}
  node: *member
  node1: *member
  node2: *member
  node3: *member
  haproxy: {extends: {file: defaults-0.5.yml, service: haproxy}}
  pooler: {extends: {file: defaults-0.5.yml, service: pooler}}
