# Visitors keep a WebSocket open, watch the price of a product, and ping now and then.
version: '1.0'

metadata:
  name: websocket

config:
  baseUrl: http://127.0.0.1:18080
  duration: 5m
  timeout: 5s

load:
  model: concurrent
  users: 500

scenarios:
  - name: live prices
    steps:
      - name: connect
        websocket: { path: /live }
        # The socket stays open during these steps, and is closed after the last.
        steps:
          - name: welcome
            receive: {}
            extract:
              - { type: jsonPath, name: product, jsonPath: $.featured }
          - name: watch
            send: { json: { type: watch, id: '${product}' } }
          - name: first price
            receive: { until: 'message.json.type == "price"' }
            assertions:
              - { type: jsonPath, path: $.id, expected: '${product}' }
          - repeat: { times: 3 }
            steps:
              - name: ping
                send: { json: { type: ping } }
              # Skips the other prices. Its time counts from the ping.
              - name: pong
                receive: { until: 'message.json.type == "pong"' }
                thinkTime: 10s

thresholds:
  - { metric: responseTime, step: pong, expect: p95 < 100ms }
