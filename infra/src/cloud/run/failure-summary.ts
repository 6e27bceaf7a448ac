import { z } from 'zod';
import { parseJson } from '../../../../node/src/lib/text/parse-json.ts';
import { bootFailureIn } from '../../boot/report.ts';
import type { LogEntry } from '../../google/logging.ts';

/** What is known about a node after a failure. */
export interface NodeEvidence {
  readonly id: string;
  /** The status of its machine or worker pool, with Google's reason if it has failed. */
  readonly machine: string;
  /** The node as the cluster sees it; null if no node reported. */
  readonly inCluster: { readonly isConnected: boolean; readonly text: string } | null;
  /** Oldest first; null if the log could not be read. */
  readonly log: readonly LogEntry[] | null;
  /** The last lines of the serial port. */
  readonly boot: readonly string[];
}

const problemsPerNode = 3;
const maxLines = 12;
const maxChars = 400;

const ownLine = z.object({ level: z.string(), msg: z.string(), exposed: z.string().optional() });
/** The boot scripts, Docker and the launcher write plain text, whose severity says only which stream it came from. */
const trouble =
  /\b(cannot|could not|error|failed|denied|refused|killed|must|unknown variable|does not match|waiting for)\b/i;
/** Every boot has some failures that do not concern tutti. */
const ofOurUnits = /tutti|docker(?!d)|curl|\bsh\[\d+\]|out of memory/i;
/** Node.js warns of authorities that are not fetched yet, and Docker of a container that has never run. */
const expected = /Ignoring extra certs|No such container/;

/**
 * Returns a few lines on what is unusual about the nodes. Nodes with the same finding share a line. `mask` hides secrets
 * before a line is shortened.
 */
export function whatStandsOut(nodes: readonly NodeEvidence[], mask: (text: string) => string): readonly string[] {
  const findings = nodes.flatMap((node) => findingsOf(node).map((text, rank) => ({ id: node.id, text, rank })));
  // The first finding of each node comes before any second one, so that the limit hides no node's main problem.
  const texts = new Set(findings.toSorted((one, other) => one.rank - other.rank).map(({ text }) => text));
  const lines = [...texts].map((text) => {
    const ids = findings.filter((finding) => finding.text === text).map(({ id }) => id);
    const who = ids.length === nodes.length ? 'all nodes' : ids.join(', ');
    const masked = mask(text);
    return `${who}: ${masked.length > maxChars ? `${masked.slice(0, maxChars)} ...` : masked}`;
  });
  return lines.length > maxLines ? [...lines.slice(0, maxLines), `and ${lines.length - maxLines} more`] : lines;
}

function findingsOf({ machine, inCluster, log, boot }: NodeEvidence): readonly string[] {
  const lines = (log ?? []).map(({ text }) => parseJson(ownLine, text) ?? { level: null, msg: text });
  // Every node on Cloud Run warns that its API has no TLS.
  const unusual = lines.filter((line) => line.level === null || line.exposed !== 'api');
  const newest = (texts: readonly string[]): readonly string[] => texts.toReversed();
  const withLevel = (...levels: readonly (string | null)[]): readonly string[] =>
    newest(unusual.filter(({ level }) => levels.includes(level)).map(({ msg }) => msg));
  const ofBoot = newest(boot.filter((line) => ofOurUnits.test(line))).map((line) =>
    line.replace(/^\[[ \d.]+\] /, '').replace(/\[\d+\]:/, ':'),
  );
  // The machine's own report makes the other lines of its boot redundant.
  const reported = bootFailureIn(boot.join('\n'));
  const plain = reported === null ? [...withLevel(null), ...ofBoot].filter((text) => trouble.test(text)) : [];
  const problems = [
    ...(reported === null ? [] : [reported]),
    ...withLevel('error', 'fatal'),
    ...withLevel('warn'),
    ...plain,
  ].filter((text) => !expected.test(text));
  const [lastOwn] = withLevel('info');
  const hasStarted = lines.some(({ level }) => level !== null);
  return [
    machine !== 'RUNNING' && machine,
    ...[...new Set(problems)].slice(0, problemsPerNode),
    inCluster?.isConnected === false && inCluster.text,
    log !== null && !hasStarted && machine !== 'MISSING' && 'Cloud Logging has no line from tutti itself',
    problems.length === 0 && lastOwn !== undefined && `last logged: ${lastOwn}`,
  ].filter((text) => text !== false);
}
