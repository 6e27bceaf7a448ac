# Customers of a Socket.IO server stay for two minutes, order four times, and wait until each order has been shipped.
# The sample shop has no Socket.IO, so change baseUrl and the events to those of your server.
#
# Each message begins with its type: 0 opens the session, 2 is a ping and 3 its pong, 40 joins a namespace, 42 is an event,
# and 43 acknowledges one. A number after 42 asks for an acknowledgement, which repeats that number.
version: '1.0'

metadata:
  name: socket-io

config:
  baseUrl: http://127.0.0.1:3000
  duration: 10m
  gracefulStop: 3m # lets the last customers finish their stay

load:
  model: concurrent
  users: 200

scenarios:
  - name: order
    steps:
      - name: connect
        websocket:
          path: /socket.io/?EIO=4&transport=websocket
          # The server sends a ping every 25 seconds, and drops a client that does not answer within 20.
          reply:
            - { when: 'message.text == "2"', text: '3' }
        steps:
          - name: session
            receive: { until: 'message.text.startsWith("0")' }
          - name: join
            send: { text: '40' } # with a token: 40{"token":"${token}"}
          - name: joined
            receive: { until: 'message.text.startsWith("40")' }
          - repeat: { times: 4 }
            steps:
              - name: order
                send: { text: '421["order",{"product":"p-${iteration}"}]' }
              - name: accepted
                receive: { until: 'message.text.startsWith("431[")' }
              # Skips other events. Its time counts from the order.
              - name: shipped
                receive: { until: 'parseJson(message.text.substring(2))[0] == "shipped"' }
                assertions:
                  - { type: bodyContains, text: '"p-${iteration}"' }
                thinkTime: 30s

thresholds:
  - { metric: responseTime, step: shipped, expect: p95 < 500ms }
  - { metric: failedIterations, expect: share < 1% }
