import { expect, it } from 'vitest';
import { toStoredPlan } from '../../../../node/src/load/plan/stored.ts';
import { maskFailure } from '../../../../node/src/load/secrets/mask-assertion.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { maskStoredPlan } from '../../../../node/src/load/secrets/mask-stored-plan.ts';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';

it.each(['bodyContains, text', 'bodyMatches, regex', 'jsonPath, path: $.note, expected'])(
  'shared output keeps the words of %s, and hides a random key',
  async (assertion) => {
    const text = `config: { baseUrl: "http://127.0.0.1", duration: 1s }
load: { model: rps, target: 1 }
scenarios:
  - name: a
    steps: [{ request: { path: / }, assertions: [{ type: ${assertion}: Welcome live_x7Kq2mZ9vB4nR8tY1wLp5cJd }] }]`;
    const plan = await checkPlanHere(text);
    const { expected } = maskFailure(plan.scenarios[0]!.steps[0]!.assertions[0]!, 'no match');
    for (const shared of [expected, maskPlan(text), JSON.stringify(maskStoredPlan(toStoredPlan(plan)))]) {
      expect(shared).toContain('Welcome ***');
      expect(shared).not.toContain('x7Kq');
    }
  },
);
