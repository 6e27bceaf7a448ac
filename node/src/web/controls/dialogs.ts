import { type ComponentChild, type ComponentChildren, h, type TargetedEvent } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { formatDurationMs } from '../../lib/text/units.ts';
import type { LiveRun } from '../../load/result/progress.ts';
import { formatCount } from '../../lib/text/format-number.ts';
import { type ApiRequest, jsonChange } from '../connection/requests.ts';
import type { Controls } from './controls.ts';
import { loadChangeOf, tokenIn } from './input.ts';

interface DialogProps {
  readonly title: string;
  readonly action: string;
  readonly isDangerous?: boolean;
  /** Resolves with an error message, or with null on success. */
  readonly onSubmit: () => Promise<string | null>;
  readonly onCancel: () => void;
  readonly children?: ComponentChildren;
}

/** A modal form. The browser keeps the focus inside the dialog, and restores the focus afterwards. */
function Dialog({ title, action, isDangerous, onSubmit, onCancel, children }: DialogProps): ComponentChild {
  const dialog = useRef<HTMLDialogElement>(null);
  const [isSending, setSending] = useState(false);
  const [problem, setProblem] = useState<string | null>(null);
  const id = useId();
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    return () => element.close();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isSending) return;
    setSending(true);
    setProblem(null);
    void onSubmit()
      .then(setProblem)
      .finally(() => setSending(false));
  };
  return h(
    'dialog',
    { ref: dialog, 'aria-labelledby': id, onCancel },
    h(
      'form',
      { onSubmit: submit },
      h('h2', { id }, title),
      children,
      problem !== null && h('p', { class: 'problem', role: 'alert' }, problem),
      h(
        'div',
        { class: 'actions' },
        h('button', { type: 'button', onClick: onCancel }, 'Cancel'),
        h('button', { class: isDangerous ? 'danger' : 'primary', 'aria-disabled': isSending }, action),
      ),
    ),
  );
}

interface FieldProps {
  readonly label: string;
  readonly hint: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly attributes?: object;
}

function Field({ label, hint, value, onChange, attributes }: FieldProps): ComponentChild {
  const id = useId();
  const onInput = (event: TargetedEvent<HTMLInputElement>): void => onChange(event.currentTarget.value);
  return h(
    'div',
    { class: 'field' },
    h('label', { for: id }, label),
    h('input', { id, value, onInput, autocomplete: 'off', 'aria-describedby': `${id}-hint`, ...attributes }),
    h('small', { id: `${id}-hint` }, hint),
  );
}

export interface TokenQuestion {
  readonly wasRefused: boolean;
  readonly answer: (token: string | null) => void;
}

export function TokenDialog({ wasRefused, answer }: TokenQuestion): ComponentChild {
  const [token, setToken] = useState('');
  const source = 'API_AUTH_TOKEN of the nodes, or the address that tutti run printed.';
  const onSubmit = (): Promise<null> => {
    answer(tokenIn(token));
    return Promise.resolve(null);
  };
  return h(
    Dialog,
    { title: 'Enter the API token', action: 'Continue', onSubmit, onCancel: () => answer(null) },
    wasRefused && h('p', { class: 'problem', role: 'alert' }, 'The node refused that token. Enter the current one.'),
    h(Field, {
      label: 'API token',
      hint: `${source} This tab keeps it until you close it.`,
      value: token,
      onChange: setToken,
      attributes: { type: 'password', required: true },
    }),
  );
}

interface RunDialogProps {
  readonly run: LiveRun;
  readonly controls: Controls;
  readonly onClose: () => void;
}

async function apply(change: ApiRequest, { controls, onClose }: RunDialogProps): Promise<string | null> {
  const outcome = await controls.call(change);
  if (outcome.kind === 'failed') return outcome.message;
  if (outcome.kind === 'done') {
    onClose();
    await controls.refresh();
  }
  return null;
}

export function StopDialog(props: RunDialogProps): ComponentChild {
  const { runId, standbyPerSecond } = props.run.progress;
  const [what, effect] =
    standbyPerSecond === undefined
      ? ['the run', 'No more iterations start. Iterations in flight may finish, and the result covers the run so far.']
      : ['the standby load', 'The nodes send nothing more until the next run.'];
  const onSubmit = (): Promise<string | null> => apply(jsonChange('/stop', { run_id: runId }), props);
  return h(
    Dialog,
    { title: `Stop ${what}?`, action: `Stop ${what}`, isDangerous: true, onSubmit, onCancel: props.onClose },
    h('p', null, effect),
  );
}

export function LoadDialog(props: RunDialogProps): ComponentChild {
  const { progress, report } = props.run;
  const { draft, edit } = props.controls;
  const { loads = [] } = report;
  // As with a single load, the page offers no change to a fixed number of iterations.
  const choices = loads.length > 1 ? loads.filter(({ plannedIterations }) => plannedIterations === undefined) : [];
  const chosen = choices.find(({ scenarios }) => scenarios[0] === draft.scenario) ?? choices[0];
  const load = { ...props.run.load, ...chosen };
  const scenario = chosen?.scenarios[0];
  const onChange = (event: TargetedEvent<HTMLSelectElement>): void => edit({ scenario: event.currentTarget.value });
  const options = choices.map(({ name, scenarios }) => h('option', { value: scenarios[0] }, name));
  const onSubmit = async (): Promise<string | null> => {
    const change = loadChangeOf(draft.amount, draft.duration, load);
    return typeof change === 'string'
      ? change
      : apply(
          jsonChange('/load', { run_id: progress.runId, ...change, ...(draft.amount.trim() !== '' && { scenario }) }),
          props,
        );
  };
  const passedMs = Math.floor(progress.elapsedMs / 1_000) * 1_000;
  const amount = load.users === null ? String(Number(load.ratePerSecond?.toPrecision(6))) : formatCount(load.users);
  return h(
    Dialog,
    { title: 'Change the load', action: 'Apply', onSubmit, onCancel: props.onClose },
    h('p', null, 'The run continues with the new values. Leave a field empty to keep its value.'),
    chosen && h('label', { class: 'field' }, 'Load', h('select', { value: scenario, onChange }, options)),
    h(Field, {
      label: load.users === null ? 'Iterations per second' : 'Users',
      hint: load.hasCurve
        ? `Currently varies up to ${amount}, in total for all nodes. A number makes it constant.`
        : `Currently ${amount}, in total for all nodes.`,
      value: draft.amount,
      onChange: (value) => edit({ amount: value }),
      attributes: { inputmode: 'decimal' },
    }),
    h(Field, {
      label: 'Total duration, from the start of the run',
      hint: `Now ${formatDurationMs(load.durationMs)}, of which ${formatDurationMs(passedMs)} have passed.`,
      value: draft.duration,
      onChange: (value) => edit({ duration: value }),
    }),
  );
}
