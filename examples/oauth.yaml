# An API behind OAuth 2.0. tutti fetches the tokens, renews them in time, and keeps both out of the figures.
version: '1.0'

metadata:
  name: oauth

config:
  baseUrl: http://127.0.0.1:18080
  duration: 1m
  # Client credentials: each node fetches one token, which all its users share.
  auth:
    type: oauth2
    tokenUrl: /oauth/token
    clientId: sample-app
    # A real secret does not belong in a plan. Keep it in a file, and write ${secret.client-secret} here.
    clientSecret: secret-of-the-sample-app

load:
  model: rps
  target: 50

data:
  account: { path: data/users.csv, strategy: cycle }

scenarios:
  - name: service
    steps:
      - name: profile
        request: { method: GET, path: /profile }
        assertions:
          - { type: jsonPath, path: $.user, expected: sample-app }

  - name: member
    # The password grant: each account gets a token of its own.
    auth:
      type: oauth2
      tokenUrl: /oauth/token
      clientId: sample-app
      clientSecret: secret-of-the-sample-app
      user: ${account.email}
      password: ${account.password}
    steps:
      - name: profile
        request: { method: GET, path: /profile }
        assertions:
          - { type: jsonPath, path: $.user, expected: '${account.email}' }
