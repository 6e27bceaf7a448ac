import { type ComponentChild, h, type RefObject, type TargetedEvent } from 'preact';
import type { Problem } from './input.ts';

interface EditorProps {
  readonly text: string;
  readonly problems: readonly Problem[];
  readonly onChange: (text: string) => void;
  readonly area: RefObject<HTMLTextAreaElement | null>;
}

/**
 * A text area with line numbers that shows each problem beside its line. The text area grows with its text, and the
 * frame around it scrolls.
 */
export function Editor({ text, problems, onChange, area }: EditorProps): ComponentChild {
  const lines = text.split('\n');
  const columns = lines.reduce((most, line) => Math.max(most, line.length), 0);
  const marks = [...Map.groupBy(problems, ({ place }) => place.line)].map(([line, [first]]) => {
    const style = { '--above': line - 1, '--column': lines[line - 1]?.length ?? 0 };
    return h('div', { class: 'mark', style, 'data-line': line }, first!.text);
  });
  return h(
    'div',
    { class: 'editor' },
    h('pre', { class: 'numbers', 'aria-hidden': true }, lines.map((_, index) => index + 1).join('\n')),
    h(
      'div',
      { class: 'sheet', style: { '--columns': columns } },
      h('div', { 'aria-hidden': true }, marks),
      h('textarea', {
        ref: area,
        'aria-label': 'Plan',
        'aria-invalid': problems.length > 0,
        'aria-describedby': 'findings',
        value: text,
        rows: Math.max(lines.length, 16),
        wrap: 'off',
        spellcheck: false,
        autocapitalize: 'off',
        onInput: (event: TargetedEvent<HTMLTextAreaElement>) => onChange(event.currentTarget.value),
      }),
    ),
  );
}

/** Moves the cursor to a line and column, and scrolls there. */
export function goTo(area: HTMLTextAreaElement, { line, column }: Problem['place']): void {
  const before = area.value.split('\n').slice(0, line - 1);
  const offset = before.reduce((sum, { length }) => sum + length + 1, column - 1);
  area.setSelectionRange(offset, offset);
  area.focus({ preventScroll: true });
  area.parentElement?.querySelector(`[data-line="${line}"]`)?.scrollIntoView({ block: 'center' });
}
