import type { AccessLog, Window } from './access-log.ts';
import { isTaken } from './fates.ts';
import type { LoggedRequest } from './sorter.ts';
import { secondOf } from '../../lib/text/times.ts';

export const busiestSeconds = 15 * 60;
/** A day gets a period for each hour, even if it does not begin on the hour. */
const maxPeriods = 25;
const day = 86_400;
const periodSeconds = [1, 5, 15, 30, 60, 300, 900, 1_800, 3_600, 3 * 3_600, 6 * 3_600, 12 * 3_600];

interface Period extends Window {
  requests: number;
  /** The requests of its busiest second. */
  peak: number;
  /** The other requests of the log, whose peak may be at another time. */
  others: number;
}

/** The requests to one site that a plan can send, over the whole time of the log. */
export interface Traffic {
  readonly periods: readonly Period[];
  /** The earliest of the windows with the most requests, without a scanner's 404s. A shorter log is taken whole. */
  readonly busiest: Window;
  /** A window at another time that would be the busiest if 404s counted. */
  readonly scanned: Window | null;
}

type Covers = (request: LoggedRequest) => boolean;

export function measureTraffic(log: AccessLog, covers: Covers): Traffic {
  const { span } = log;
  const periods = emptyPeriods(span, log.zoneMinutes);
  const [all, found] = [new Peak(span), new Peak(span)];
  for (const second of secondsOf(log, covers)) {
    const period = periods.find(({ to }) => second.at < to)!;
    period.others += second.others;
    period.requests += second.requests;
    period.peak = Math.max(period.peak, second.requests);
    all.add(second.at, second.requests);
    found.add(second.at, second.requests - second.notFound);
  }
  const busiest = (found.most > 0 ? found : all).window;
  const isElsewhere = Math.abs(all.window.from - busiest.from) >= busiestSeconds / 2;
  return { periods, busiest, scanned: isElsewhere ? all.window : null };
}

/** Finds the busiest window among seconds that come in order. */
class Peak {
  most = 0;
  readonly #span: Window;
  readonly #recent: { readonly at: number; readonly requests: number }[] = [];
  #sum = 0;
  #from: number;

  constructor(span: Window) {
    this.#span = span;
    this.#from = span.from;
  }

  get window(): Window {
    const to = Math.min(this.#span.to, this.#from + busiestSeconds);
    return { from: Math.max(this.#span.from, to - busiestSeconds), to };
  }

  add(at: number, requests: number): void {
    if (requests === 0) return;
    this.#recent.push({ at, requests });
    this.#sum += requests;
    while (this.#recent[0]!.at <= at - busiestSeconds) this.#sum -= this.#recent.shift()!.requests;
    if (this.#sum > this.most) [this.most, this.#from] = [this.#sum, this.#recent[0]!.at];
  }
}

interface Second {
  readonly at: number;
  requests: number;
  notFound: number;
  others: number;
}

function* secondsOf(log: AccessLog, covers: Covers): Generator<Second> {
  let second: Second | undefined;
  for (const request of log.requests('Measuring the traffic', log.span)) {
    const at = secondOf(request.timeMs);
    if (at !== second?.at) {
      if (second) yield second;
      second = { at, requests: 0, notFound: 0, others: 0 };
    }
    if (covers(request) && isTaken(request.fate)) {
      second.requests++;
      if (request.status === 404) second.notFound++;
    } else second.others++;
  }
  if (second) yield second;
}

/** Divides the time of the log at round times of its zone. */
function emptyPeriods({ from, to }: Window, zoneMinutes: number): readonly Period[] {
  const least = (to - from) / maxPeriods;
  const length = periodSeconds.find((each) => each >= least) ?? Math.ceil(least / day) * day;
  const first = Math.floor((from + zoneMinutes * 60) / length) * length - zoneMinutes * 60;
  return Array.from({ length: Math.ceil((to - first) / length) }, (_, at) => ({
    from: Math.max(from, first + at * length),
    to: Math.min(to, first + (at + 1) * length),
    requests: 0,
    peak: 0,
    others: 0,
  }));
}
