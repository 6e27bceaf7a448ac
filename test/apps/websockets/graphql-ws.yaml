# Each bidder subscribes to its bids, and places four over the same socket. The test sets the address and the load.
version: '1.0'
metadata: { name: graphql-ws }
config: { baseUrl: 'https://127.0.0.1:4000', skipTlsVerify: true, duration: 5m }
load: { model: concurrent }
scenarios:
  - name: bid
    steps:
      - name: connect
        websocket:
          path: /graphql
          subprotocols: [graphql-transport-ws]
          heartbeat: { every: 25s, json: { type: ping } }
        steps:
          - { name: init, send: { json: { type: connection_init } } }
          - { name: accepted, receive: { until: 'message.json.type == "connection_ack"' } }
          - name: subscribe
            send:
              json: { id: bids, type: subscribe, payload: { query: 'subscription { bids(bidder: ${iteration}) }' } }
          - { name: subscribed, receive: { until: 'message.json.payload.data.bids == 0' } }
          - repeat: { times: 4 }
            steps:
              - name: bid
                send:
                  json:
                    id: '${uuid}'
                    type: subscribe
                    payload: { query: 'mutation { bid(bidder: ${iteration}, amount: 7) }' }
              - name: pushed
                receive: { until: 'message.json.id == "bids"' }
                assertions: [{ type: jsonPath, path: $.payload.data.bids, expected: 7 }]
                thinkTime: 30s
          - { name: unsubscribe, send: { json: { id: bids, type: complete } } }
      # This request ends when all sockets have closed. So the run still reads a pong that crosses a close frame.
      - name: all have left
        request: { method: GET, path: 'http://127.0.0.1:4001/counts' }
        timeout: 5m
