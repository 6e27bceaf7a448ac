# The API of a language model, which streams its answer as server-sent events. People wait for the first word and notice
# pauses, so those have thresholds. For a real API, change baseUrl and the path, and add
# `auth: { type: bearer, token: '${env.API_KEY}' }` and `httpVersion: auto` to config.
version: '1.0'

metadata:
  name: chat

config:
  baseUrl: http://127.0.0.1:18080
  duration: 1m
  timeout: 60s # for the whole answer

load:
  model: rps
  target: 20

scenarios:
  - name: ask
    steps:
      - name: answer
        request:
          method: POST
          path: /chat
          json:
            model: shop-assistant
            stream: true
            stream_options: { include_usage: true }
            messages:
              - { role: user, content: 'Is the desk lamp in stock? (question ${iteration})' }
        stream:
          format: sse
          # An answer that breaks off before this event fails the step.
          until: 'event.data == "[DONE]"'
          # Models send an empty event at once, so only events with words are timed.
          where: 'event.json.choices[0].delta.content != ""'
        assertions:
          # jsonPath sees the last event that is a JSON object, and bodyContains the data of all events.
          - { type: jsonPath, path: $.usage.completion_tokens }
          - { type: bodyContains, text: lamp }

thresholds:
  - { metric: firstEvent, expect: p95 < 500ms }
  - { metric: eventGap, expect: p99 < 200ms }
