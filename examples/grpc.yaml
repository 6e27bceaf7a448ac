# Calls the catalogue of the sample shop by gRPC. Start it with: scripts/with-node examples/shop/grpc.ts
version: '1.0'

metadata:
  name: grpc

config:
  baseUrl: http://127.0.0.1:18081 # https:// for TLS
  duration: 5m
  timeout: 2s # also the deadline that the server is told

load:
  model: rps
  target: 100

scenarios:
  - name: find a product
    steps:
      - name: search
        grpc:
          proto: data/catalog.proto
          method: shop.Catalog/Search
          message: { text: product 1 }
        # Of a stream, extractions and assertions see the last message.
        extract:
          - { type: jsonPath, name: product, jsonPath: $.id }
      - name: details
        grpc:
          proto: data/catalog.proto
          method: shop.Catalog/Get
          message: { product_id: '${product}' }
          metadata: { x-request-id: '${uuid}' }
        assertions:
          - { type: jsonPath, path: $.id, expected: '${product}' }
          - { type: jsonPath, path: $.priceCents }
      - name: unknown product
        grpc:
          proto: data/catalog.proto
          method: shop.Catalog/Get
          message: { product_id: none }
        assertions:
          - { type: statusCode, expected: NOT_FOUND }

thresholds:
  - { metric: responseTime, status: OK, expect: p95 < 50ms }
