# Visitors who sign in with a form, as on most web sites. It needs the sample shop:
#   tutti example shop
#   tutti run examples/login.yaml
version: '1.0'

metadata:
  name: login

config:
  baseUrl: http://127.0.0.1:18080
  duration: 10s

# Twenty visitors, each of whom comes back as soon as the last visit has ended.
load:
  model: concurrent
  users: 20

scenarios:
  - name: member
    # Each visitor signs in once, before its first visit.
    onStart:
      # The form has a hidden token, without which the shop refuses the login.
      - name: load form
        request:
          method: GET
          path: /sign-in
        extract:
          - type: css
            name: token
            css: input[name=token]
            attribute: value

      # The shop answers with a cookie and a redirect to the account. Both work as in a browser.
      - name: sign in
        request:
          method: POST
          path: /sign-in
          form:
            user: visitor-${user}
            password: secret
            token: ${token}

    steps:
      # Without the cookie, this would be a redirect to the form, and the step would fail.
      - name: account
        request:
          method: GET
          path: /account
        assertions:
          - type: bodyContains
            text: Your account
        thinkTime:
          min: 200ms
          max: 1s
