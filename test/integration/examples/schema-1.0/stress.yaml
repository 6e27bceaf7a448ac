version: '1.0'
metadata: { name: 'Stress' }
config:
  baseUrl: 'http://127.0.0.1:18080'
  timeout: '60s'
  workers: 1000
  duration: '1h'
load: { model: 'ramp', min: 10, max: 1000, rampDuration: '15m' }
scenarios:
  - name: 'Reads'
    weight: 70
    steps:
      - request: { method: 'GET', path: '/products' }
        thinkTime: 1
  - name: 'Writes'
    weight: 20.0
    steps:
      - name: 'Create'
        request:
          method: 'POST'
          path: '/orders'
          headers: { Content-Type: 'application/json' }
          body: '{"productId": "p-9", "quantity": 1}'
        extract: [{ type: jsonPath, name: 'id', jsonPath: '$.id' }]
      - name: 'Update'
        request:
          method: 'PUT'
          path: '/orders/${id}'
          headers: { Content-Type: 'application/json' }
          body: '{"quantity": 2}'
  - name: 'Deletes'
    weight: 10
    steps:
      - name: 'Create'
        request:
          method: 'POST'
          path: '/orders'
          headers: { Content-Type: 'application/json' }
          body: '{"productId": "p-9", "quantity": 1}'
        extract: [{ type: jsonPath, name: 'id', jsonPath: '$.id' }]
      - name: 'Delete'
        request: { method: 'DELETE', path: '/orders/${id}' }
        assertions: [{ type: statusCode, expected: 204 }]
