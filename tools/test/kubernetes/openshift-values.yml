# What the platform team's rules in openshift.yml require of every pod.
jobs: &pod
  podLabels: {team: shop}
  podAnnotations: {mesh: none}
  resources:
    limits: {cpu: 2, memory: 1Gi}
etcd: *pod
<<: *pod
