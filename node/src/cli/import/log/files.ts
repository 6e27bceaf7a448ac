import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, extname, join } from 'node:path';
import type { Scratch } from '../../../import/log/sorter.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { visibleText } from '../../../lib/escape/terminal.ts';
import { commitDraft } from '../../../lib/files/replace-file.ts';
import { orNull } from '../../../lib/or-null.ts';
import { checkReplaceable, writing } from '../out-file.ts';

const wrongFile = (path: string, problem: string): Error =>
  new TuttiError('SETTINGS_INVALID', `${visibleText(path)} ${problem}`);

/** Tells files apart, whatever links lead to them. A file that cannot be found is reported when it is opened. */
function identityOf(path: string): string {
  const found = orNull(() => (path === '-' ? fs.fstatSync(0, { bigint: true }) : fs.statSync(path, { bigint: true })));
  return found?.ino ? `${found.dev}:${found.ino}` : path;
}

/** Returns the path of the data file. Throws if it or the plan must not or cannot be written, or an input is repeated. */
export function checkFiles(inputs: readonly string[], out: string, force = false): string {
  const identities = inputs.map(identityOf);
  const repeated = inputs.find((_, at) => identities.indexOf(identities[at]!) < at);
  if (repeated !== undefined) throw wrongFile(repeated, 'is given twice, which would double its load; give it once');
  const data = `${out.slice(0, out.length - extname(out).length)}.csv`;
  if (data.toLowerCase() === out.toLowerCase() || identityOf(data) === identityOf(out))
    throw wrongFile(out, 'would be both the plan and its data file; write, for example, --out plan.yaml');
  for (const path of [out, data]) {
    if (identities.includes(identityOf(path))) throw wrongFile(path, 'is the log itself; choose another --out');
    const found = writing(path, () => fs.statSync(path, { throwIfNoEntry: false }));
    if (found?.isFile() === false) throw wrongFile(path, 'is not a file; choose another --out');
    checkReplaceable(path, force);
    writing(path, () => fs.accessSync(found ? path : dirname(path), fs.constants.W_OK));
  }
  return data;
}

/** Opens a temporary file and removes its name at once. So nobody else can read it, and it ends with this process. */
export function openScratch(): Scratch & { close(): void } {
  const what = `a temporary file in ${tmpdir()} (TMPDIR chooses another folder)`;
  const path = join(tmpdir(), `tutti-import-${randomUUID()}`);
  const file = writing(what, () => fs.openSync(path, 'ax+', 0o600));
  fs.unlinkSync(path);
  return {
    append: (bytes) => writing(what, () => fs.writeFileSync(file, bytes)),
    read(bytes, position) {
      if (fs.readSync(file, bytes, 0, bytes.length, position) < bytes.length)
        throw new TuttiError('OUTPUT_FAILED', `cannot read back ${what}`);
    },
    close: () => fs.closeSync(file),
  };
}

/** A file that is written in a private folder beside its place, and moved there only when all has worked. */
export class StagedFile {
  readonly #path: string;
  readonly #folder: string;
  readonly #staged: string;

  constructor(path: string) {
    this.#path = fs.existsSync(path) ? fs.realpathSync(path) : path;
    this.#folder = join(dirname(this.#path), `.tutti-import-${randomUUID()}`);
    this.#staged = join(this.#folder, 'file');
  }

  append(text: string): void {
    writing(this.#path, () => {
      fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      fs.appendFileSync(this.#staged, text);
    });
  }

  /** A file that is replaced keeps its permissions. */
  commit(): void {
    writing(this.#path, () => {
      fs.appendFileSync(this.#staged, '', { flush: true });
      if (fs.existsSync(this.#path)) fs.chmodSync(this.#staged, fs.statSync(this.#path).mode);
      commitDraft(this.#staged, this.#path);
    });
  }

  cleanUp(): void {
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
