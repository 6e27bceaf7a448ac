import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { availableOrSkip } from '../support/available.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { prompt, Terminal } from './support/terminal.ts';
import { byDepth } from '../support/depth.ts';

const shells = {
  bash: { flags: ['--norc'], setUp: 'source <(tutti completion bash)' },
  zsh: { flags: ['-f'], setUp: 'bindkey -e; autoload compinit; compinit -u -D; source <(tutti completion zsh)' },
  fish: {
    flags: ['--no-config', '--private', '-C', `function fish_prompt; echo '${prompt} '; end`],
    setUp: 'set fish_autosuggestion_enabled 0; tutti completion fish | source',
  },
} as const;

/** What the user types, with a Tab at each |, and what the line holds then. Each Tab starts the program. */
const cases = [
  ['tutti wat|--tok|my|', 'tutti watch --token-file my-plan.yaml'],
  ['tutti run --rate 5 my|', 'tutti run --rate 5 my-plan.yaml'],
  ['tutti result --out=my|', 'tutti result --out=my-plan.yaml'],
  ['tutti clu|tra|--pat|', 'tutti cluster transfer --patience'],
  ['tutti completion z|', 'tutti completion zsh'],
  ['tutti node --insecure=f|', 'tutti node --insecure=false'],
  ['tutti node --storage lm|--timings=w|', 'tutti node --storage lmdb --timings=wan'],
  ['tutti node --config-file=my|', 'tutti node --config-file=my-plan.yaml'],
  ['tutti status --node my|', 'tutti status --node my'],
  ['tutti preco|', 'tutti preco'],
] as const;

it.for(['bash', 'zsh', 'fish'] as const)('%s completes commands, options, values and files', async (name, context) => {
  const { flags, setUp } = shells[name];
  const program = await availableOrSkip(context, () => findDebianProgram(name, name));
  const terminal = await Terminal.open(context, 120, 50, ['env', `PS1=${prompt} `, 'HISTFILE=', program, ...flags]);
  writeFileSync(join(terminal.directory, 'my-plan.yaml'), '');
  await terminal.press(`${setUp}; echo loaded`, 'Enter');
  await terminal.shows(new RegExp(`^loaded\\n${prompt}`, 'm'));
  for (const [index, [typed, expected]] of cases.slice(0, byDepth({ all: 3, soak: cases.length })).entries()) {
    await terminal.press(typed.replaceAll('|', '\t'), 'C-a', `echo line${index} `, 'Enter');
    const printed = new RegExp(`^line${index} (.*)\\n${prompt}`, 'm');
    expect(printed.exec(await terminal.shows(printed))![1]).toBe(expected);
  }
});
