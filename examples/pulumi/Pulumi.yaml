name: shop
description: A load test between staging and production on Cloud Run (docs/guides/pulumi-component.md)
# Node.js 22.18 and later run the TypeScript directly.
runtime:
  name: nodejs
  options:
    typescript: false
main: index.ts
