import { type Markup, markup } from '../../lib/escape/markup.ts';
import { phaseColors } from '../series-colors.ts';
import { phaseNames, type PhaseRow, phaseSegments, phasesIn } from '../content/phase-text.ts';
import { key, painted } from './chart.ts';

/** Draws a stacked bar for each row, all on the same scale. */
export function phaseBars(rows: readonly PhaseRow[]): readonly Markup[] {
  const longestMs = Math.max(...rows.map(({ totalMs }) => totalMs));
  return rows.map((row) => {
    const segments = phaseSegments(row, longestMs).map(
      ({ phase, x, width, text }) =>
        markup`<rect ${painted(phaseColors[phase])} x="${x}" width="${width}" height="14" fill="currentColor"><title>${text}</title></rect>`,
    );
    return markup`<svg aria-hidden="true" width="100%" height="14">${segments}</svg>`;
  });
}

export const phaseLegend = (rows: readonly PhaseRow[]): Markup =>
  markup`<p class="legend">${phasesIn(rows).map((phase) => key(phaseNames[phase], phaseColors[phase]))}</p>`;
