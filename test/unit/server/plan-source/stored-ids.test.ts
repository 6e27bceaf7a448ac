import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { consulKvSource } from '../../../../node/src/server/plan-source/consul-kv.ts';
import { fileSource } from '../../../../node/src/server/plan-source/file.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { FakeConsul } from '../../integrations/consul/fake-consul.ts';

const { signal } = new AbortController();
const text = 'version: "1.0" # 5 € 😀\r\n';
const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');

// Release 0.9.0 gave these digests. With any other, the plan would run again after an upgrade.
const plain = '3e8992a6dfa3d0140294efa25e7488cd6dc5d60377f38b0739c4d31ab441ed57';
const marked = 'ac0c543620180fac09cd2f9e6322157b126723376399c12fd8a972e18852dcd2';

describe.each([
  ['UTF-8', Buffer.from(text), plain],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`), marked],
  ['UTF-16', utf16, marked],
  ['big-endian UTF-16', Buffer.from(utf16).swap16(), marked],
])('a plan in %s keeps its id', (_name, bytes, digest) => {
  it('in Consul', async () => {
    const consul = await FakeConsul.start();
    onTestFinished(() => consul.stop());
    consul.onRequest = (request) =>
      request.answer(200, 7, JSON.stringify([{ ModifyIndex: 7, Value: bytes.toString('base64') }]));
    const options = { key: 'plan', isWatched: false, clock: new ManualClock(), random: () => 0, log: silentLog };
    const { submissionId } = await consulKvSource({ ...options, consul: consul.address }).fetch(signal, null);
    expect(submissionId).toBe(`consul-kv:plan@7:${digest.slice(0, 16)}`);
  });

  it('in a file', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-plan-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'plan.yaml'), bytes);
    expect((await fileSource(join(folder, 'plan.yaml')).fetch(signal, null)).submissionId).toBe(`file:${digest}`);
  });
});
