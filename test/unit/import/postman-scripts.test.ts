import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readScript } from '../../../node/src/import/postman/scripts.ts';
import { byDepth } from '../../support/depth.ts';
import { imported } from './imported.ts';
import { responses, scripts } from './postman-scripts.ts';

/** Runs a script as JavaScript, and returns the variables that it has set. */
function variablesAfter(script: string, response: object): ReadonlyMap<string, unknown> {
  const environment = new Map<string, unknown>();
  const pm = {
    environment,
    response: { code: 200, json: () => structuredClone(response) },
    test: (_name: string, run: () => void) => run(),
  };
  runInNewContext(`(function () { ${script} })()`, { pm });
  return environment;
}

it('a variable gets the value that its script gives it, or is listed as not translated', () => {
  let translated = 0;
  fc.assert(
    fc.property(scripts, fc.array(responses, { minLength: 4, maxLength: 4 }), (script, some) => {
      const { kept, guarded, computed } = readScript(script);
      for (const name of ['x', 'y'].filter((each) => !guarded.includes(each) && !computed.has(each))) {
        const value = kept.get(name);
        translated += value === undefined ? 0 : 1;
        for (const $ of some) {
          const planned: unknown =
            value && ('text' in value ? value.text : runInNewContext(value.extraction.jsonPath!, { $ }));
          expect(planned, name).toBe(variablesAfter(script, $).get(name));
        }
      }
    }),
    { numRuns: byDepth({ quick: 150, all: 1_000, soak: 2_000 }) },
  );
  expect(translated).toBeGreaterThan(10);
});

const importOf = (script: string) =>
  imported({
    info: { name: 'Shop' },
    item: [
      {
        name: 'first',
        request: 'http://shop.example/',
        event: [{ listen: 'test', script: { exec: `const r = pm.response.json(); ${script}` } }],
      },
      { request: 'http://shop.example/{{v}}' },
    ],
  });

it.each([
  'pm.environment.set("v", r.id || r.user.id)',
  'if (r.id) pm.environment.set("v", r.id); else if (r.user) pm.environment.set("v", r.user.id)',
  'let { id } = r; if (!id) id = r.user.id; pm.environment.set("v", id)',
])('the plan guesses no field for %s, and names both', async (script) => {
  const { extractions, omissions, plan } = await importOf(script);
  expect([extractions, omissions.untranslated.get('variables that a script computes')]).toEqual([0, ['v']]);
  expect(plan).toContain('It may take $.id or $.user.id');
});

it.each([
  'if (r.id) pm.environment.set("v", r.id)',
  'if (!r.ok) return; pm.environment.set("v", r.id)',
  'pm.environment.set("v", r.id || "")',
  'var j; try { j = JSON.parse(responseBody) } catch (e) { j = {} } pm.environment.set("v", j.id)',
])('the plan takes the only field of %s, and says that it lacks the condition', async (script) => {
  const { steps, omissions } = await importOf(script);
  expect(steps[0]!.extract).toEqual([{ type: 'jsonPath', name: 'v', jsonPath: '$.id' }]);
  expect([...omissions.untranslated]).toContainEqual([expect.stringContaining('under a condition'), ['v']]);
});

it('understands a fallback to an empty object', async () => {
  const { steps, untranslated } = await importOf('var user = r.user || {}; pm.environment.set("v", user.id)');
  expect([steps[0]!.extract, untranslated]).toEqual([[{ type: 'jsonPath', name: 'v', jsonPath: '$.user.id' }], []]);
});

it('names a variable that one script sets in two scopes', async () => {
  const { omissions } = await importOf('pm.environment.set("v", r.a); pm.globals.set("v", r.b)');
  expect([...omissions.untranslated]).toEqual([[expect.stringContaining('several scopes'), ['v']]]);
});

it.each([
  ['pm.environment.set("v", pm.response.json().id)', false],
  ['const r = pm.response.json(); if (r.id) pm.environment.set("v", r.id)', true],
])('says what a second extraction by %s does without a value', async (exec, keep) => {
  const event = [{ listen: 'test', script: { exec } }];
  const item = ['a', 'b', '{{v}}'].map((path) => ({ name: path, request: `https://shop.example/${path}`, event }));
  const { steps } = await imported({ info: { name: 'shop' }, item });
  const extraction = { type: 'jsonPath', name: 'v', jsonPath: '$.id' };
  expect(steps.slice(0, 2).map(({ extract }) => extract)).toEqual([[extraction], [{ ...extraction, keep }]]);
});
