# Signs a token for each user with a private key.
version: '1.0'
variables: { site: 'http://127.0.0.1:8080' }
config: { baseUrl: '${site}', duration: 1m }
load: { model: rps, target: 20 }
code: jwt.ts
scenarios:
  - name: signed in
    steps:
      - call: signJwt
        with: { key: '${secret.privateKey}', claims: { sub: 'user-${user}', aud: shop } }
        as: token
      - name: read the account
        request: { method: GET, path: /account, headers: { Authorization: 'Bearer ${token}' } }
