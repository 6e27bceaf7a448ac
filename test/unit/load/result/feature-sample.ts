import type { ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { countExtra, recordExtra, recordGroup } from '../../../../node/src/load/measure/extras.ts';
import type { Measurements } from '../../../../node/src/load/measure/measurements.ts';
import { addMeasurements, createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { recordAnswer } from '../../../../node/src/load/measure/statuses.ts';
import { emptyTimeline, withSecond } from '../../../../node/src/load/measure/timeline/timeline.ts';
import { input } from './sample.ts';

const steps = ['pay', 'chat', 'live', 'send', 'get product'].map((name) => ({ name }));
export const featurePlan = { scenarios: [{ name: 'shop', steps, groups: [{ name: 'check out' }] }] };

/** One second with ten iterations of a plan that has a group, retries, a stream, a WebSocket and a gRPC call. */
export function featureSecond(second: number): Measurements {
  const measurements = createMeasurements(featurePlan);
  const scenario = measurements.scenarios[0]!;
  const [pay, chat, live, , call] = scenario.steps;
  for (let n = 0; n < 10; n++) {
    const [isOdd, us] = [n === second % 10, 20_000 + 1_000 * n];
    for (const step of scenario.steps) step.requests++;
    recordGroup(scenario, 0, isOdd ? 900_000 : 5 * us, isOdd);
    recordAnswer(pay!, 200, false, us, us);
    countExtra(pay!, 'httpVersions', 1, isOdd ? 1 : 2);
    recordAnswer(chat!, 200, false, 20 * us, 20 * us);
    recordExtra(chat!, 'firstEvent', 8 * us);
    recordExtra(chat!, 'eventGap', 25_000);
    recordAnswer(live!, 101, false, us, us);
    countExtra(live!, 'closeCodes', 1, isOdd ? 1006 : 1000);
    recordAnswer(call!, isOdd ? 5 : 0, isOdd, us, us);
  }
  countExtra(pay!, 'retries', 3);
  countExtra(pay!, 'retriedSteps', 2);
  countExtra(chat!, 'events', 100);
  recordExtra(chat!, 'noFirstEvent', 2_000_000);
  countExtra(live!, 'endedEarly');
  countExtra(live!, 'messagesSent', 10);
  countExtra(live!, 'messagesReceived', 20);
  countExtra(live!, 'openWebSockets', 10 * (second + 1));
  call!.errors.set('client_error', ++call!.failed);
  call!.examples = [{ atMs: second * 1_000, ms: 20, node: 'a', status: 5, error: 'client_error' }];
  Object.assign(scenario, { succeeded: 9, failed: 1 });
  return measurements;
}

/** Twenty such seconds. */
export function featureInput(): ReportInput {
  const whole = createMeasurements(featurePlan);
  let timeline = emptyTimeline;
  for (let second = 0; second < 20; second++) {
    const measurements = featureSecond(second);
    timeline = withSecond(timeline, {
      second,
      region: 'eu',
      measurements,
      iterations: { started: 10, dropped: 0, inFlight: 1 },
    });
    addMeasurements(whole, measurements);
  }
  return input({
    run: { ...input().run, rules: 2 },
    plan: featurePlan,
    timeline,
    regions: [{ region: 'eu', measurements: whole }],
  });
}
