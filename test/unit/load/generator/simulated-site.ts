import { EventEmitter } from 'node:events';
import type { OnReadOpts, Socket } from 'node:net';
import { createEngine } from '../../../../node/src/load/generator/create-engine.ts';
import type { EventLoop } from '../../../../node/src/load/generator/event-loop.ts';
import type { Network } from '../../../../node/src/load/generator/http/network.ts';
import { gracefulStopMsOf } from '../../../../node/src/load/plan/limits.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type {
  EncodedInterval,
  EncodedMeasurements,
  IterationCounts,
  StepMeasurements,
} from '../../../../node/src/load/measure/measurements.ts';
import { addMeasurements, createMeasurements, sumOfSteps } from '../../../../node/src/load/measure/merge.ts';
import { encodeMeasurements, intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { buildReport, type ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { Relay } from '../../../../node/src/load/run/generators/relay.ts';
import { StandalonePools } from '../../../../node/src/load/run/standalone-pools.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import type { Usage } from '../../../../node/src/load/measure/usage.ts';
import { VirtualClock } from './fixtures.ts';

/** A site, and what talking to it costs the generator's processor. */
export interface Site {
  /** How long the response to a request at this run time takes. */
  readonly responseMs: (atMs: number, request: string) => number;
  readonly scheme?: string;
  /** By default 200, without a body. The body follows the head after `downloadMs`. Connections are numbered from 0. */
  readonly answer?: (
    atMs: number,
    request: string,
    connection: number,
  ) => { readonly status: number; readonly headers?: readonly string[]; readonly body?: string };
  /** Whether the site resets the connection instead of sending the response. */
  readonly resets?: (atMs: number) => boolean;
  /** Whether the site refuses a new connection. */
  readonly refuses?: (atMs: number) => boolean;
  /** A connection beyond this number gets status 503 or a reset for its first request, a refusal, or no handshake. */
  readonly limit?: { readonly connections: number; readonly by: 'status' | 'reset' | 'refusal' | 'silence' };
  readonly downloadMs?: number;
  /** Whether the response stays open after its body, as a stream does. */
  readonly staysOpen?: boolean;
  /** How often such a response repeats its body. */
  readonly repeatsMs?: number;
  readonly roundTripMs?: number;
  readonly handshakeCpuMs?: number;
  readonly sendCpuMs?: number;
  /** How many times as long all work takes at this run time. */
  readonly slowdown?: (atMs: number) => number;
  readonly maxConnections?: number;
  /** A time in which the generator gets no processor, or in which its node does not move the horizon. */
  readonly pause?: { readonly of: 'generator' | 'node'; readonly fromMs: number; readonly toMs: number };
}

/** What the site saw of a connection. */
interface SeenConnection {
  readonly port: number;
  readonly openedMs: number;
  readonly requestsMs: number[];
  closedMs: number;
}

const readCpuMs = 0.01;

/** One core with its sockets. Work makes the clock advance, so that everything else has to wait, as in an event loop. */
class Machine implements EventLoop, Network {
  readonly clock = new VirtualClock();
  readonly maxConnections: number;
  readonly requestsPerSecond: number[] = [];
  readonly sockets: SeenConnection[] = [];
  readonly #site: Site;
  #workMs = 0;

  constructor(site: Site) {
    this.#site = site;
    this.maxConnections = site.maxConnections ?? Infinity;
  }

  nowMs = (): number => this.clock.nowMs();
  busyMs = (): number => this.#workMs;
  cpuMs = (): number => this.#workMs;
  at = (atMs: number, callback: () => void): (() => void) => this.clock.at(Math.max(atMs, this.nowMs()), callback);

  connect({ port }: { readonly port: number }, onread: OnReadOpts): Socket {
    const { responseMs, answer, downloadMs = 0, roundTripMs = 0.1, handshakeCpuMs = 2, sendCpuMs = 0.02 } = this.#site;
    const buffer = onread.buffer as Buffer;
    const seen: SeenConnection = { port, openedMs: this.nowMs(), requestsMs: [], closedMs: Infinity };
    const number = this.sockets.length;
    const { limit } = this.#site;
    const rejection =
      limit && this.sockets.filter(({ closedMs }) => closedMs === Infinity).length >= limit.connections
        ? limit.by
        : null;
    const after = (ms: number, cpuMs: number, then: () => void): unknown =>
      this.at(this.nowMs() + ms, () => {
        if (seen.closedMs < Infinity) return;
        this.#work(cpuMs);
        then();
      });
    const socket = Object.assign(new EventEmitter(), {
      writableLength: 0,
      destroy: () => (seen.closedMs = this.nowMs()),
      write: (bytes: Buffer) => {
        seen.requestsMs.push(this.nowMs());
        const second = Math.floor(this.nowMs() / 1000);
        this.requestsPerSecond[second] = (this.requestsPerSecond[second] ?? 0) + 1;
        const request = bytes.toString();
        const {
          status = 200,
          headers = [],
          body = '',
        } = rejection === 'status'
          ? { status: 503, headers: ['Connection: close'] }
          : (answer?.(this.nowMs(), request, number) ?? {});
        const resets = rejection === 'reset' || this.#site.resets?.(this.nowMs()) === true;
        after(responseMs(this.nowMs(), request), readCpuMs, () => {
          if (resets) return void socket.emit('close');
          const { staysOpen = false, repeatsMs } = this.#site;
          const length = repeatsMs ? 1e6 : body.length + Number(staysOpen);
          const sendBody = (): void => {
            onread.callback(buffer.write(body), buffer);
            if (repeatsMs) after(repeatsMs, readCpuMs, sendBody);
          };
          const head = [`HTTP/1.1 ${status} `, ...headers, `Content-Length: ${length}`, '\r\n'].join('\r\n');
          onread.callback(buffer.write(head), buffer);
          if (body !== '') after(downloadMs, readCpuMs, sendBody);
        });
        this.#work(sendCpuMs);
      },
    });
    this.sockets.push(seen);
    this.#work(handshakeCpuMs * 0.1);
    after(roundTripMs, handshakeCpuMs * 0.3, () => {
      if (rejection === 'refusal' || this.#site.refuses?.(this.nowMs()) === true) return void socket.emit('close');
      socket.emit('connect');
      if (rejection !== 'silence') after(roundTripMs, handshakeCpuMs * 0.6, () => socket.emit('secureConnect'));
    });
    return socket as unknown as Socket;
  }

  #work(cpuMs: number): void {
    const ms = cpuMs * (this.#site.slowdown?.(this.nowMs()) ?? 1);
    this.#workMs += ms;
    this.clock.pauseUntil(this.nowMs() + ms);
  }
}

export interface SimulatedRun {
  /** What the site counted. */
  readonly connections: number;
  readonly sockets: readonly SeenConnection[];
  readonly requestsPerSecond: readonly number[];
  /** What the generator reported. */
  readonly intervals: readonly (IterationCounts & Usage)[];
  readonly sent: readonly EncodedInterval[];
  readonly steps: StepMeasurements;
  /** When a threshold would have stopped the run. */
  readonly stopMs: number | null;
  readonly encoded: EncodedMeasurements;
  total(field: keyof (IterationCounts & Usage)): number;
  reportInput(): ReportInput;
  report(): RunReport;
}

/**
 * Runs a plan with the real engine, interpreter and client against a simulated HTTPS site. `stops` sees the report after
 * each second, and may stop the run a second later. At `leavesAtMs`, the node stops starting iterations as if it were
 * shutting down.
 */
export function runAgainst(
  site: Site,
  given: Plan,
  stops?: (report: RunReport) => boolean,
  leavesAtMs?: number,
): SimulatedRun {
  const plan = { ...given, baseUrl: `${site.scheme ?? 'https'}://127.0.0.1`, skipTlsVerify: true };
  const machine = new Machine(site);
  const intervals: SimulatedRun['intervals'][number][] = [];
  const sent: EncodedInterval[] = [];
  const measurements = createMeasurements(plan);
  const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
  let stopMs: number | null = null;
  const pools = new StandalonePools(plan);
  const soon = (action: () => void): unknown => machine.at(machine.nowMs() + 1, action);
  const relay: Relay = new Relay(
    plan,
    1,
    (_, message) =>
      message.kind === 'blocks' && soon(() => engine.receiveBlocks(message.pool, message.blocks, message.supply)),
    () => soon(() => pools.answer(relay, machine.nowMs())),
  );
  const { engine, client } = createEngine(
    {
      plan,
      seed: 1,
      digestKey: 'key',
      share: { node: 'a', index: 0, of: 1 },
      started: () => undefined,
      onStock: (pool, report) => relay.dispensers.get(pool)!.note(0, report),
      emit: (interval) => {
        intervals.push({ ...interval.books, ...interval.usage! });
        addMeasurements(measurements, interval.measurements);
        sent.push(intervalToJson(interval));
        result.add(sent.at(-1)!);
        if (result.thresholdToStopAt() !== null) stopMs ??= (interval.number + 1) * 1_000;
      },
    },
    { loop: machine, network: machine, environment: {} },
  );
  // The addresses are literal, so they are known at once.
  client.loadCertificates();
  void client.prepare();
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  // As in a real run, a stop takes effect at the horizon.
  const horizonMs = stops === undefined ? plan.durationMs : 2_000;
  const { pause } = site;
  engine.extendHorizon(pause?.of === 'node' ? pause.fromMs : horizonMs);
  engine.start(0);
  if (pause?.of === 'node') machine.at(pause.toMs, () => engine.extendHorizon(horizonMs));
  if (pause?.of === 'generator') machine.at(pause.fromMs, () => machine.clock.pauseUntil(pause.toMs));
  let endMs = plan.durationMs;
  for (let atMs = 1_000; stops !== undefined && atMs + 1_000 < endMs; atMs += 1_000) {
    machine.clock.advanceTo(atMs + 100);
    if (stops(buildReport(result.reportInput({ state: 'running', ended: null, endMs })))) endMs = atMs + 1_000;
    else engine.extendHorizon(Math.min(endMs, atMs + 2_000));
  }
  const ended = endMs < plan.durationMs ? 'stopped' : 'completed';
  const graceMs = gracefulStopMsOf(plan, ended);
  engine.drain(leavesAtMs ?? endMs, endMs + graceMs);
  machine.clock.advanceTo(endMs + graceMs + 1_000);
  const reportInput = (): ReportInput => result.reportInput({ state: 'finished', ended, endMs });
  return {
    sent,
    connections: machine.sockets.length,
    sockets: machine.sockets,
    requestsPerSecond: machine.requestsPerSecond,
    intervals,
    stopMs,
    encoded: encodeMeasurements(measurements),
    steps: sumOfSteps(measurements),
    reportInput,
    report: () => buildReport(reportInput()),
    total: (field) => intervals.reduce((sum, interval) => sum + (interval[field] ?? 0), 0),
  };
}
