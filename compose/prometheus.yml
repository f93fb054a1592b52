# For the profile "monitoring" of ha.yml.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: kumki
    scheme: https
    tls_config: {ca_file: /run/secrets/ca.crt}
    static_configs:
      - targets: ["node1:8008", "node2:8008", "node3:8008"]
