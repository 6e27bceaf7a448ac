version: '1.0'
metadata:
  name: 'Protected API'
config:
  baseUrl: 'http://127.0.0.1:18080'
  timeout: '30s'
  workers: 75
  duration: '20m'
  customHeaders: 'X-API-Key:partner-key-of-the-sample-shop, Accept:application/json'
load: { model: 'rps', target: 75 }
scenarios:
  - name: 'JWT'
    weight: 60
    steps:
      - name: 'Login'
        request:
          method: 'POST'
          path: '/login'
          headers: { Content-Type: 'application/json' }
          body: |
            {
              "user": "testuser",
              "password": "secret"
            }
        extract:
          - { type: jsonPath, name: 'authToken', jsonPath: '$.token' }
        assertions:
          - { type: jsonPath, path: '$.token', expected: '*' }
        thinkTime: '1s'
      - name: 'Profile'
        request:
          method: 'GET'
          path: '/profile'
          headers: { Authorization: 'Bearer ${authToken}' }
        extract:
          - { type: jsonPath, name: 'userId', jsonPath: '$.user' }
        assertions:
          - { type: jsonPath, path: '$.user', expected: 'testuser' }
      - name: 'Update'
        request:
          method: 'PUT'
          path: '/profile'
          headers:
            Authorization: 'Bearer ${authToken}'
            Content-Type: 'application/json'
          body: '{"bio": "changed at ${timestamp}"}'
        assertions:
          - { type: jsonPath, path: '$.user', expected: '${userId}' }
  - name: 'API key'
    weight: 30
    steps:
      - request: { method: 'GET', path: '/prices' }
        assertions: [{ type: statusCode, expected: 200 }]
  - name: 'OAuth refresh'
    weight: 10
    steps:
      - name: 'Token'
        request:
          method: 'POST'
          path: '/login'
          headers: { Content-Type: 'application/json' }
          body: '{"user": "client", "password": "secret"}'
        extract:
          - { type: jsonPath, name: 'refreshToken', jsonPath: '$.refreshToken' }
      - name: 'Refresh'
        request:
          method: 'POST'
          path: '/refresh'
          headers: { Content-Type: 'application/json' }
          body: '{"refreshToken": "${refreshToken}"}'
