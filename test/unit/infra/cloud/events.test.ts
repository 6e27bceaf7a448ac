import {
  type EngineEvent,
  LocalWorkspace,
  PulumiCommand,
  Stack,
  type UpOptions,
} from '@pulumi/pulumi/automation/index.js';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { automationEngine } from '../../../../infra/src/cloud/pulumi/automation.ts';
import { DownloadProgress } from '../../../../infra/src/cloud/pulumi/downloads.ts';
import { EventFormatter } from '../../../../infra/src/cloud/pulumi/events.ts';

const urn = 'urn:pulumi:dev::tutti::tutti:infra:NodeVm$gcp:compute/instance:Instance::tutti-dev-us-east1-1';
const metadata = { op: 'create', urn, type: 'gcp:compute/instance:Instance' };
const event = (timestamp: number, given: object): EngineEvent => ({ sequence: 0, timestamp, ...given });

describe('EventFormatter', () => {
  it('reports the planned changes in a preview', () => {
    const lines = new EventFormatter(true);
    expect(lines.format(event(1, { resourcePreEvent: { metadata: { ...metadata, op: 'replace' } } }))).toBe(
      '  replace Instance tutti-dev-us-east1-1',
    );
    expect(lines.format(event(2, { resOutputsEvent: { metadata } }))).toBeNull();
  });

  it('reports that the results bucket is kept', () => {
    const kept = { op: 'delete', urn, type: 'gcp:storage/bucket:Bucket', old: { retainOnDelete: true } };
    const [preview, operation] = [new EventFormatter(true), new EventFormatter(false)];
    expect(preview.format(event(1, { resourcePreEvent: { metadata: kept } }))).toBe(
      '  keep Bucket tutti-dev-us-east1-1',
    );
    expect(operation.format(event(1, { resOutputsEvent: { metadata: kept } }))).toBe(
      '  kept Bucket tutti-dev-us-east1-1',
    );
  });

  it('omits debug messages of the engine, which may contain secrets', () => {
    const diagnosticEvent = { urn, message: 'RegisterResource RPC prepared: ...', color: 'never', severity: 'debug' };
    expect(new EventFormatter(false).format(event(1, { diagnosticEvent }))).toBeNull();
  });

  it('omits components and unchanged resources', () => {
    const lines = new EventFormatter(false);
    const component = { op: 'create', urn, type: 'tutti:infra:NodeVm' };
    expect(lines.format(event(1, { resOutputsEvent: { metadata: component } }))).toBeNull();
    expect(lines.format(event(1, { resOutputsEvent: { metadata: { ...metadata, op: 'same' } } }))).toBeNull();
  });

  it('reports errors with the name of the resource and without color codes', () => {
    const lines = new EventFormatter(false);
    const diagnosticEvent = {
      urn,
      message: '<{%fg 1%}>quota<{%reset%}> exceeded\n',
      color: 'never',
      severity: 'error',
    };
    expect(lines.format(event(1, { diagnosticEvent }))).toBe('error: tutti-dev-us-east1-1: quota exceeded');
    expect(
      lines.format(
        event(1, { diagnosticEvent: { ...diagnosticEvent, urn: '', severity: 'info', message: 'next: x' } }),
      ),
    ).toBe('next: x');
    expect(lines.format(event(1, { diagnosticEvent: { ...diagnosticEvent, ephemeral: true } }))).toBeNull();
    expect(lines.format(event(1, { resOpFailedEvent: { metadata, status: 1, steps: 1 } }))).toBe(
      '  FAILED: create Instance tutti-dev-us-east1-1',
    );
  });
});

it('DownloadProgress reports each download every ten seconds, until it has ended', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const downloads = new DownloadProgress((line) => lines.push(line.trim()));
  const progressEvent = { message: 'Downloading plugin tls-5.6.1', received: 4e6, total: 2e7, done: false };
  downloads.see(event(1, { progressEvent }));
  downloads.see(event(1, { diagnosticEvent: { message: 'Downloading provider: gcp\n', severity: 'info#err' } }));
  vi.advanceTimersByTime(10_000);
  downloads.see(event(11, { progressEvent: { ...progressEvent, done: true } }));
  vi.advanceTimersByTime(10_000);
  downloads.see(event(21, { resourcePreEvent: { metadata } }));
  vi.advanceTimersByTime(10_000);
  downloads.stop();
  expect(lines).toEqual([
    expect.stringContaining("downloading Pulumi's provider tls-5.6.1"),
    expect.stringContaining("downloading Pulumi's provider gcp"),
    'still downloading tls-5.6.1 after 10 s: 4 of 20 MB',
    'still downloading gcp after 10 s',
    'still downloading gcp after 20 s',
  ]);
  expect(vi.getTimerCount()).toBe(0);
});

it("the engine reports a download among Pulumi's events, until the operation has ended", async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers().restoreAllMocks());
  const progressEvent = { message: 'Downloading plugin tls-5.6.1', received: 4e6, total: 2e7, done: false };
  const up = ({ onEvent }: UpOptions): Promise<never> => {
    onEvent?.(event(1, { progressEvent }));
    return Promise.reject(new Error('unexpected EOF'));
  };
  vi.spyOn(PulumiCommand, 'get').mockResolvedValue({} as never);
  vi.spyOn(LocalWorkspace, 'create').mockResolvedValue({} as never);
  vi.spyOn(Stack, 'select').mockResolvedValue({ up } as never);
  const lines: string[] = [];
  const engine = automationEngine({ folder: '.', name: 'dev' }, () => undefined);
  await expect(engine.up((line) => lines.push(line), new AbortController().signal)).rejects.toThrow('unexpected EOF');
  vi.advanceTimersByTime(10_000);
  expect(lines).toEqual([expect.stringContaining("downloading Pulumi's provider tls-5.6.1")]);
});
