import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Consensus } from 'tutti/consensus';
import { customTimings, openMember } from 'tutti/consensus';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { freeNodes } from '../../support/ports.ts';

/** Another leader would not know what the disk has acknowledged, so a busy machine must not cause an election. */
const timings = customTimings(50, 3_000);
let parent: string;
const opened: Consensus<null>[] = [];

beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'tutti-older-'));
});

afterEach(async () => {
  await Promise.all(opened.splice(0).map((member) => member.close()));
  await rm(parent, { recursive: true });
});

/** The error with which the member ends. */
function endOf(member: Consensus<null>): Promise<unknown> {
  return new Promise((resolve) => {
    member.subscribe((event) => {
      if (event.kind === 'fatal') resolve(event.error);
    });
  });
}

it('an older copy of a disk, which lacks acknowledged entries, ends the member at each start, with a remedy (W10)', async () => {
  const nodes = await freeNodes('a', 'b', 'c');
  const directoryOf = (id: string): string => join(parent, id);
  const open = async (id: string): Promise<Consensus<null>> => {
    const stateMachine = { apply: () => null };
    const member = await openMember({ id, nodes, dataDirectory: directoryOf(id), stateMachine, timings });
    opened.push(member);
    return member;
  };
  const members = await Promise.all(['a', 'b', 'c'].map(open));
  const leading = (): Consensus<null> | undefined => members.find((member) => member.status().leading);
  await expect.poll(leading, { timeout: 20_000 }).toBeDefined();
  const leader = leading()!;
  const follower = members.find((member) => member !== leader)!;
  const id = follower.status().nodeId;
  const write = async (member: Consensus<null>): Promise<void> => {
    const { index } = await leader.propose(Buffer.from('x'));
    await expect.poll(() => member.status().appliedIndex, { timeout: 20_000 }).toBe(index);
  };
  await write(follower);
  await follower.close();
  await cp(directoryOf(id), directoryOf('copy'), { recursive: true });
  const again = await open(id);
  for (let at = 0; at < 5; at++) await write(again);
  await again.close();
  await rm(directoryOf(id), { recursive: true });
  await cp(directoryOf('copy'), directoryOf(id), { recursive: true });
  for (let start = 0; start < 2; start++) {
    const message: unknown = expect.stringMatching(
      new RegExp(`${directoryOf(id)}.*older copy.*empty this data directory`, 's'),
    );
    const stale = await open(id);
    expect(await endOf(stale)).toMatchObject({ code: 'LOG_DAMAGED', message });
    await stale.close();
  }
});
