import { type ComponentChild, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { Controls } from '../controls/controls.ts';
import { problemBox } from '../parts.ts';

/** `body` and `problem` are both null until the node has responded. */
export interface Loaded<Body> {
  readonly body: Body | null;
  readonly problem: string | null;
}

const refreshMs = 3_000;

/** Fetches a path from the page's node until that succeeds, or for as long as it is shown if it `keepsChanging`. */
export function useFetched<Body>(path: string, controls: Controls, { keepsChanging = false } = {}): Loaded<Body> {
  const [state, setState] = useState<Loaded<Body>>({ body: null, problem: null });
  useEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let shown = '';
    const read = async (): Promise<void> => {
      // If the token is refused, the live view asks for it.
      const outcome = await controls.call({ path }, { mayAsk: false });
      if (!isWanted) return;
      if (keepsChanging || outcome.kind !== 'done') timer = setTimeout(() => void read(), refreshMs);
      if (outcome.kind === 'cancelled') return;
      if (outcome.kind === 'failed') {
        shown = '';
        return setState({ body: null, problem: outcome.code === '' ? 'The node did not respond.' : outcome.message });
      }
      const text = JSON.stringify(outcome.body);
      if (text !== shown) setState({ body: mapTexts(outcome.body as Body, visibleText), problem: null });
      shown = text;
    };
    void read();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [path]);
  return state;
}

/** Shows "Loading", or the error of the latest attempt. */
export const Pending = ({ problem }: Pick<Loaded<unknown>, 'problem'>): ComponentChild =>
  problem === null ? h('p', { class: 'muted', role: 'status' }, 'Loading') : problemBox(problem);

export const pathOfRun = (key: string): string => `/runs/${encodeURIComponent(key)}`;
