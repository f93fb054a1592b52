# Add this job to Prometheus's file, and copy ca.crt beside that file. docs/tasks/health.md#prometheus has the alerts.
scrape_configs:
  - job_name: kumki
    scrape_interval: 10s
    scheme: https
    tls_config: {ca_file: ca.crt}
    static_configs:
      - targets: {{targets}}
