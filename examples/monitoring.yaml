# For docker-compose.yml: a surge of searches, with the shop's own metrics from Prometheus in the report.
# It needs the profile `observability`:
#   docker compose --profile consul --profile target --profile observability up --build --detach
#   docker compose exec consul consul kv put loadtest/config @/examples/monitoring.yaml
# docs/guides/target-metrics.md explains it.
version: '1.0'
metadata:
  name: monitoring
config:
  baseUrl: http://target:18080
  timeout: 5s
load:
  model: rps
  start: 20
  stages:
    - { target: 20, duration: 15s }
    - { target: 100, duration: 5s }
    - { target: 100, duration: 15s }
monitoring:
  # The nodes ask, so this is the address that Prometheus has in their network.
  prometheus: http://prometheus:9090
metrics:
  # In cores. The window holds several samples, since deploy/prometheus/prometheus.yml takes one every two seconds.
  cpu: { query: 'sum(rate(process_cpu_seconds_total{job="shop"}[8s]))' }
  memoryMb: { query: 'sum(process_resident_memory_bytes{job="shop"}) / 1e6' }
  inFlight: { query: 'sum(shop_requests_in_flight{job="shop"})' }
scenarios:
  - name: search
    steps:
      - request: { path: '/search?q=product' }
thresholds:
  - { metric: cpu, expect: max < 0.8 }
  - { metric: memoryMb, expect: max < 500 }
