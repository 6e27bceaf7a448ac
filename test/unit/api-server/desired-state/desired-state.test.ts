import { describe, expect, it } from 'vitest';
import { parseChange, readChange } from '../../../../node/src/api-server/desired-state/desired-state.ts';

const nowMs = Date.parse('2026-01-31T12:00:00Z');
const read = (value: unknown): unknown => readChange(value, nowMs, 64);

describe('the desired state', () => {
  it('takes one field or both, and times of any zone', () => {
    expect(read({ numberReplicas: 64 })).toEqual({ numberReplicas: 64 });
    expect(read({ NumberReplicas: 5, RunningSince: null })).toEqual({ numberReplicas: 5, runningSince: null });
    expect(read({ numberReplicas: 1, runningSince: null })).toEqual({ numberReplicas: 1, runningSince: null });
    expect(read({ runningSince: '2026-01-31T13:00+01:00' })).toEqual({ runningSince: '2026-01-31T12:00:00.000Z' });
  });

  it.each([
    [{}, 'must contain numberReplicas or runningSince'],
    [null, 'must contain'],
    [[3], 'must contain'],
    ['3', 'must contain'],
    [{ replicas: 3 }, 'must contain numberReplicas, runningSince or both, and nothing else'],
    [{ NumberReplicas: 3, numberReplicas: 4 }, 'and nothing else'],
    [{ numberReplicas: 0 }, 'numberReplicas must be a whole number from 1 to 64'],
    [{ numberReplicas: 65 }, 'numberReplicas must be a whole number from 1 to 64'],
    [{ numberReplicas: 2.5 }, 'numberReplicas must be a whole number from 1 to 64'],
    [{ numberReplicas: '3' }, 'numberReplicas must be a whole number from 1 to 64'],
    [{ numberReplicas: null }, 'numberReplicas must be a whole number from 1 to 64'],
    [{ runningSince: 5 }, 'runningSince must be a time or null'],
    [{ runningSince: 'now' }, 'runningSince must be a time like 2026-01-31T12:00:00Z'],
    [{ runningSince: '2026-01-31T12:00:00' }, 'runningSince must be a time like'],
    [{ runningSince: '2026-13-31T12:00:00Z' }, 'runningSince must be a time like'],
    [
      { runningSince: '2026-01-31T12:00:01Z' },
      'runningSince is in the future: the time on the api-server is 2026-01-31T12:00:00.000Z',
    ],
  ])('refuses %j and says why', (value, message) => {
    expect(() => read(value)).toThrow(message);
  });

  it('comes from JSON and YAML alike', () => {
    const state = { numberReplicas: 5, runningSince: '2026-01-30T00:00:00.000Z' };
    expect(parseChange(JSON.stringify(state), nowMs, 64)).toEqual(state);
    expect(parseChange('# five\nnumberReplicas: 5\nrunningSince: 2026-01-30T00:00:00Z\n', nowMs, 64)).toEqual(state);
  });

  it.each([
    '',
    'numberReplicas: 3\nnumberReplicas: 4',
    '{"numberReplicas": 3',
    'a: &a [1]\nb: *a',
    '# '.repeat(40_000),
  ])('refuses a text that is no desired state', (text) => {
    expect(() => parseChange(text, nowMs, 64)).toThrow(/\w/);
  });
});
