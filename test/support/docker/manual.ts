import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { parse } from 'yaml';
import type { StatusRecord } from '../../../node/src/cluster/state/status-record.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import type { ComposeProject } from './compose-project.ts';
import { type Engine, hostAddress } from './engine.ts';
import { replayThroughConsul } from './replay.ts';

type Say = (line: string) => void;

const stopTimeoutMs = 120_000;

/** Returns the first block of shell commands after a heading. */
export function commandsUnder(page: string, heading: string): string {
  const section = readFileSync(page, 'utf8').split(`# ${heading}\n`)[1] ?? '';
  const commands = /^```sh\n([^]*?)^```/m.exec(section)?.[1];
  assert.ok(commands !== undefined, `${page} has no commands under "${heading}"`);
  return commands;
}

const guide = (heading: string): string => commandsUnder('docs/guides/many-machines.md', heading);

/** Returns the requests of a printed result, and checks that it is final and that all of them succeeded. */
function requestsIn(printed: string): number {
  const requests = Number(/^all steps +([\d,]+) +0 %/m.exec(printed)?.[1]!.replaceAll(',', ''));
  assert.ok(requests > 0 && !printed.includes('SO FAR'), `expected a final result without failures:\n${printed}`);
  return requests;
}

async function receivedByShop(project: ComposeProject, ...routes: readonly string[]): Promise<number> {
  const [shop] = await project.containers(['target']);
  const response = await fetch(`http://127.0.0.1:${shop!.ports.get('18080/tcp')!}/stats`);
  const counts = (await response.json()) as Readonly<Record<string, number>>;
  return routes.reduce((sum, route) => sum + (counts[route] ?? 0), 0);
}

/** Runs the README's lines for Docker Compose, and an imported log. Rejects unless the targets confirm the results. */
export async function followReadme(project: ComposeProject, say: Say, engine: Engine): Promise<void> {
  const lines = commandsUnder('README.md', 'On your laptop, with Docker Compose').trimEnd().split('\n');
  // The last line removes the shop with its counts.
  const requests = requestsIn(await project.shell(lines.slice(0, -1).join('\n')));
  assert.equal(await receivedByShop(project, 'GET /products', 'GET /products/:id'), requests);
  say(`imported log: this machine received ${await replayThroughConsul(project, engine)} rows, each once`);
  await project.shell(lines.at(-1)!);
  assert.deepEqual(await project.containers(), []);
  say(`README: the result and the shop agree on ${requests} requests`);
}

/** Runs the guide's commands, with a second run and a typo in between. Rejects if they do not do what the guide says. */
export async function followGuide(project: ComposeProject, say: Say): Promise<void> {
  const searches = (): Promise<number> => receivedByShop(project, 'GET /search');
  const runs: string[] = [];
  let total = 0;
  for (const before of [guide('With Docker'), '']) {
    const printed = await project.shell(before + guide('Run the plan'));
    total += requestsIn(printed);
    assert.equal(await searches(), total);
    runs.push(/run-[\da-f]+/.exec(printed)![0]);
    assert.ok(readFileSync(join(project.directory, 'my-test/report.html'), 'utf8').includes(runs.at(-1)!));
  }
  assert.notEqual(runs[0], runs[1]);
  say(`guide: two runs with their reports, and the shop agrees on ${total} requests`);

  const file = join(project.directory, 'my-test/plan.yaml');
  const plan = readFileSync(file, 'utf8');
  writeFileSync(file, plan.replace('duration', 'duraton'));
  await assert.rejects(project.shell(guide('Run the plan')), /failed \(104\)[^]*duraton/);
  assert.equal(await searches(), total);
  writeFileSync(file, plan);

  const stopped = /run-[\da-f]+/.exec(await project.shell(guide('Stop a run')))![0];
  await waitFor('the status key to tell of all runs and of the typo', stopTimeoutMs, async () => {
    const text = await project.shell(guide('See what happened'));
    const records = parse(text) as readonly StatusRecord[];
    const ended = records.filter(({ state }) => state === 'ended');
    assert.deepEqual(new Set(ended.map(({ run }) => run)), new Set([...runs, stopped]), text);
    assert.equal(ended.at(-1)!.exitCode, exitCodes.stopped, text);
    assert.match(records.find(({ state }) => state === 'refused')?.message ?? '', /duraton/);
  });
  await project.shell(guide('Clean up'));
  assert.deepEqual(await project.containers(), []);
  say('guide: a typo is refused, a key stops a run, and the status key tells of both');
}

const ownFiles = (port: number): Readonly<Record<string, string>> => ({
  'my-test/plan.yaml': `version: '1.0'
variables: { site: 'http://target:18080' }
profiles: { local: { site: 'http://host.docker.internal:${port}' } }
config: { baseUrl: '\${site}', duration: 3s }
load: { model: rps, target: 30 }
data: { term: { path: data/terms.csv } }
code: shout.ts
scenarios:
  - name: own
    steps:
      - { call: shout, with: { text: '\${term.text}' }, as: loud }
      - request: { method: GET, path: '/\${loud}/\${secret.key}/\${env.TOKEN}' }
`,
  'my-test/data/terms.csv': 'text\nlamp\n',
  'my-test/shout.ts': 'export const shout = ({ text }: { text: string }): string => text.toUpperCase();\n',
  'secrets/key': 'from-a-file\n',
  'secrets/nodes.env': 'PLAN_ENV=TOKEN\nTOKEN=from-a-variable\n',
});

/** Runs a plan that needs every variable in the reference against a server on this machine. Rejects if one has no effect. */
export async function followReference(project: ComposeProject, say: Say, engine: Engine): Promise<void> {
  const start = commandsUnder('docs/reference/containers.md', 'Your own plan');
  const paths: string[] = [];
  const server = createServer((request, response) => response.end(String(paths.push(request.url!))));
  const writeFiles = (port: number): void => {
    for (const [name, text] of Object.entries(ownFiles(port))) {
      const file = join(project.directory, name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, text);
    }
  };
  // The server can listen only once the project's network exists.
  writeFiles(1);
  await assert.rejects(
    project.shell(start.replace(' PLAN_ALLOW_CODE=true', '') + guide('Run the plan')),
    /--allow-code/,
  );
  say('reference: code is refused unless it is allowed');
  await project.shell(start);
  await once(server.listen(0, await hostAddress(engine)), 'listening');
  try {
    writeFiles((server.address() as AddressInfo).port);
    const requests = requestsIn(await project.shell(guide('Run the plan')));
    assert.deepEqual(paths, Array(requests).fill('/LAMP/from-a-file/from-a-variable'));
    say(`reference: this machine received all ${requests} requests, with data, profile, secrets and code`);
  } finally {
    server.close().closeAllConnections();
  }
}
