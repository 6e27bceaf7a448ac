version: '1.0'
metadata:
  name: 'Shop'
  tags: ['shop', 'ramp']
config:
  baseUrl: 'http://127.0.0.1:18080'
  timeout: '30s'
  workers: 1000
  duration: '30m'
load:
  model: 'ramp'
  min: 10
  max: 200
  rampDuration: '5m'
scenarios:
  - name: 'Browse'
    weight: 60
    steps:
      - name: 'Products'
        request:
          method: 'GET'
          path: '/products'
          queryParams:
            limit: '20'
        assertions:
          - type: statusCode
            expected: 200
          - type: bodyContains
            text: 'items'
        extract:
          - type: jsonPath
            name: 'productId'
            jsonPath: '$.items[0].id'
        thinkTime:
          min: '2s'
          max: '5s'
      - name: 'Details'
        request:
          method: 'GET'
          path: '/products/${productId}'
        assertions:
          - type: jsonPath
            path: '$.id'
            expected: '${productId}'
          - type: jsonPath
            path: '$.price'
            expected: '*'
        thinkTime: '3s'
  - name: 'Add to cart'
    weight: 25
    steps:
      - name: 'Login'
        request:
          method: 'POST'
          path: '/login'
          headers: { Content-Type: 'application/json' }
          body: '{"user": "shopper", "password": "secret"}'
        extract:
          - { type: jsonPath, name: 'token', jsonPath: '$.token' }
      - name: 'Cart'
        request:
          method: 'POST'
          path: '/cart'
          headers:
            Content-Type: 'application/json'
            Authorization: 'Bearer ${token}'
          body: '{"productId": "p-1", "quantity": 1}'
        assertions:
          - { type: statusCode, expected: 201 }
          - { type: jsonPath, path: '$.cartId', expected: '*' }
  - name: 'Quick look'
    weight: 15
    steps:
      - request: { method: 'GET', path: '/' }
        assertions: [{ type: statusCode, expected: 200 }]
