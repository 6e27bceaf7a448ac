import { execFile, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';

const launcher = join(import.meta.dirname, '../../../node/bin/tutti');
// Ends the process before the program starts, and prints how it was started.
const say = 'data:text/javascript,process.stdout.write(process.env.UV_THREADPOOL_SIZE);process.exit()';

async function poolSize(set: Record<string, string>): Promise<string> {
  const env: NodeJS.ProcessEnv = { ...process.env, NODE_OPTIONS: `--import=${say}`, ...set };
  if (set['UV_THREADPOOL_SIZE'] === undefined) delete env['UV_THREADPOOL_SIZE'];
  const { stdout } = await promisify(execFile)(launcher, [], { env });
  return stdout;
}

describe('the launcher', () => {
  it('starts more threads for the disk than a few hanging name lookups can block', async () => {
    expect(await poolSize({})).toBe('16');
  });

  it('keeps the number of threads that the user has set', async () => {
    expect(await poolSize({ UV_THREADPOOL_SIZE: '6' })).toBe('6');
  });

  describe('where only the system has Node.js', () => {
    const directory = mkdtempSync(join(tmpdir(), 'tutti-launcher-'));
    afterAll(() => rmSync(directory, { recursive: true }));

    /**
     * Returns the exit code and the output of the launcher for one program, with a `node` on the PATH that only prints
     * its version and its arguments.
     */
    const startedOn = (version: string, main: string): { readonly status: number | null; readonly text: string } => {
      const alone = mkdtempSync(join(directory, 'app-'));
      for (const file of ['bin/tutti', main]) mkdirSync(join(alone, dirname(file)), { recursive: true });
      copyFileSync(launcher, join(alone, 'bin/tutti'));
      writeFileSync(join(alone, main), '');
      const node = `#!/bin/sh\ncase $1 in --version) ${version === 'none' ? 'exit 127' : `echo ${version}`} ;; *) echo "runs $*" ;; esac\n`;
      writeFileSync(join(directory, 'node'), node, { mode: 0o755 });
      const env = { PATH: `${directory}:/usr/bin:/bin` };
      const { status, stdout, stderr } = spawnSync(join(alone, 'bin/tutti'), ['node'], { env, encoding: 'utf8' });
      return { status, text: stdout + stderr };
    };

    const source = 'src/cli/main.ts';
    const compiled = 'dist/cli/main.js';

    it.each([
      ...['v22.18.0', 'v22.20.1', 'v23.6.0', 'v23.11.1', 'v24.11.1', 'v30.1.0'].map((version) => ({
        version,
        main: source,
      })),
      ...['v20.20.0', 'v22.3.0', 'v22.12.0', 'v24.0.0', 'v30.1.0'].map((version) => ({ version, main: compiled })),
    ])('$version is new enough for $main', ({ version, main }) => {
      const { status, text } = startedOn(version, main);
      expect(text).toMatch(/^runs --/);
      expect(text.endsWith(`${main} node\n`)).toBe(true);
      expect(status).toBe(0);
    });

    it.each([
      ...['v22.17.9', 'v22.2.0', 'v23.5.0', 'v20.19.0', 'v9.9.9', 'none'].map((version) => ({
        version,
        main: source,
        needed: '22.18',
      })),
      ...['v22.2.0', 'v21.7.3', 'v20.19.0', 'v18.20.8', 'v9.9.9', 'none'].map((version) => ({
        version,
        main: compiled,
        needed: '20.20, or 22.3 or later',
      })),
    ])('$version is too old for $main, and the launcher says so', ({ version, main, needed }) => {
      const { status, text } = startedOn(version, main);
      expect(text).toContain(needed);
      expect(status).toBe(1);
    });
  });
});
