import { readFileSync } from 'node:fs';
import { Command } from 'commander';
import type { FastifyInstance } from 'fastify';
import { expect, it } from 'vitest';
import { type ApiServerParts, apiServerRoutes } from '../../../node/src/api-server/routes.ts';
import { addOtherCommands } from '../../../node/src/cli/other-commands.ts';
import { addRunCommands } from '../../../node/src/cli/run/run.ts';

// server/api/every-route.test.ts does the same for the routes of a node.
const benchmark = readFileSync('test/bench/calls/parts.ts', 'utf8');

const namesOf = (command: Command, name: string): readonly string[] =>
  command.commands.length === 0 ? [name] : command.commands.flatMap((each) => namesOf(each, `${name} ${each.name()}`));

it('the benchmark of calls has each command but those for Google Cloud, for a pod and for building an image', () => {
  const program = new Command('tutti');
  for (const add of [addRunCommands, addOtherCommands]) add(program);
  const lacking = namesOf(program, 'tutti').filter((name) => !new RegExp(`['\`]${name}[' ]`).test(benchmark));
  expect(lacking).toEqual(['tutti kube pod', 'tutti cloud', 'tutti credentials sync', 'tutti precompile']);
});

it('the benchmark of calls has each route of the api-server', () => {
  const routes: string[] = [];
  const server = new Proxy({} as FastifyInstance, {
    get: (_, method: string) => (path: unknown) =>
      typeof path === 'string' && routes.push(`${method.toUpperCase()} ${path}`),
  });
  apiServerRoutes(server, {} as ApiServerParts);
  expect(routes).toContain('GET /hosts');
  expect(routes.filter((route) => !benchmark.includes(`(server, '${route}'`))).toEqual([]);
});
