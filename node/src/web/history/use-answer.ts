import { type ComponentChild, h } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { mapTexts, visibleText } from '../../lib/escape/terminal.ts';
import type { Controls } from '../controls/controls.ts';
import { problemBox, quietButton } from '../parts.ts';

/** Both are null until the node has answered. */
export interface Loaded<Answer> {
  readonly answer: Answer | null;
  readonly problem: string | null;
  readonly retry: () => void;
}

/** Reads a path of the page's node, and again every `refreshMs` for as long as that succeeds. */
export function useAnswer<Answer>(path: string, controls: Controls, refreshMs?: number): Loaded<Answer> {
  const [state, setState] = useState<Omit<Loaded<Answer>, 'retry'>>({ answer: null, problem: null });
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let shown = '';
    const read = async (): Promise<void> => {
      const outcome = await controls.read(path);
      if (!isWanted) return;
      if (outcome.kind === 'cancelled') return setState({ answer: null, problem: 'The history needs the token.' });
      if (outcome.kind === 'failed')
        return setState({ answer: null, problem: outcome.code === '' ? 'The node did not answer.' : outcome.message });
      if (refreshMs !== undefined) timer = setTimeout(() => void read(), refreshMs);
      const text = JSON.stringify(outcome.answer);
      if (text !== shown) setState({ answer: mapTexts(outcome.answer as Answer, visibleText), problem: null });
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

/** Stands in for an answer that has not arrived, or says why it will not. */
export function Pending({ problem, retry }: Pick<Loaded<unknown>, 'problem' | 'retry'>): ComponentChild {
  if (problem === null) return h('p', { class: 'muted', role: 'status' }, 'Loading');
  return problemBox(problem, ' ', quietButton('Try again', retry));
}

export const pathOfRun = (key: string): string => `/runs/${encodeURIComponent(key)}`;
