import { useEffect, useState } from 'preact/hooks';
import type { RunReport } from '../../load/result/schema/report.ts';
import { download } from '../connection/requests.ts';
import type { ShownRun } from '../status.ts';

/** A report with the timelines of its steps and regions, or why there is none. Null while it loads. */
export type WholeReport = RunReport | string | null;

const refreshMs = 5_000;

/**
 * Fetches the whole result for as long as it is wanted. `/live` leaves out the timelines of steps and regions, which
 * are too large to send every second. A run from the history has them already.
 */
export function useWholeReport({ report, progress: { runId } }: ShownRun, isWanted: boolean): WholeReport {
  const [whole, setWhole] = useState<WholeReport>(null);
  const hasEnded = report.run.ended !== null;
  useEffect(() => {
    if (!isWanted || runId === undefined) return undefined;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const read = async (): Promise<void> => {
      // If the token is refused, the live view asks for it.
      const file = await download(`/result?run_id=${encodeURIComponent(runId)}`, () => Promise.resolve(null));
      const fetched =
        typeof file === 'string'
          ? file
          : await new Response(file).json().then(
              (body) => body as RunReport,
              () => 'the response is not a result',
            );
      if (!isCurrent) return;
      setWhole(fetched);
      if (typeof fetched === 'string' || fetched.run.ended === null) timer = setTimeout(() => void read(), refreshMs);
    };
    void read();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [runId, isWanted, hasEnded]);
  return runId === undefined ? report : whole;
}
