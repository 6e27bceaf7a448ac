version: '1.0'

variables:
  # index.ts replaces this with the URL of the service.
  site: https://shop.example

config:
  baseUrl: ${site}
  duration: 1m
  auth: { type: google, audience: '${site}' }

load: { model: rps, target: 20 }

# Google may take some minutes to apply the role that index.ts grants. The setup's requests are not measured.
setup:
  - name: wait for access
    request: { method: GET, path: / }
    repeat: { until: response.status != 403, max: 110, every: 5s }

scenarios:
  - name: visit
    steps:
      - request: { method: GET, path: / }

thresholds:
  # Each region's baseline is the median of the last five passes. The fixed limit keeps small slowdowns from adding up.
  - { metric: responseTime, expect: p95 < baseline + 25% }
  - { metric: responseTime, expect: p95 < 2s }
