import { expect, it } from 'vitest';
import { imported } from './imported.ts';

const nested = (open: string, inner: string, close: string, depth: number): string =>
  open.repeat(depth) + inner + close.repeat(depth);
const request = '{"name":"r","request":{"method":"GET","url":"http://shop.test/"}}';
const folders = (depth: number): string => nested('{"name":"f","item":[', request, ']}', depth);

it('takes a thousand nested folders, and brackets in texts are no nesting', async () => {
  const description = JSON.stringify(`"${'['.repeat(5_000)}`);
  expect((await imported(`{"description":${description},"item":[${folders(1_000)}]}`)).taken).toBe(1);
});

it.each([
  ['Postman folders', folders(5_000), 'it is nested more than 2500 levels deep'],
  ['YAML', `openapi: 3.0.0\nx: ${nested('[', '', ']', 10_000)}`, 'it is nested too deeply'],
  ['a body', `curl http://shop.test/ -d '${nested('{"a":', '1', '}', 2_500)}'`, 'it is nested too deeply'],
  [
    'variables that multiply',
    JSON.stringify({
      item: [{ request: { url: 'http://shop.test/{{v0}}' } }, { request: { url: '{{v0}}' } }],
      variable: Array.from({ length: 9 }, (_, at) => ({ key: `v${at}`, value: `{{v${at + 1}}}`.repeat(200) })),
    }),
    'its variables expand to more than 1 MiB',
  ],
])('refuses %s with the cause', async (_, file, cause) => {
  await expect(imported(file)).rejects.toMatchObject({
    code: 'PLAN_INVALID',
    message: expect.stringContaining(cause) as string,
  });
});
