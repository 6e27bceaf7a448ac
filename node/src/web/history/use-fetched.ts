import { type ComponentChild, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { Controls } from '../controls/controls.ts';
import { problemBox, quietButton } from '../parts.ts';

/** `body` and `problem` are both null until the node has responded. */
export interface Loaded<Body> {
  readonly body: Body | null;
  readonly problem: string | null;
  readonly retry: () => void;
}

/** Fetches a path from the page's node. With `refreshMs`, it fetches again at that interval until a request fails. */
export function useFetched<Body>(path: string, controls: Controls, refreshMs?: number): Loaded<Body> {
  const [state, setState] = useState<Omit<Loaded<Body>, 'retry'>>({ body: null, problem: null });
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let shown = '';
    const read = async (): Promise<void> => {
      const outcome = await controls.call({ path });
      if (!isWanted) return;
      if (outcome.kind === 'cancelled')
        return setState({ body: null, problem: 'You need the API token to see the history.' });
      if (outcome.kind === 'failed')
        return setState({ body: null, problem: outcome.code === '' ? 'The node did not respond.' : outcome.message });
      if (refreshMs !== undefined) timer = setTimeout(() => void read(), refreshMs);
      const text = JSON.stringify(outcome.body);
      if (text !== shown) setState({ body: mapTexts(outcome.body as Body, visibleText), problem: null });
      shown = text;
    };
    void read();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [path, attempt]);
  return { ...state, retry: () => setAttempt(attempt + 1) };
}

/** Shows "Loading", or the error and a button to try again. */
export function Pending({ problem, retry }: Pick<Loaded<unknown>, 'problem' | 'retry'>): ComponentChild {
  if (problem === null) return h('p', { class: 'muted', role: 'status' }, 'Loading');
  return problemBox(problem, ' ', quietButton('Try again', retry));
}

export const pathOfRun = (key: string): string => `/runs/${encodeURIComponent(key)}`;
