version: '1.0'

variables:
  # index.ts replaces this with the URL of the service.
  site: https://shop.example

config:
  baseUrl: ${site}
  duration: 1m
  auth: { type: google, audience: '${site}' }

load: { model: rps, target: 20 }

scenarios:
  - name: visit
    steps:
      - request: { method: GET, path: / }

thresholds:
  - { metric: failedRequests, expect: share < 1% }
  # The baseline is the last revision that passed. The fixed limit keeps small slowdowns from adding up.
  - { metric: responseTime, expect: p95 < baseline + 20% }
  - { metric: responseTime, expect: p95 < 2s }
