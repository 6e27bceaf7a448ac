# Measures a query to PostgreSQL. Bundle the code first:
#   npx esbuild postgres.ts --bundle --platform=node --format=esm --outfile=bundle.js
version: '1.0'
variables: { site: 'http://127.0.0.1:8080' }
config: { baseUrl: '${site}', duration: 1m }
load: { model: rps, target: 20 }
code: bundle.js
metrics:
  orderFound: { type: share }
scenarios:
  - name: database
    steps:
      - name: read the order
        call: findOrder
        with: { url: '${secret.databaseUrl}', id: '${randomInt(1, 100)}' }
        measured: true
        assertions: [{ type: jsonPath, path: $.status, expected: paid }]
