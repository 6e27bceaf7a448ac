import { nodeHttp } from '../../lib/net/node-http.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import { filterCommand, type NamedFile } from './named-file.ts';

/** The registered statuses, and those of nginx, Cloudflare and AWS. */
const statuses: ReadonlySet<number> = new Set([
  ...Object.keys(nodeHttp.STATUS_CODES).map(Number),
  ...[0, 9, 419, 444, 460, 463, 494, 495, 496, 497, 499, 520, 521, 522, 523, 524, 525, 526, 561],
]);
/** An application may invent a status or two, but a length has many values. */
const maxInvented = 2;

/** Returns a command that removes the field after the request, where so many numbers follow it. */
export const withoutFirstField = (numbers: number, files: readonly NamedFile[]): string =>
  filterCommand(String.raw`sed -E 's/(HTTP\/[0-9.]+") [^ ]+(( [0-9-]+){${numbers}})/\1\2/'`, files);

/** Finds out whether the number after the request is the status, in the lines of one format. */
export class StatusCheck {
  #lines = 0;
  #successes = 0;
  #unknown = 0;
  readonly #impossible = new Set<number>();
  #example = 0;
  #nextStatuses = 0;
  #nextSuccesses = 0;
  /** How many numbers follow each request. With three, the remedy spares the lines that have only a status and a size. */
  #numbers = 3;

  add(status: number, tail: readonly string[]): void {
    this.#lines++;
    if (status === 200) this.#successes++;
    else if (!statuses.has(status) && tail[0] !== String(status)) {
      this.#unknown++;
      this.#example = Math.max(this.#example, status);
      if (status > 599) this.#impossible.add(status);
    }
    if (tail[0]?.length !== 3 || !statuses.has(Number(tail[0]))) return;
    this.#nextStatuses++;
    if (tail[0] === '200') this.#nextSuccesses++;
    if (!/^(?:\d+|-)$/.test(tail[1] ?? '')) this.#numbers = 2;
  }

  /** Says why the numbers cannot be statuses, and what to do. Null if they can. */
  refusal(files: readonly NamedFile[]): string | null {
    // A tenth, and hardly a success: a few odd statuses among the usual ones are an application's own.
    if (this.#unknown * 10 < this.#lines || this.#successes >= this.#unknown) return null;
    const cause = `the number after the request is no status in ${formatCount(this.#unknown)} of ${formatCounted(this.#lines, 'line')}, such as ${this.#example}`;
    if (this.#isNextStatus) return `${cause}, but the next one is; remove the first: ${this.#remedy(files)}`;
    return this.#impossible.size > maxInvented
      ? `${cause}; put the status right after the request, or make a CSV file, as docs/guides/real-traffic.md shows`
      : null;
  }

  /** Says that the numbers could be statuses, but the next field looks more like one. */
  doubt(files: readonly NamedFile[]): string | null {
    return this.#isNextStatus && this.#successes === 0 && this.#nextSuccesses * 2 > this.#lines
      ? `The number after the request is taken as the status, but it is never 200, and the next one mostly is. If that is the status, remove the first: ${this.#remedy(files)}`
      : null;
  }

  get #isNextStatus(): boolean {
    return this.#nextStatuses >= 0.9 * this.#lines;
  }

  #remedy(files: readonly NamedFile[]): string {
    return withoutFirstField(this.#numbers - 1, files);
  }
}
