# Sends the one-time code of an authenticator app.
version: '1.0'
variables: { site: 'http://127.0.0.1:8080' }
config: { baseUrl: '${site}', duration: 1m }
load: { model: rps, target: 20 }
code: totp.ts
scenarios:
  - name: second factor
    steps:
      - { call: oneTimeCode, with: { seed: '${secret.seed}' }, as: otp }
      - name: confirm
        request: { method: POST, path: /confirm, json: { code: '${otp}' } }
