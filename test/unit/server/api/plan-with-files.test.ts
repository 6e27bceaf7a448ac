import { afterEach, expect, it } from 'vitest';
import type { PlanSubmission } from '../../../../node/src/cluster/coordinator/run-service.ts';
import { closeServers, start } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

async function submit(
  body: FormData | string,
  headers: Record<string, string> = {},
): Promise<{ readonly status: number; readonly text: string; readonly submitted: PlanSubmission | undefined }> {
  const seen: PlanSubmission[] = [];
  const backend = fakeBackend({
    runs: {
      submit: (submission: PlanSubmission) => {
        seen.push(submission);
        return Promise.resolve({ runId: 'run-1', created: true, missing: [] });
      },
    },
  });
  const { address } = await start(backend);
  const answer = await fetch(`http://127.0.0.1:${address.port}/config`, { method: 'POST', body, headers });
  return { status: answer.status, text: await answer.text(), submitted: seen[0] };
}

const form = (parts: Readonly<Record<string, string | Blob>>): FormData => {
  const data = new FormData();
  for (const [name, value] of Object.entries(parts)) {
    if (typeof value === 'string') data.set(name, value);
    else data.set(name, value, `data/${name}.csv`);
  }
  return data;
};

it('takes a form with a plan and its files, and keeps every byte', async () => {
  const bytes = Buffer.from([0, 255, 13, 10, 45, 45]);
  const { status, submitted } = await submit(form({ plan: 'text: ä', users: new Blob([bytes]) }));
  expect(status).toBe(202);
  expect(submitted).toMatchObject({ planText: 'text: ä', files: { 'data/users.csv': bytes.toString('base64') } });
});

it('refuses two different files of one name, but not the same file twice', async () => {
  const body = form({ plan: 'a', users: new Blob(['a']) });
  body.append('again', new Blob(['a']), 'data/users.csv');
  expect(await submit(body)).toMatchObject({ status: 202 });
  body.append('other', new Blob(['b']), 'data/users.csv');
  expect(await submit(body)).toMatchObject({ status: 400, submitted: undefined });
});

const brokenForms = [
  '--b\r\nContent-Disposition: form-data; name="plan"; filename="p"\r\n\r\nabc',
  '--b\r\nContent-Disposition: form-data; name="plan"\r\n\r\nabc',
  '--b\r\nContent-Dispos',
  '--b\r\n\r\nabc',
  'abc',
  '',
];

it.each(brokenForms)('refuses a form that breaks off: %j', async (body) => {
  const answer = await submit(body, { 'content-type': 'multipart/form-data; boundary=b' });
  expect(answer).toMatchObject({ status: 400, submitted: undefined });
  expect(answer.text).toContain('form');
});

it.each([
  ['a form without a plan', form({ users: new Blob(['a']) }), {}, 'no part with the name'],
  ['a file without a name', form({ plan: 'a', users: 'a' }), {}, 'has no file name'],
  ['a form without a boundary', 'a', { 'content-type': 'multipart/form-data' }, 'not a complete form'],
  ['too large files', form({ plan: 'a', users: new Blob([Buffer.alloc(4 * 1024 * 1024 + 1)]) }), {}, 'more than 4 MiB'],
  ['a form from another web page', form({ plan: 'a' }), { origin: 'http://evil.example' }, 'web page'],
] as const)('refuses %s', async (_what, body, headers, message) => {
  const answer = await submit(body, headers);
  expect(answer).toMatchObject({ status: 'origin' in headers ? 403 : 400, submitted: undefined });
  expect(answer.text).toContain(message);
});
