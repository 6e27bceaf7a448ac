import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { outputsSchema } from '../../../infra/src/outputs.ts';
import { type Graph, graphOf } from './mock-engine.ts';
import { built, image, three, valuesOf } from './stack.ts';

describe('the entry point', () => {
  /** Runs the program. `refused` receives what it throws, which the SDK would turn into an unhandled rejection. */
  const run = (config: Record<string, string>, refused?: (error: unknown) => void): Promise<Graph> => {
    vi.resetModules();
    // This skips the checks. The program cannot look for its bucket either, because the mock engine gives it no token.
    vi.stubEnv('TUTTI_CLOUD_COMMAND', 'true');
    onTestFinished(() => void vi.unstubAllEnvs());
    const own = Object.fromEntries(Object.entries(config).map(([key, value]) => [`tutti:${key}`, value]));
    const program = (): Promise<object> =>
      import('../../../infra/index.ts').catch((error: unknown) => {
        if (refused === undefined) throw error;
        refused(error);
        return {};
      });
    return graphOf(program, { config: { 'gcp:project': 'my-project', 'other:key': 'x', ...own } });
  };
  const planFile = fileURLToPath(new URL('../../../examples/minimal.yaml', import.meta.url));

  it('reads the configuration, uploads the plan file unchanged, and exports the outputs', async () => {
    const { resources, outputs } = await run({ ...built, ...valuesOf(three), plan: planFile });
    const object = resources.find(({ name }) => name === 'tutti-dev-config-plan')!;
    expect(JSON.stringify(object.inputs.content)).toContain(JSON.stringify(readFileSync(planFile, 'utf8')));
    expect(Object.keys(outputs).sort()).toEqual(Object.keys(outputsSchema.omit({ component: true }).shape).sort());
    expect(outputs.plan).toBe('gs://my-project-tutti-dev-config/plan.yaml');
  });

  it.each<[string, Record<string, string>, string]>([
    [
      'an unsupported option',
      {
        ...valuesOf(three),
        plan: planFile,
        deploy: JSON.stringify({ kind: 'image', image: image.replace('ghcr.io', 'us-docker.pkg.dev') }),
      },
      'tutti:deploy: ',
    ],
    ['a missing plan file', { ...built, ...valuesOf(three), plan: 'none.yaml' }, 'tutti:plan: none.yaml: cannot'],
    ['missing configuration', {}, 'tutti:regions: is required'],
    [
      'an invalid plan',
      { ...built, ...valuesOf(three), plan: fileURLToPath(new URL('../../../docker-compose.yml', import.meta.url)) },
      'tutti:plan: ',
    ],
  ])('reports %s without a stack trace, and declares no resources', async (_, config, message) => {
    const { RunError } = await import('@pulumi/pulumi');
    let reason: unknown = null;
    const { resources } = await run(config, (error) => (reason = error));
    expect(resources.filter(({ type }) => type !== 'tutti:index:LoadTest')).toEqual([]);
    expect(reason).toBeInstanceOf(RunError);
    expect((reason as Error).message).toContain(message);
  });
});
