# A small shop under load: of 100 visitors, 70 look around and 30 buy something. To run it on one machine:
#   tutti run examples/checkout.yaml
# To run it on three nodes, against a shop that comes with tutti, use scripts/demo.
# docs/reference/plan-keys.md explains every key, and `tutti validate <file>` checks a plan without sending any load.
version: '1.0'

metadata:
  name: checkout
  description: Visitors of a small shop, some of whom buy
  tags: [demo, shop]

config:
  # The paths below are appended to this URL.
  baseUrl: http://127.0.0.1:18080
  # Visitors arrive for this long. Write text with ms, s, m, h or d, or a number of seconds.
  duration: 20s
  # A request that takes longer counts as failed.
  timeout: 5s
  # The test can still pass if lost nodes cost this much of the load. In a test of an hour, 1% is plenty.
  allowLost: 15%
  # Sent with every request.
  customHeaders: 'Accept:application/json'

# 60 new visitors (iterations of a scenario) arrive per second, however slow the shop gets. The rate applies to the
# whole cluster: three nodes send 20 each, and if one dies, the others take over its share.
load:
  model: rps
  target: 60

# The test fails unless these hold.
thresholds:
  - { metric: failedRequests, expect: share < 5% }
  - { metric: responseTime, expect: p95 < 500ms }

scenarios:
  - name: browse
    # The share of a scenario is its weight relative to all weights: 70 of 70 + 30.
    weight: 70
    steps:
      - name: list products
        request:
          method: GET
          path: /products
          # Becomes /products?limit=20.
          queryParams:
            limit: 20
        # Stores a value of the JSON response as ${product}, for later steps.
        extract:
          - type: jsonPath
            name: product
            jsonPath: $.items[0].id
        # A step succeeds if its status is below 400 and all assertions hold. The first step that fails ends the
        # iteration.
        assertions:
          - type: statusCode
            expected: 200
          - type: responseTime
            max: 500ms
        # Before the next step, the visitor reads for a random time between these two.
        thinkTime:
          min: 100ms
          max: 400ms

      - name: view product
        request:
          method: GET
          path: /products/${product}
        assertions:
          - type: statusCode
            expected: 200
          # The shop must return the requested product.
          - type: jsonPath
            path: $.id
            expected: ${product}
        thinkTime: 200ms

      - name: search
        request:
          method: GET
          path: /search
          queryParams:
            q: lamp
        assertions:
          - type: statusCode
            expected: 200
          - type: headerExists
            header: Content-Type

  - name: buy
    weight: 30
    steps:
      - name: log in
        request:
          method: POST
          path: /login
          headers:
            Content-Type: application/json
          # ${user} and ${iteration} are built-in variables; docs/reference/data.md lists them all.
          body: '{"user": "visitor-${user}", "password": "secret"}'
        extract:
          - type: jsonPath
            name: token
            jsonPath: $.token
        assertions:
          - type: statusCode
            expected: 200
        thinkTime: 100ms

      - name: choose product
        request:
          method: GET
          path: /products
          queryParams:
            limit: 5
        extract:
          - type: jsonPath
            name: product
            jsonPath: $.items[2].id
        assertions:
          - type: bodyContains
            text: '"items"'
        thinkTime:
          min: 100ms
          max: 300ms

      - name: fill cart
        request:
          method: POST
          path: /cart
          headers:
            Content-Type: application/json
            Authorization: Bearer ${token}
          body: '{"productId": "${product}", "quantity": 1}'
        extract:
          - type: jsonPath
            name: cart
            jsonPath: $.cartId
        assertions:
          - type: statusCode
            expected: 201

      # The shop sometimes fails here, so that the report has something to show.
      - name: check out
        request:
          method: POST
          path: /checkout
          headers:
            Content-Type: application/json
            Authorization: Bearer ${token}
          body: '{"cartId": "${cart}"}'
        assertions:
          - type: statusCode
            expected: 201
          # Without `expected`, the path only has to exist.
          - type: jsonPath
            path: $.orderId
          - type: bodyMatches
            regex: '"orderId":\s*"[^"]+"'
