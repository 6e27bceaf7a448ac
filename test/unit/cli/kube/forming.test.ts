import { expect, it } from 'vitest';
import { waitUntilFormed } from '../../../../node/src/cli/kube/forming.ts';
import type { PodProblem } from '../../../../node/src/cli/kube/pod-problems.ts';
import type { Session } from '../../../../node/src/cli/kube/session.ts';

/** Returns all that the user reads while the pods have these problems in turn, and then keep the last one. */
async function messagesOf(startTimeout: number, ...problems: PodProblem[]): Promise<string> {
  const said: string[] = [];
  const next = (): PodProblem => (problems.length > 1 ? problems.shift()! : problems[0]!);
  const session = {
    host: { interrupts: {}, say: (line: string) => said.push(line), pause: () => Promise.resolve() },
    spec: { nodes: 1, largeFiles: [] },
    options: { startTimeout },
    job: { observe: () => Promise.resolve({ pods: [], problems: [next()] }) },
    tunnels: { update: () => undefined },
  };
  await waitUntilFormed(session as unknown as Session).catch((thrown: unknown) => said.push(String(thrown)));
  return said.join('\n');
}

it.each([
  ['is final', 0, Infinity],
  ['lasts too long', 1, Infinity],
  ['outlasts --start-timeout', Infinity, 0],
])('a problem that %s is printed once', async (_how, patienceMs, startTimeout) => {
  const messages = await messagesOf(startTimeout, { kind: 'image', text: 'no image', patienceMs });
  expect(messages.match(/no image/g)).toHaveLength(1);
});

it('a pod that fails for a new reason has that reason printed too', async () => {
  const killed = { kind: 'exit', text: 'was killed', patienceMs: Infinity };
  expect(await messagesOf(Infinity, killed, { ...killed, text: 'no tar', patienceMs: 0 })).toMatch(/killed[^]*no tar/);
});
