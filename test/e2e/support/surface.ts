import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:http';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as z from 'zod';
import { TestCluster } from './cluster.ts';
import { run } from './tutti.ts';

/** Everything that programs and scripts of users can refer to by name. */
export interface Surface {
  /** "run --json" and the like. */
  readonly commands: readonly string[];
  /** Environment variables, with the flag if there is one. */
  readonly settings: readonly string[];
  /** What `tutti/consensus` exports, types included. */
  readonly exports: readonly string[];
  /** "GET /result run.id" for each property of an answer. */
  readonly fields: readonly string[];
  /** "run.label" for each field that a result can have, and also "run.id required" if it is not optional. */
  readonly result: readonly string[];
  /** The codes of findings, and "sent_late requests" for each figure. */
  readonly findings: readonly string[];
  /** "tutti_requests_total{region}" for each label. */
  readonly metrics: readonly string[];
}

const commands = [
  ...'run init import try validate capacity runs report compare kube submit watch status stop result reload'.split(' '),
  ...'node cluster api-server scale restart credentials recover example completion'.split(' '),
];
const reading = ['/health', '/health/cluster', '/ready', '/run', '/result'];
/** A pause of the machine adds these to the result of one run and not the other, so only the schema can vouch for them. */
const afterPause =
  /^GET \/result (findings\[\]|verdict\.(notes|limitedBy)|tooShortFor|slowdowns|stalls|episodes|gravestEpisode)/;

/** Collects the surface of a tutti in whose tree `program` is node/bin/tutti. */
export async function surfaceOf(program: string): Promise<Surface> {
  const source = join(dirname(program), '../src');
  const settings = await exportOf<Record<string, { readonly env: string; readonly flag: string | null }>>(
    join(source, 'settings/schema.ts'),
    'settings',
  );
  const result = await exportOf<z.ZodType>(join(source, 'load/result/schema/result-shape.ts'), 'resultShape');
  const findingsPage = await exportOf<() => string>(
    join(source, '../../scripts/lib/pages/findings.ts'),
    'findingsPage',
  );
  return {
    commands: (await Promise.all(commands.map((command) => flagsOf(program, command)))).flat().sort(),
    settings: Object.values(settings)
      .map(({ env, flag }) => `${env} ${flag ?? ''}`.trim())
      .sort(),
    exports: exportsOf(readFileSync(join(source, 'consensus/index.ts'), 'utf8')),
    result: fieldsOf(z.toJSONSchema(result, { unrepresentable: 'any', cycles: 'throw' })),
    findings: findingsOf(findingsPage()),
    ...(await answersOf(program)),
  };
}

async function exportOf<Value>(file: string, name: string): Promise<Value> {
  return ((await import(pathToFileURL(file).href)) as Record<string, Value>)[name]!;
}

function fieldsOf(schema: z.core.JSONSchema.JSONSchema, path = ''): readonly string[] {
  const { properties = {}, required = [], items, additionalProperties, anyOf = [], oneOf = [] } = schema;
  const inner = (part: unknown, at: string): readonly string[] =>
    typeof part === 'object' ? fieldsOf(part as typeof schema, at) : [];
  const own = Object.entries(properties).flatMap(([name, field]) => {
    const below = path === '' ? name : `${path}.${name}`;
    return [below, ...(required.includes(name) ? [`${below} required`] : []), ...inner(field, below)];
  });
  const variants = [...anyOf, ...oneOf].flatMap((variant) => inner(variant, path));
  return [...own, ...variants, ...inner(items, `${path}[]`), ...inner(additionalProperties, `${path}.*`)];
}

/** Each row of the page's tables begins with a code, and ends with its figures. */
function findingsOf(page: string): readonly string[] {
  const rows = page.slice(page.indexOf('\n## ')).matchAll(/^\| `(\w+)` .*\|(.*)\|$/gm);
  return [...rows].flatMap(([, code, figures]) => [
    code!,
    ...(figures!.match(/\w+/g) ?? []).map((figure) => `${code} ${figure}`),
  ]);
}

async function flagsOf(program: string, command: string): Promise<readonly string[]> {
  const { code, stdout } = await run(program, [command, '--help']);
  if (code !== 0) return [];
  return [command, ...[...stdout.matchAll(/^ {2}(?:-\w, )?(--[\w-]+)/gm)].map(([, flag]) => `${command} ${flag}`)];
}

function exportsOf(index: string): readonly string[] {
  const lists = [...index.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].map(([, names]) => names!.split(','));
  return lists
    .flat()
    .map((name) => name.trim())
    .filter((name) => name !== '')
    .sort();
}

/** One node runs a plan whose second step fails, so that the answers and metrics have all their parts. */
async function answersOf(program: string): Promise<Pick<Surface, 'fields' | 'metrics'>> {
  const target = createServer(({ url }, response) => {
    response.statusCode = url === '/missing' ? 404 : 200;
    response.end('{"id":1}');
  });
  await once(target.listen(0, '127.0.0.1'), 'listening');
  const cluster = await TestCluster.prepare(1);
  try {
    cluster.startNode('a', {}, {}, program);
    await cluster.formed();
    await cluster.submit(planFor((target.address() as AddressInfo).port), 'surface');
    await cluster.runReaches('finished');
    const fields = await Promise.all(
      reading.map(async (path) => propertiesOf(await cluster.client.get(path)).map((name) => `GET ${path} ${name}`)),
    );
    const metrics = await (await fetch(`http://${cluster.member('a').api}/metrics`)).text();
    return {
      fields: [...new Set(fields.flat())].filter((name) => !afterPause.test(name)).sort(),
      metrics: metricsOf(metrics),
    };
  } finally {
    await cluster.stop();
    target.closeAllConnections();
    target.close();
  }
}

const planFor = (port: number): string => `
version: "1.0"
config: { baseUrl: "http://127.0.0.1:${port}", duration: 2s }
load: { model: rps, target: 10 }
scenarios:
  - name: s
    steps:
      - request: { method: GET, path: /found }
        assertions: [{ type: jsonPath, path: $.id, expected: "1" }]
      - request: { method: GET, path: /missing }
`;

/** Every path of names to a value; the elements of a list are one. */
function propertiesOf(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((each) => propertiesOf(each, `${path}[]`));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, each]) => {
    const below = path === '' ? name : `${path}.${name}`;
    return [below, ...propertiesOf(each, below)];
  });
}

function metricsOf(text: string): readonly string[] {
  const samples = [...text.matchAll(/^(\w+)(?:\{(.*)\})? /gm)];
  const names = samples.flatMap(([, name, labels]) => [
    name!,
    ...[...(labels ?? '').matchAll(/(\w+)="/g)].map(([, label]) => `${name}{${label}}`),
  ]);
  return [...new Set(names)].sort();
}
