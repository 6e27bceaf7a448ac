import { afterEach, expect, it } from 'vitest';
import { closeAll } from '../a-client.ts';
import { iterate, planWith } from '../protocols/run-steps.ts';
import { casesOf, protocols, serveCases } from './http-cases.ts';

afterEach(closeAll);

const stepsFor = (path: string): string => `- request: { method: GET, path: ${path} }
  extract:
    - { type: regex, name: body, regex: '.+', default: '' }
    - { type: header, name: header, header: x-a, default: '' }
- request: { method: GET, path: /cookies }
  extract: [{ type: regex, name: cookies, regex: '.+', default: '' }]`;

it.for(protocols)('tutti reads odd responses over %s as the table says', async (protocol) => {
  const url = await serveCases(protocol);
  for (const { name, path, tutti } of casesOf(protocol)) {
    const { failure, steps, values } = await iterate(
      planWith(url, stepsFor(path), 'httpVersion: auto, skipTlsVerify: true'),
    );
    const read = [...steps[0]!.statuses.keys(), values.body, values.header, values.cookies];
    expect.soft(failure || read.filter(Boolean).join(' '), name).toBe(tutti);
  }
});
