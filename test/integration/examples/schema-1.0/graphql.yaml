version: '1.0'
metadata:
  name: 'GraphQL'
config:
  baseUrl: 'http://127.0.0.1:18080'
  timeout: '30s'
  workers: 100
  duration: '20m'
  customHeaders: 'Content-Type:application/json'
load: { model: 'rps', target: 80 }
scenarios:
  - name: 'Simple query'
    weight: 40
    steps:
      - name: 'List'
        request:
          method: 'POST'
          path: '/graphql'
          body: >
            {
              "query": "query { products(first: 10) { id name } }"
            }
        extract:
          - { type: jsonPath, name: 'postId', jsonPath: '$.data.products[0].id' }
        assertions:
          - { type: jsonPath, path: '$.data.products', expected: '*' }
      - name: 'Details'
        request:
          method: 'POST'
          path: '/graphql'
          body: >
            {
              "query": "query Details($postId: ID!) { product(id: $postId) { id name } }",
              "variables": { "id": "${postId}" }
            }
        assertions:
          - { type: jsonPath, path: '$.data.product.id', expected: '${postId}' }
        thinkTime: { min: '1s', max: '3s' }
  - name: 'Mutation'
    weight: 60
    steps:
      - request:
          method: 'POST'
          path: '/graphql'
          body: '{"query": "mutation ($stars: Int!) { addReview(stars: $stars) { stars } }", "variables": {"id": "p-1", "stars": 5}}'
        assertions:
          - { type: jsonPath, path: '$.data.addReview.stars', expected: '5' }
