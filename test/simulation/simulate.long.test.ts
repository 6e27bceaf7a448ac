import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readFlags } from './by-flags.ts';

function start(program: string, flags: readonly string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [join(import.meta.dirname, program), ...flags], { encoding: 'utf8' });
}

describe('npm run simulate', () => {
  it('reports what it did, and exits with 0', () => {
    const { status, stdout } = start('simulate.ts', ['--seeds', '1', '--from', '3']);
    expect(stdout).toMatch(/1 seeds from 3: \d+ steps, \d+ entries committed.*, \d+ ms a seed\n$/);
    expect(status).toBe(0);
  });

  it('also runs whole members', () => {
    const { status, stdout } = start('simulate.ts', ['--whole', '--seeds', '1', '--from', '3']);
    expect(stdout).toMatch(/^1 seeds of whole members from 3: .*acknowledged \d\d/);
    expect(status).toBe(0);
  });

  it('reports invalid flags and the correct usage, and exits with 2', () => {
    const { status, stdout, stderr } = start('simulate.ts', ['--seeds', '0']);
    expect([status, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(/^--seeds and --from are whole numbers above 0.*\n\nnpm run simulate -- \[--seeds/);
  });

  it.each([[['--seeds', 'many']], [['--from', '1.5']], [['--hole', '--from=1']], [['--whole', '--mutants', 'E2']]])(
    'does not take %j for a run in which nothing was found',
    (flags) => {
      expect(() => readFlags(flags)).toThrow(TypeError);
    },
  );

  it('stops at the first failing seed, with exit code 1 and the command that replays it', () => {
    const { status, stdout, stderr } = start('simulate-mutant.ts', ['--seeds', '5']);
    expect([status, stdout]).toEqual([1, '']);
    expect(stderr).toMatch(/^seed \d+: SafetyViolation: promise is durable/);
    const [, replayed] = /\nreplay: npm run simulate -- (.+)\n$/.exec(stderr)!;
    expect(start('simulate-mutant.ts', replayed!.split(' '))).toMatchObject({ status: 1, stderr });
  });
});
