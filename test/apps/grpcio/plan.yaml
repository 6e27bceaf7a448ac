# Each author holds three calls open at once, one inside the other. The test sets the address and the load.
version: '1.0'
metadata: { name: grpcio }
config: { baseUrl: 'https://127.0.0.1:4000', skipTlsVerify: true, duration: 5m }
load: { model: concurrent }
scenarios:
  - name: write
    steps:
      - name: watch
        grpc: { proto: notes.proto, method: notes.Notes/Watch, message: { author: '${iteration}' } }
        steps:
          - { name: welcome, receive: { until: 'message.json.text == "welcome"' } }
          - name: upload
            grpc: { proto: notes.proto, method: notes.Notes/Upload }
            assertions: [{ type: jsonPath, path: $.notes, expected: 2 }]
            steps:
              - { name: first part, send: { json: { text: first } } }
              - name: chat
                grpc: { proto: notes.proto, method: notes.Notes/Chat }
                assertions: [{ type: statusCode, expected: OK }]
                steps:
                  - repeat: { times: 4 }
                    steps:
                      - { name: say, send: { json: { text: 'from ${iteration}' } } }
                      - name: hear
                        receive: {}
                        assertions: [{ type: jsonPath, path: $.text, expected: 'from ${iteration}' }]
                        thinkTime: 30s
              - { name: last part, send: { json: { text: last } } }
          - name: post
            grpc: { proto: notes.proto, method: notes.Notes/Post, message: { author: '${iteration}', text: done } }
          - { name: notified, receive: { until: 'message.json.text == "done"', since: post } }
