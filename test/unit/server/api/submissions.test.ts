import { afterEach, describe, expect, it } from 'vitest';
import type { PlanSubmission, Submitted } from '../../../../node/src/cluster/coordinator/run-service.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { call, closeServers, start, yaml } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

describe('a plan that is submitted through the API', () => {
  it('is answered with 400 and its problems if it is bad, and with 409 and the current run if there is one', async () => {
    const failing = (code: 'PLAN_INVALID' | 'RUN_IN_PROGRESS', message: string): ReturnType<typeof fakeBackend> =>
      fakeBackend({ runs: { submit: () => Promise.reject(new TuttiError(code, message)) } });
    const bad = await call(
      await start(failing('PLAN_INVALID', 'plan:3:5 config.duration: missing')),
      'POST',
      '/config',
      yaml,
      'x',
    );
    expect(bad.status).toBe(400);
    expect(bad.body).toContain('plan:3:5 config.duration: missing');
    const busy = await call(await start(failing('RUN_IN_PROGRESS', 'run-7 is on')), 'POST', '/config', yaml, 'x');
    expect(busy.status).toBe(409);
    expect(busy.body).toContain('run-7');
  });

  it('has its problems reported under the file name that the client gives', async () => {
    const submit = async ({ planText, fileName }: PlanSubmission): Promise<Submitted> => {
      await checkPlanHere(planText, fileName);
      return { runId: 'run-1', created: true, missing: [] };
    };
    const server = await start(fakeBackend({ runs: { submit } }));
    const problemsOf = async (query: string): Promise<readonly string[]> => {
      const reply = await call(server, 'POST', `/config${query}`, yaml, 'version: "1.0"\nlod: {}\n');
      expect(reply.status).toBe(400);
      return (JSON.parse(reply.body) as { error: { message: string } }).error.message.split('\n').slice(0, -1);
    };
    const name = 'täglich/shop 1.yaml';
    const problems = await problemsOf(`?file=${encodeURIComponent(name)}`);
    expect(problems.length).toBeGreaterThan(1);
    expect(problems.filter((line) => !line.startsWith(`${name}:`))).toEqual([]);
    expect((await problemsOf('')).filter((line) => !line.startsWith('plan:'))).toEqual([]);
    // A file name cannot put an escape sequence or a line break into a log or a terminal.
    expect((await problemsOf(`?file=${encodeURIComponent('a\u001b[2J\nb.yaml')}`))[0]).toMatch(
      /^a\\u001b\[2J\\nb\.yaml:\d/,
    );
    expect((await problemsOf(`?file=${'x'.repeat(5000)}`))[0]).toMatch(/^x{1000}\.\.\.:\d/);
  });

  it('is read in UTF-16, and refused by name in a legacy code page', async () => {
    const texts: string[] = [];
    const submit = ({ planText }: PlanSubmission): Promise<Submitted> => {
      texts.push(planText);
      return Promise.resolve({ runId: 'run-1', created: true, missing: [] });
    };
    const server = await start(fakeBackend({ runs: { submit } }));
    const plan = 'name: "café"\n';
    expect((await call(server, 'POST', '/config', yaml, Buffer.from(`\ufeff${plan}`, 'utf16le'))).status).toBe(202);
    const refused = await call(server, 'POST', '/config?file=shop.yaml', yaml, Buffer.from(plan, 'latin1'));
    expect(refused.status).toBe(400);
    expect(refused.body).toContain('shop.yaml: cannot be read: this is not UTF-8');
    expect(texts).toEqual([`\ufeff${plan}`]);
  });

  it('is answered with the members that the run starts without', async () => {
    const submit = (): Promise<Submitted> => Promise.resolve({ runId: 'run-1', created: true, missing: ['c'] });
    const server = await start(fakeBackend({ runs: { submit } }));
    const reply = await call(server, 'POST', '/config', yaml, 'version: "1.0"');
    expect(JSON.parse(reply.body)).toMatchObject({ run_id: 'run-1', created: true, missing: ['c'] });
  });

  it('is passed on with its Idempotency-Key; without a key each request is a submission of its own', async () => {
    const seen: { planText: string; submissionId: string }[] = [];
    const submit = (submission: { planText: string; submissionId: string }): Promise<Submitted> => {
      seen.push(submission);
      return Promise.resolve({ runId: 'run-1', created: seen.length === 1, missing: [] });
    };
    const server = await start(fakeBackend({ runs: { submit } }));
    expect((await call(server, 'POST', '/config', { ...yaml, 'idempotency-key': 'k' }, 'version: "1.0"')).status).toBe(
      202,
    );
    expect((await call(server, 'POST', '/config', { ...yaml, 'idempotency-key': 'k' }, 'version: "1.0"')).status).toBe(
      200,
    );
    await call(server, 'POST', '/config', yaml, 'x');
    await call(server, 'POST', '/config', yaml, 'x');
    expect(seen[0]).toEqual({ planText: 'version: "1.0"', submissionId: 'key:k' });
    expect(seen[2]?.submissionId).not.toBe(seen[3]?.submissionId);
  });

  it('that reuses the key of another plan is refused with the key as the client sent it', async () => {
    // The reducer's message.
    const submit = ({ submissionId }: PlanSubmission): Promise<Submitted> =>
      Promise.reject(new TuttiError('KEY_REUSED', `${submissionId} was used for another plan (run run-1)`));
    const server = await start(fakeBackend({ runs: { submit } }));
    const reply = await call(server, 'POST', '/config', { ...yaml, 'idempotency-key': 'k$&' }, 'x');
    expect(reply.status).toBe(422);
    expect(JSON.parse(reply.body)).toMatchObject({
      error: { code: 'KEY_REUSED', message: 'the Idempotency-Key "k$&" was used for another plan (run run-1)' },
    });
  });
});
