# Large requests. Watch the bytes per second: five uploads of 1 MB take 42 Mbit/s.
version: '1.0'

metadata:
  name: uploads

config:
  baseUrl: http://127.0.0.1:18080
  duration: 10m
  timeout: 30s

load:
  model: rps
  target: 10

# Keeps the target awake between the runs of a cluster.
standby:
  rps: 1

scenarios:
  - name: backup
    weight: 50
    steps:
      - name: upload 1 MB
        request:
          method: POST
          path: /uploads
          headers: { Content-Type: application/octet-stream }
          # Random letters and digits, new for each request, so that nothing on the way can compress or cache them.
          bodySize: 1MB
        assertions:
          - { type: statusCode, expected: 201 }
          - { type: jsonPath, path: $.bytes, expected: 1048576 }
          - { type: responseTime, max: 5s }

  - name: documents
    weight: 50
    onStart:
      - name: log in
        request:
          method: POST
          path: /login
          json: { user: 'user-${user}', password: secret }
        extract:
          - { type: jsonPath, name: token, jsonPath: $.token }
    steps:
      - name: upload form
        request:
          method: POST
          path: /uploads
          headers: { Authorization: 'Bearer ${token}' }
          multipart:
            - { name: title, value: 'Price list ${iteration}' }
            - { name: file, file: data/products.json, contentType: application/json }
        assertions:
          - { type: statusCode, expected: 201 }
