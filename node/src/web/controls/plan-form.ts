import { type ComponentChild, h, type TargetedEvent } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { visibleText } from '../../lib/escape/terminal.ts';
import { formatBytes, formatCounted } from '../../lib/text/format-number.ts';
import { isStoppable, type LiveView } from '../../load/result/progress.ts';
import type { Draft } from '../connection/handover.ts';
import type { Outcome } from '../connection/requests.ts';
import type { Controls } from './controls.ts';
import { Editor, goTo } from './editor.ts';
import { type Problem, problemsOf } from './input.ts';
import { bytesOf, copiedPlan, planBody, withFiles } from './plan-files.ts';
import { heading, muted } from '../parts.ts';

const example = `version: '1.0'
metadata:
  name: my first test
config:
  # The address of your target. Only test systems that you own.
  baseUrl: http://127.0.0.1:18080
  duration: 1m
# Iterations per second, for all nodes together.
load:
  model: rps
  target: 10
scenarios:
  - name: browse
    steps:
      - name: list products
        request: { method: GET, path: /products }
`;
const typingPauseMs = 600;

interface PlanFormProps {
  readonly view: LiveView;
  readonly controls: Controls;
}

/** Edits, checks and starts a plan. */
export function PlanForm({ view, controls }: PlanFormProps): ComponentChild {
  const hasRun = view.run !== null;
  const isBusy = hasRun && isStoppable(view.run.progress);
  const plan = usePlan(controls, view.isStandalone);
  const area = useRef<HTMLTextAreaElement>(null);
  const picker = useRef<HTMLInputElement>(null);
  const { outcome } = plan;
  const problems = outcome?.kind === 'failed' ? problemsOf(outcome.problems ?? []) : [];
  const isDragging = useDroppedFiles(plan.add);
  useEffect(() => {
    // The button that opened the form is gone, so the focus needs a new place.
    if (hasRun) area.current?.focus();
  }, []);
  const onChosen = ({ currentTarget: input }: TargetedEvent<HTMLInputElement>): void => {
    plan.add([...(input.files ?? [])]);
    input.value = '';
  };
  // A draft outlives a restart of the command, so it may be for another target than the run that is shown.
  const isDraft = view.isStandalone && hasRun && controls.draft.planText !== null && !controls.draft.copyOf;
  const hint = isDraft
    ? 'This is your draft, and not the plan of the last run.'
    : 'Edit the plan, or drop a YAML file and its data files on this page.';
  const start = { class: 'primary', 'aria-disabled': plan.isStarting, onClick: plan.start };
  const actions = h(
    'div',
    { class: 'actions' },
    hasRun && h('button', { onClick: () => controls.edit({ form: null }) }, isBusy ? 'Watch the run' : 'Last result'),
    isDraft && h('button', { onClick: plan.discard }, 'Discard draft'),
    h('input', { ref: picker, type: 'file', multiple: true, hidden: true, onChange: onChosen }),
    h('button', { onClick: () => picker.current?.click() }, 'Open files'),
    h('button', { onClick: plan.check }, 'Check'),
    h('button', start, plan.isStarting ? 'Starting…' : 'Start'),
  );
  return h(
    'section',
    { class: 'plan' },
    heading('New run', muted(hint), actions),
    isBusy &&
      !plan.isStarting &&
      h('p', { class: 'notice' }, 'A run is in progress. The page keeps this plan while you watch or stop it.'),
    h(Files, { files: controls.draft.files, onChange: (files) => plan.edit({ files }) }),
    h(
      'div',
      { class: isDragging ? 'card dragging' : 'card' },
      h(Editor, { text: plan.text, problems, area, onChange: (planText) => plan.edit({ planText }) }),
    ),
    // The findings go below the editor, so that the text does not move while the user types.
    h(Findings, { outcome, problems, onPlace: (place) => goTo(area.current!, place) }),
  );
}

interface Plan {
  readonly text: string;
  /** The outcome of the latest check or start, or the reason why a file was refused. */
  readonly outcome: Outcome | null;
  readonly isStarting: boolean;
  readonly edit: (change: Partial<Draft>) => void;
  readonly add: (files: readonly File[]) => void;
  readonly discard: () => void;
  readonly check: () => void;
  readonly start: () => void;
}

function usePlan(controls: Controls, isStandalone: boolean): Plan {
  const { draft } = controls;
  const text = draft.planText ?? example;
  const [outcome, setOutcome] = useState<Outcome | null>(null);
  const [isStarting, setStarting] = useState(false);
  const typingTimer = useRef(0);
  const requests = useRef(0);
  const send = async (route: string, headers: Record<string, string>, mayAsk: boolean): Promise<Outcome> => {
    clearTimeout(typingTimer.current);
    const request = ++requests.current;
    if (mayAsk) setOutcome(null);
    const path = `${route}?file=${encodeURIComponent(draft.fileName)}`;
    const result = await controls.call({ path, headers, body: planBody(text, draft.files) }, { mayAsk });
    // A response about an older text would mark the wrong lines.
    if (request === requests.current) setOutcome(result);
    return result;
  };
  // A layout effect sets the timer before the next click, which must be able to cancel it.
  useLayoutEffect(() => {
    const isWorthChecking = draft.planText !== null || draft.files.length > 0 || outcome !== null;
    // Checking again when the node is back replaces the message that it did not respond.
    if (isWorthChecking && controls.isConnected && !isStarting)
      typingTimer.current = window.setTimeout(() => void send('/validate', {}, false), typingPauseMs);
    return () => clearTimeout(typingTimer.current);
  }, [text, draft.files, controls.isConnected]);
  const edit = (change: Partial<Draft>): void => {
    requests.current++;
    if (outcome?.kind === 'done') setOutcome(null);
    // The form stays open if somebody else starts a run meanwhile.
    controls.edit({ ...change, key: '', form: 'plan' });
  };
  const start = async (): Promise<void> => {
    setStarting(true);
    const key = draft.key || crypto.getRandomValues(new Uint32Array(4)).join('-');
    controls.edit({ key });
    const checked = await send('/validate', {}, true);
    // The command may have been restarted with another plan before the page has noticed.
    const source =
      checked.kind === 'done' && draft.copyOf !== undefined
        ? await controls.call({ path: `/plan/text?run_id=${encodeURIComponent(draft.copyOf)}` })
        : checked;
    if (source !== checked && source.kind === 'failed') setOutcome(source);
    const started = source.kind === 'done' ? await send('/config', { 'idempotency-key': key }, true) : source;
    if (started.kind === 'done') {
      controls.note(started.body.run_id ?? '', warningsOf(checked));
      await controls.refresh();
      const copy = isStandalone && { planText: text, files: draft.files, copyOf: started.body.run_id };
      controls.edit({ form: null, key: '', ...copy });
    }
    setStarting(false);
  };
  const discard = async (): Promise<void> => {
    const source = await controls.call({ path: '/plan/text' });
    if (source.kind === 'done') edit({ ...copiedPlan(source.body), files: [] });
    else setOutcome(source);
  };
  const refuse = (error: unknown): void =>
    setOutcome({ kind: 'failed', code: '', message: visibleText((error as Error).message) });
  return {
    text,
    outcome,
    isStarting,
    edit,
    add: (files) => void withFiles(draft, files).then(edit, refuse),
    discard: () => void discard(),
    check: () => void (isStarting || send('/validate', {}, true)),
    start: () => void (isStarting || start()),
  };
}

/**
 * Accepts files that are dropped anywhere on the page, which the browser would otherwise open. Returns whether files
 * are being dragged over the page.
 */
export function useDroppedFiles(onDrop: (files: readonly File[]) => void): boolean {
  const [isDragging, setDragging] = useState(false);
  useEffect(() => {
    const listener = (event: DragEvent): void => {
      if (!event.dataTransfer?.types.includes('Files')) return;
      event.preventDefault();
      setDragging(event.type === 'dragover');
      if (event.type === 'drop') onDrop([...event.dataTransfer.files]);
    };
    const types = ['dragover', 'dragleave', 'drop'] as const;
    for (const type of types) document.addEventListener(type, listener);
    return () => types.forEach((type) => document.removeEventListener(type, listener));
  }, [onDrop]);
  return isDragging;
}

function warningsOf(outcome: Outcome | null): readonly string[] {
  const warnings = outcome?.kind === 'done' ? (outcome.body.warnings ?? []) : [];
  return warnings.map((warning) => `Warning: ${visibleText(warning)}`);
}

interface FindingsProps {
  readonly outcome: Outcome | null;
  readonly problems: readonly Problem[];
  readonly onPlace: (place: Problem['place']) => void;
}

function Findings({ outcome, problems, onPlace }: FindingsProps): ComponentChild {
  const warnings = warningsOf(outcome);
  const valid = `The plan is valid${warnings.length > 0 ? `, with ${formatCounted(warnings.length, 'warning')}` : ''}.`;
  const invalid = `The plan has ${formatCounted(problems.length, 'problem')}`;
  const items = problems.map(({ place, text }) =>
    h('li', null, h('button', { class: 'quiet', onClick: () => onPlace(place) }, `Line ${place.line}`), ' ', text),
  );
  const list = items.length > 0 && h('ul', null, items);
  return h(
    'div',
    { id: 'findings', role: 'status' },
    outcome?.kind === 'done' && h('p', { class: 'notice good' }, valid),
    warnings.map((warning) => h('p', { class: 'notice warning' }, warning)),
    outcome?.kind === 'failed' &&
      h('div', { class: 'problem' }, h('strong', null, list ? invalid : outcome.message), list),
  );
}

interface FilesProps {
  readonly files: Draft['files'];
  readonly onChange: (files: Draft['files']) => void;
}

function Files({ files, onChange }: FilesProps): ComponentChild {
  const items = files.map((file) => {
    const name = visibleText(file.name);
    const onClick = (): void => onChange(files.filter((other) => other !== file));
    return h(
      'li',
      null,
      name,
      h('span', { class: 'muted' }, formatBytes(bytesOf(file))),
      h('button', { class: 'quiet', 'aria-label': `Remove ${name}`, onClick }, 'Remove'),
    );
  });
  return items.length === 0 ? null : h('ul', { class: 'files', 'aria-label': 'Data files' }, items);
}
