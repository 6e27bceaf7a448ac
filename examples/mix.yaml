# Several kinds of users in one test. Does the export, which starts after 30 seconds, slow the readers down?
version: '1.0'

metadata:
  name: mix

variables: { readers: 40, length: 1m, exportAfter: 30s }

profiles:
  # tutti run examples/mix.yaml --profile smoke
  smoke: { readers: 5, length: 4s, exportAfter: 1s }

config:
  baseUrl: http://127.0.0.1:18080
  duration: ${length}

data:
  account: { path: data/users.csv, per: user, strategy: unique }
  product: { path: data/products.json, format: json, strategy: random }

# The scenarios without a load of their own share this one by their weights.
load: { model: rps, target: '${readers}' }

scenarios:
  - name: browse
    weight: 3
    steps:
      - name: list
        request: { method: GET, path: /products }

  - name: search
    steps:
      - name: search
        request: { method: GET, path: /search, queryParams: { q: '${product.name}' } }

  - name: edit
    # Three editors stay logged in, each to its own account, and save a change every two seconds.
    load: { model: concurrent, users: 3, pacing: 2s }
    onStart:
      - name: log in
        request: { method: POST, path: /login, json: { user: '${account.email}', password: '${account.password}' } }
        extract:
          - { type: jsonPath, name: refresh, jsonPath: $.refreshToken }
    steps:
      # A refresh token works only once, so the user keeps the new one for its next iteration.
      - name: renew token
        request: { method: POST, path: /refresh, json: { refreshToken: '${refresh}' } }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
          - { type: jsonPath, name: refresh, jsonPath: $.refreshToken, keep: false }
      - name: save
        request:
          method: PUT
          path: /profile
          headers: { Authorization: 'Bearer ${token}' }
          json: { city: '${account.city}' }
        assertions:
          - { type: jsonPath, path: $.user, expected: '${account.email}' }

  - name: export
    load: { model: concurrent, users: 2, iterationsPerUser: 3, after: '${exportAfter}' }
    steps:
      - name: start
        request: { method: POST, path: /exports }
        extract:
          - { type: jsonPath, name: job, jsonPath: $.id }
      - name: poll
        request: { method: GET, path: '/exports/${job}' }
        repeat: { until: 'response.json.state == "done"', every: 250ms, max: 20 }
      - name: download
        request: { method: GET, path: '/downloads/${job}' }

thresholds:
  - { metric: failedRequests, expect: share < 1%, each: scenario }
  - { metric: responseTime, scenario: browse, from: '${exportAfter}', expect: p95 < 300ms }
