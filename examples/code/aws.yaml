# Uploads to the bucket "orders" of S3, or of a server with the same API.
version: '1.0'
variables: { site: 'http://127.0.0.1:9000' }
config: { baseUrl: '${site}', duration: 1m }
load: { model: rps, target: 20 }
code: aws.ts
scenarios:
  - name: upload
    steps:
      - set: { url: '${site}/orders/order%20${iteration}.txt', text: 'Order ${iteration}' }
      - call: signAws
        with:
          method: PUT
          url: ${url}
          body: ${text}
          region: us-east-1
          service: s3
          keyId: ${secret.awsKeyId}
          secretKey: ${secret.awsSecretKey}
        as: signed
      - name: put an object
        request:
          method: PUT
          path: /orders/order%20${iteration}.txt
          body: ${text}
          headers:
            Authorization: ${signed.authorization}
            X-Amz-Date: ${signed.date}
            X-Amz-Content-Sha256: ${signed.hash}
