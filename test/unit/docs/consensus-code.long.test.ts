import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';

const root = join(import.meta.dirname, '../../..');

/** What the pieces of code leave to the reader. */
const known = `
type Library = typeof import('tutti/consensus');
type ResultForm<Result> = import('tutti/consensus').ResultForm<Result>;
type Options = import('tutti/consensus').MemberOptions<string>;
declare const defaultSessionLimits: Library['defaultSessionLimits'];
declare const createDiscovery: Library['createDiscovery'];
declare const secret: string;
declare const knownLeader: Library['knownLeader'];
declare const openMember: Library['openMember'];
declare const recoverMember: Library['recoverMember'];
declare const dataDirectory: string;
declare const stateMachine: typeof store;
declare const Sessions: Library['Sessions'];
declare const member: import('tutti/consensus').Consensus<string>;
declare const leader: typeof member;
declare const store: import('tutti/consensus').StateMachine<string> & { get(key: string): string };
declare const [body, command]: Uint8Array[];
declare const nodes: string;
declare const report: (error: unknown) => void;
declare const first: Omit<Options, 'stateMachine'>;
declare const last: Pick<Options, 'dataDirectory' | 'stateMachine'>;
`;

let directory: string;
beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), 'tutti-code-'))));
afterEach(() => rm(directory, { recursive: true }));

/** Three dots stand for what is the reader's own, and methods for those of a state machine. */
function completed(code: string): string {
  const whole = code
    .replaceAll('{ ...,', '{ ...first,')
    .replaceAll(', ... }', ', ...last }')
    .replaceAll('=> ...', '=> body');
  return /^snapshot\(/m.test(whole) ? `export class Machine { value = 0;\n${whole}}` : `${whole}\nexport {};`;
}

/** What the compiler says of all of it, against the sources: test/e2e/install.long.test.ts has the published types. */
async function complaintsAbout(page: string): Promise<string> {
  const blocks = [...page.matchAll(/^```(?:ts)?\n(.*?)^```/gms)].map((match) => match[1]!);
  const code = blocks.filter((block) => /;( +\/\/.*)?$/m.test(block));
  expect(code.length).toBeGreaterThan(7);
  await Promise.all(code.map((block, at) => writeFile(join(directory, `${at}.mts`), completed(block))));
  await writeFile(join(directory, 'known.d.ts'), known);
  const compilerOptions = {
    strict: true,
    target: 'es2024',
    module: 'nodenext',
    allowImportingTsExtensions: true,
    noEmit: true,
    skipLibCheck: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
    paths: { 'tutti/consensus': [join(root, 'node/src/consensus/index.ts')] },
  };
  await writeFile(join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const compiler = join(root, 'node_modules/typescript-native/bin/tsc');
  const compiled = promisify(execFile)(process.execPath, [compiler, '-p', directory]);
  return compiled.then(
    () => '',
    (error: unknown) => (error as { readonly stdout: string }).stdout || String(error),
  );
}

it('the code of the guide and the reference of the consensus compiles', async () => {
  const pages = ['docs/consensus/README.md', 'docs/consensus/reference.md', 'docs/consensus/discovery.md'].map((page) =>
    readFile(join(root, page), 'utf8'),
  );
  expect(await complaintsAbout((await Promise.all(pages)).join('\n'))).toBe('');
});
