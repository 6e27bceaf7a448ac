export const api = (paths: object, schemas: object = {}): object => ({
  openapi: '3.1.0',
  servers: [{ url: 'http://shop.example' }],
  paths,
  components: { schemas },
});

/** An object that requires all of its properties. */
export const object = (properties: object): object => ({
  type: 'object',
  required: Object.keys(properties),
  properties,
});

const json = (schema: object): object => ({ content: { 'application/json': { schema } } });

export const post = (schema: object): { post: object } => ({ post: { requestBody: json(schema) } });

export const returning = (schema: object): object => ({ 201: json(schema) });
