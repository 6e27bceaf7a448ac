import { randomUUID } from 'node:crypto';
import module from 'node:module';
import { parentPort, workerData } from 'node:worker_threads';
import { Boxed } from '../../syntax/expression/types.ts';
import { systemLoop } from '../event-loop.ts';
import { KeptResponse } from '../http/kept-response.ts';
import type { RecordSink } from '../scenario/metrics/records.ts';
import { compileReaders, readResponse, type Readers } from '../scenario/reading/read-response.ts';
import { Stopwatch } from '../scenario/reading/reading-cost.ts';
import { CopiedVariables } from '../scenario/reading/variables-copy.ts';
import { ResponseView } from '../scenario/response/response-view.ts';
import { messagesVersion, type ReadingJob, type ReadingResult } from './thread-messages.ts';

// The main module of the thread that reads costly responses. Only reading-thread.ts starts it.

const steps = new Map<number, Readers>();

function read(job: ReadingJob): ReadingResult {
  const { stepId, source, lastRequest, receivedCookies, cookies } = job;
  if (source !== null) steps.set(stepId, compileReaders(source));
  const variables = new CopiedVariables(job.variables, { unixMs: Date.now, uuid: randomUUID });
  const chain = { lastRequest, receivedCookies, cookie: (name: string) => cookies.get(name) ?? null };
  const response = KeptResponse.from(job.response);
  const view = new ResponseView(response, job.responseMs, variables, chain);
  view.followsExtraction = job.followsExtraction;
  const recorded: ReadingResult['recorded'][number][] = [];
  const sink: RecordSink = {
    record(name, value) {
      if (value instanceof Boxed) recorded.push({ name, value: value.value, boxedAs: value.type });
      // No metric takes a list or a map, which may be as large as the response.
      else recorded.push({ name, value: typeof value === 'object' && value !== null ? [] : value });
    },
    fail: (name, reason) => void recorded.push({ name, reason }),
  };
  const watch = new Stopwatch(systemLoop);
  const findings = readResponse(steps.get(stepId)!, view, 'accepted', sink, watch);
  response.release();
  return { findings, lapsUs: watch.lapsUs, changes: variables.toChanges(), recorded };
}

// `tutti precompile` only loads this module, without a thread.
if (parentPort !== null) {
  if (workerData !== messagesVersion) throw new Error('tutti was upgraded while it ran; restart it');
  parentPort.on('message', (job: ReadingJob) => parentPort!.postMessage(read(job)));
  // Node.js saves compiled code when a thread ends by itself, which this one never does.
  if ('flushCompileCache' in module) module.flushCompileCache();
  parentPort.postMessage('ready');
}
