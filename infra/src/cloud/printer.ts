import { type Progress, withLevel } from '../../../node/src/lib/progress.ts';
import { wantsColor } from '../../../node/src/for-infra/commands.ts';

type Color = 'green' | 'yellow' | 'red' | 'dim';

/** Prints progress to stderr, and the result of a command to stdout. */
export interface Printer {
  /** Whether `--json` was given. */
  readonly json: boolean;
  readonly progress: Progress;
  /** Prints the lines or, with `--json`, only the value. */
  readonly result: (value: object, lines: () => readonly string[]) => void;
  readonly paint: (colour: Color, text: string) => string;
}

const codes: Readonly<Record<Color, number>> = { green: 32, yellow: 33, red: 31, dim: 2 };

export function createPrinter(out: NodeJS.WriteStream, progress: NodeJS.WriteStream, json: boolean): Printer {
  return {
    json,
    progress: (...line) => progress.write(`${withLevel(...line)}\n`),
    result: (value, lines) => out.write(json ? `${JSON.stringify(value, null, 2)}\n` : `${lines().join('\n')}\n`),
    paint: (colour, text) => (!json && wantsColor(out) ? `\x1b[${codes[colour]}m${text}\x1b[0m` : text),
  };
}
