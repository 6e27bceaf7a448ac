# Test data from files: members log in with accounts that exist, and visitors search for what the shop has.
version: '1.0'

metadata:
  name: accounts

config:
  baseUrl: http://127.0.0.1:18080
  duration: 15m
  timeout: 10s

load:
  model: rps
  target: 50

# Each iteration takes a row of the sets that it uses. The files travel with the plan to all nodes.
data:
  account: { path: data/users.csv, strategy: random }
  product: { path: data/products.json, strategy: cycle }

scenarios:
  - name: member
    weight: 50
    steps:
      - name: log in
        request:
          method: POST
          path: /login
          json: { user: '${account.email}', password: '${account.password}' }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
      - name: change profile
        request:
          method: PUT
          path: /profile
          headers: { Authorization: 'Bearer ${token}' }
          json: { city: '${account.city}' }
        assertions:
          - { type: jsonPath, path: $.user, expected: '${account.email}' }

  - name: visitor
    weight: 50
    steps:
      - name: search
        request:
          method: GET
          path: /search
          queryParams: { q: '${product.name}' }
        assertions:
          - { type: jsonPath, path: '$.items[0].name', expected: '${product.name}' }
          - { type: jsonPath, path: '$.items[0].price', expected: '${product.price}' }
