# For the profile `observability` in docker-compose.yml. Each node serves its own metrics and those of the run, merged
# over all nodes.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [rules.yml]

scrape_configs:
  - job_name: tutti
    # For nodes with HEALTH_AUTH_ENABLED=true, put their API token into this file and remove the #:
    # authorization: { credentials_file: /etc/prometheus/api-token }
    dns_sd_configs:
      # Prometheus uses the addresses behind these names, since a node rejects requests for host names that it does not
      # know.
      - names: [tutti, node-a, node-b, node-c, gcs-a, gcs-b, gcs-c, nodes]
        type: A
        port: 8080
        refresh_interval: 5s

  # The shop of the profile `target`, for examples/monitoring.yaml.
  - job_name: shop
    # A test of half a minute needs samples this often.
    scrape_interval: 2s
    static_configs:
      - targets: ['target:18080']
