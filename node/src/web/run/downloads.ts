import { type ComponentChild, h } from 'preact';
import { useState } from 'preact/hooks';
import type { Controls } from '../controls/controls.ts';

const formats = { HTML: 'html', JSON: 'json', CSV: 'csv', Markdown: 'md', JUnit: 'xml' };
/** The browser may still be reading the file while the user chooses where to save it. */
const keepFileMs = 600_000;

interface DownloadsProps {
  readonly runId: string;
  readonly pathOf: (extension: string) => string;
  readonly controls: Controls;
}

/** Offers the reports for download. It uses buttons, because a link can neither send the token nor show an error. */
export function Downloads({ runId, pathOf, controls }: DownloadsProps): ComponentChild {
  const [pending, setPending] = useState<string | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const save = async (extension: string): Promise<void> => {
    setPending(extension);
    setProblem(null);
    const file = await controls.download(pathOf(extension));
    setPending(null);
    if (typeof file === 'string') return setProblem(file);
    const href = URL.createObjectURL(file);
    Object.assign(document.createElement('a'), { href, download: `tutti-${runId}.${extension}` }).click();
    setTimeout(() => URL.revokeObjectURL(href), keepFileMs);
  };
  const buttons = Object.entries(formats).map(([name, extension]) =>
    h('button', { class: 'quiet', 'aria-disabled': pending === extension, onClick: () => void save(extension) }, name),
  );
  return h(
    'div',
    { class: 'downloads', role: 'group', 'aria-label': 'Download' },
    h('span', null, 'Download'),
    buttons,
    problem !== null && h('span', { class: 'bad', role: 'alert' }, `The download failed: ${problem}.`),
  );
}
