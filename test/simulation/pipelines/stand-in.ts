import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { Command } from 'commander';
import { onTestFinished, vi } from 'vitest';
import {
  addFileOption,
  checkOutputFiles,
  exitCodeOfError,
  type OutputFlags,
  printReport,
} from '../../../node/src/cli/output.ts';
import { loadPlan } from '../../../node/src/cli/plan/plan-file.ts';
import {
  addBaselineOption,
  type BaselineOptions,
  withBaseline,
} from '../../../node/src/cli/results/baseline-option.ts';
import { compare } from '../../../node/src/cli/results/compare.ts';
import { TuttiError } from '../../../node/src/lib/errors.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { fingerprintOf } from '../../../node/src/load/judge/baseline/index.ts';
import { exitCodeOf } from '../../../node/src/load/judgement.ts';
import { runAgainst, type Site } from '../../unit/load/generator/simulated-site.ts';

/** Sends its folder and its arguments, and gets the exit code and then the output. */
const scriptFor = (port: number): string => `#!/usr/bin/env bash
exec 3<> /dev/tcp/127.0.0.1/${port}
IFS=$'\\t'
printf '%s\\t%s\\n' "$PWD" "$*" >&3
read -r code <&3
cat <&3
exit "$code"
`;

/** A `tutti` whose `run` and `compare` are the real code in this process, with a simulated site. It serves one job at a time. */
export class StandIn {
  site: Site = { responseMs: () => 1 };
  /** How many runs have sent load. */
  runs = 0;
  readonly #folder = mkdtempSync(join(tmpdir(), 'tutti-stand-in-'));
  readonly path = `${this.#folder}${delimiter}${process.env.PATH ?? ''}`;

  /** It stops when the test ends. */
  static async start(): Promise<StandIn> {
    const standIn = new StandIn();
    const server = createServer((socket) => {
      createInterface(socket).once('line', (line) => void standIn.#answer(line).then((text) => socket.end(text)));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    writeFileSync(join(standIn.#folder, 'tutti'), scriptFor((server.address() as AddressInfo).port), { mode: 0o755 });
    onTestFinished(() => {
      server.close();
      rmSync(standIn.#folder, { recursive: true });
    });
    return standIn;
  }

  async #answer(line: string): Promise<string> {
    const [folder, ...args] = line.split('\t');
    const printed: string[] = [];
    const spies = (['log', 'error'] as const).map((name) =>
      vi.spyOn(console, name).mockImplementation((text: string) => void printed.push(text)),
    );
    const code = await this.#execute(folder!, args).catch((thrown: unknown) => {
      const error = TuttiError.from(thrown);
      printed.push(error.message);
      return exitCodeOfError[error.code] ?? 1;
    });
    for (const spy of spies) spy.mockRestore();
    return [code, ...printed, ''].join('\n');
  }

  async #execute(folder: string, [name, ...args]: readonly string[]): Promise<number> {
    const command = addBaselineOption(addFileOption(new Command().exitOverride().argument('<files...>'), ''));
    const given = command.parse(args, { from: 'user' }).opts<BaselineOptions & OutputFlags>();
    const inFolder = (path: string): string => resolve(folder, path);
    const [[first, second], out] = [command.args.map(inFolder), given.out?.map(inFolder) ?? []];
    if (name === 'compare') return compare(first, second, { out }).then(() => 0);
    if (name !== 'run') throw new Error(`the stand-in has no command ${name!}`);
    const options = { ...given, ...(given.baseline !== undefined && { baseline: inFolder(given.baseline) }) };
    const use = { history: 'machine', regions: ['local'] } as const;
    const { plan, text } = await withBaseline(await loadPlan(first!), options, use);
    await checkOutputFiles(out);
    const input = runAgainst(this.site, { ...plan, fingerprint: fingerprintOf(plan) }).reportInput();
    const startedAt = new Date(Date.UTC(2027, 0, 1, ++this.runs)).toISOString();
    const report = buildReport({ ...input, run: { ...input.run, id: `run-${this.runs}`, startedAt } });
    await printReport(report, { out, plan: { text } });
    return exitCodeOf(report);
  }
}
