import { expect, it } from 'vitest';
import { imported } from './imported.ts';

const curl = (url: string, more = ''): string => `curl ${url} -H 'X-Api-Key: made-up-key-4417' ${more}`;
const shop = ['a', 'b', 'c'].map((path) => curl(`https://shop.example/${path}`, '-u ann:made-up'));

it('lists the other origins that got a shared credential, and gives them no other', async () => {
  const { config, steps } = await imported(
    [...shop, curl('https://api.example/d'), 'curl https://cdn.example/e'].join('\n'),
  );
  expect(config).toMatchObject({ auth: { type: 'basic' }, credentialOrigins: ['https://api.example'] });
  expect(steps.slice(3)).toMatchObject([
    { request: { path: 'https://api.example/d', headers: { Authorization: null } } },
    { request: { path: 'https://cdn.example/e', headers: { 'X-Api-Key': null } } },
  ]);
});

it('leaves the credential with a step whose whole address is a variable', async () => {
  const { config, steps } = await imported([...shop, curl('"$NEXT"')].join('\n'));
  expect(config).not.toHaveProperty('credentialOrigins');
  expect(steps[3]).toMatchObject({ request: { headers: { 'X-Api-Key': expect.stringContaining('${') as string } } });
});
