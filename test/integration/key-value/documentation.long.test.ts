import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { errorCodes } from '../../../node/src/lib/errors.ts';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { memoryFolder } from '../../support/memory-folder.ts';
import { freeNodes, freePortRange } from '../../support/ports.ts';
import { sourceCondition } from '../../support/source-condition.ts';
import type { Reply } from './node.ts';
import { KeyValueNode } from './node.ts';

const root = join(import.meta.dirname, '../../..');
const run = promisify(execFile);

let dataDir: string;

beforeEach(async () => {
  dataDir = await mkdtemp(join(memoryFolder(), 'tutti-documentation-'));
});

afterEach(() => rm(dataDir, { recursive: true }));

/** Runs the program, which must exit by itself once its members are closed. */
async function outputOf(program: string, ...more: readonly string[]): Promise<string> {
  const args = [sourceCondition, program, `${await freePortRange(3)}`, ...more];
  return (await run(process.execPath, args, { env: { TMPDIR: dataDir } })).stdout;
}

describe('the pages on the consensus', () => {
  it('show five-minutes.ts as it is, and the output that it prints', async () => {
    const page = await readFile(join(root, 'docs/consensus/README.md'), 'utf8');
    const program = join(root, 'examples/key-value/five-minutes.ts');
    expect(/```ts\n(.*?)```/s.exec(page)?.[1]).toBe(await readFile(program, 'utf8'));
    const stdout = await outputOf(program);
    const shown = /```\n("add 5".*?)```/s.exec(page)![1]!;
    const withoutIndex = (text: string): string => text.replace(/entry \d+/g, 'entry N');
    expect(withoutIndex(stdout)).toBe(withoutIndex(shown));
  });

  it('link to own-store.ts, which keeps its state from one run to the next', async () => {
    const program = join(root, 'examples/key-value/own-store.ts');
    const file = join(dataDir, 'counter.sqlite');
    expect(await outputOf(program, file)).toBe('this is run 1\n');
    expect(await outputOf(program, file)).toBe('this is run 2\n');
  });

  it('name only error codes that exist for the results of a proposal', async () => {
    const page = await readFile(join(root, 'docs/consensus/reference.md'), 'utf8');
    const section = page.slice(page.indexOf('## Results of a proposal'), page.indexOf('## Reads'));
    const codes = new Set([...section.matchAll(/`([A-Z]+(?:_[A-Z]+)*)`/g)].map((match) => match[1]!));
    expect([...codes].filter((code) => !Object.hasOwn(errorCodes, code))).toEqual([]);
    expect([...codes]).toEqual(
      expect.arrayContaining(['NOT_LEADER', 'BUSY', 'TOO_LARGE', 'SHUTTING_DOWN', 'OUTCOME_UNKNOWN']),
    );
  });
});

describe('examples/key-value/README.md', () => {
  it('sends requests that a node answers', async () => {
    const page = await readFile(join(root, 'examples/key-value/README.md'), 'utf8');
    const requests = [...page.replaceAll('\\\n', ' ').matchAll(/^curl (.*)$/gm)].map((match) => match[1]!);
    const node = await KeyValueNode.start('a', await freeNodes('a'), dataDir);
    try {
      await expect.poll(async () => (await node.status()).leading, { timeout: 30_000 }).toBe(true);
      const replies: Reply[] = [];
      for (const request of requests) replies.push(await askUntilAnswered(node, request));
      expect(replies.map(({ status }) => status)).toEqual(requests.map(() => 200));
      expect(replies.map(({ body }) => body)).toMatchObject([
        { kind: 'written' },
        { kind: 'value', value: 'red' },
        { kind: 'written' },
        // On a busy machine, the outcome of the first attempt may be unknown.
        { kind: expect.stringMatching(/^(written|unchanged)$/) as string },
        { kind: 'members', members: ['apple'] },
        { nodeId: 'a', leading: true },
        { total: 1, has_quorum: true },
        { result: { kind: 'written' } },
        { result: { kind: 'value', value: 'green' } },
        { target: 'a' },
      ]);
    } finally {
      await node.kill();
    }
  });
});

/**
 * Follows the README: repeats a request after 503 or 504. Other processes can make the disk hang for an election
 * timeout, which ends the leadership even of a single member (docs/adr/0041-hanging-disk.md).
 */
async function askUntilAnswered(node: KeyValueNode, curl: string): Promise<Reply> {
  let reply = await ask(node, curl);
  const isAnswered = ({ status, body }: Reply): boolean => ![503, 504].includes(status) && body.leading !== false;
  await expect
    .poll(async () => isAnswered(reply) || isAnswered((reply = await ask(node, curl))), { timeout: 30_000 })
    .toBe(true);
  return reply;
}

/** Sends what curl would send. */
function ask(node: KeyValueNode, curl: string): Promise<Reply> {
  const body = /--data '([^']*)'/.exec(curl)?.[1];
  const headers = Object.fromEntries(
    [...curl.matchAll(/-H '([^:]+): ([^']*)'/g)].map((match) => [match[1]!, match[2]!]),
  );
  const method = /-X (\w+)/.exec(curl)?.[1] ?? (body === undefined ? 'GET' : 'POST');
  return node.ask(method, /http:\/\/[^/]+(\S+)/.exec(curl)![1]!, body, headers);
}
