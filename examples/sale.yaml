# An online shop opens a sale. Most visitors only look around, some fill a cart, and few of them buy.
version: '1.0'

metadata:
  name: sale

config:
  baseUrl: http://127.0.0.1:18080
  timeout: 10s

# Visitors per second: a calm start, a quick rise when the sale opens, and half an hour at that level.
load:
  model: rps
  # The most visitors at the same time. At 200 per second, each of whom stays for 12 seconds, there are 2,400.
  maxInFlight: 4000
  start: 10
  stages:
    - { target: 10, duration: 5m }
    - { target: 200, duration: 2m }
    - { target: 200, duration: 30m }
    - { target: 10, duration: 5m }

scenarios:
  - name: browse
    weight: 60
    steps:
      - name: list products
        request: { method: GET, path: /products }
        extract:
          - { type: jsonPath, name: product, jsonPath: '$.items[0].id' }
        thinkTime: { min: 2s, max: 8s }
      - name: view product
        request: { method: GET, path: '/products/${product}' }
        assertions:
          - { type: jsonPath, path: $.price, expected: '*' }
        thinkTime: { min: 3s, max: 15s }
      - name: search
        request: { method: GET, path: /search, queryParams: { q: product } }
        assertions:
          - { type: bodyContains, text: '"items"' }

  - name: fill cart
    weight: 25
    steps:
      - name: log in
        request:
          method: POST
          path: /login
          json: { user: 'visitor-${iteration}', password: secret }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
      - name: choose
        request: { method: GET, path: /products?limit=3 }
        extract:
          - { type: jsonPath, name: product, jsonPath: '$.items[2].id' }
        thinkTime: { min: 2s, max: 8s }
      - name: add to cart
        request:
          method: POST
          path: /cart
          headers: { Authorization: 'Bearer ${token}' }
          json: { productId: '${product}' }
        assertions:
          - { type: statusCode, expected: 201 }

  - name: buy
    weight: 15
    steps:
      - name: log in
        request:
          method: POST
          path: /login
          json: { user: 'buyer-${iteration}', password: secret }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
      - name: add to cart
        request:
          method: POST
          path: /cart
          headers: { Authorization: 'Bearer ${token}' }
          json: { productId: p-7 }
        extract:
          - { type: jsonPath, name: cart, jsonPath: $.cartId }
        thinkTime: { min: 5s, max: 20s }
      - name: check out
        request:
          method: POST
          path: /checkout
          headers: { Authorization: 'Bearer ${token}' }
          json: { cartId: '${cart}' }
        # 503 means that the payment is busy. The shop promises to answer, not to have time for everybody.
        assertions:
          - { type: statusCode, expected: [201, 503] }
