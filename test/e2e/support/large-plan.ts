import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect } from 'vitest';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';

const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex');
const note = (id: number | string): string => `n;${id}`.padEnd(100, 'x');

/** The first two are just too large to travel with a plan. */
export const filesOfPlan = {
  'data/users.csv': `id;note\n${Array.from({ length: 40_000 }, (_row, id) => `${id};"${note(id)}"\n`).join('')}`,
  'video.bin': Array.from({ length: 66_000 }, (_piece, index) => sha256(String(index))).join(''),
  'small.txt': 'hello',
};

/** Users wait for a starved generator, whereas a short rate can pass without one iteration. */
const iterationsOfRun = 6;

/** A plan with large files, and the target that notes what it receives. */
export interface LargePlan {
  readonly text: string;
  /** Writes the plan and its files, and returns the path of the plan. */
  writeTo(folder: string): string;
  /** Expects that since the last call, each iteration has sent a row of its own and the exact files. */
  expectReceived(iterations: number | RunReport): void;
  close(): void;
}

export async function startLargePlan(): Promise<LargePlan> {
  const received: { readonly url: URL; readonly sent: string }[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const url = new URL(request.url!, 'http://target');
      const type = request.headers['content-type'] ?? '';
      const parts = type.startsWith('multipart/') ? partsOf(body, type) : [body];
      received.push({ url, sent: `${request.method} ${url.pathname} ${parts.map(sha256).join()}` });
      const next = { '/old': [307, '/new'], '/form': [303, '/done'] }[url.pathname] as [number, string] | undefined;
      response.writeHead(next?.[0] ?? 200, next && { location: next[1], 'set-cookie': 'a=b' }).end();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const text = `
version: "1.0"
config: { baseUrl: "http://127.0.0.1:${(server.address() as AddressInfo).port}" }
load: { model: concurrent, users: 2, iterations: ${iterationsOfRun} }
scenarios:
  - name: upload
    dataFile: { path: ./data/users.csv, strategy: unique }
    steps:
      - request: { method: PUT, path: /old, queryParams: { id: "\${id}", note: "\${note}" }, bodyFile: video.bin }
      - request:
          method: POST
          path: /form
          multipart: [{ name: video, file: ./video.bin }, { name: text, file: small.txt }]
`;
  return {
    text,
    writeTo(folder) {
      mkdirSync(join(folder, 'data'), { recursive: true });
      for (const [path, content] of Object.entries({ ...filesOfPlan, 'plan.yaml': text }))
        writeFileSync(join(folder, path), content);
      return join(folder, 'plan.yaml');
    },
    expectReceived(run) {
      const iterations = typeof run === 'number' ? run : run.books.fired;
      expect(iterations, JSON.stringify(typeof run === 'number' ? run : [run.run, run.books])).toBeGreaterThan(0);
      const all = received.splice(0);
      const video = sha256(filesOfPlan['video.bin']);
      const each = [
        `PUT /old ${video}`,
        `PUT /new ${video}`,
        `POST /form ${video},${sha256('hello')}`,
        `GET /done ${sha256('')}`,
      ];
      expect(all.map(({ sent }) => sent).sort()).toEqual(
        Array.from({ length: iterations }, () => each)
          .flat()
          .sort(),
      );
      const rows = all.filter(({ url }) => url.pathname === '/old').map(({ url }) => url.searchParams);
      expect(new Set(rows.map((row) => row.get('id'))).size).toBe(iterations);
      for (const row of rows) expect(row.get('note')).toBe(note(row.get('id')!));
    },
    close: () => server.close().closeAllConnections(),
  };
}

function partsOf(body: Buffer, type: string): string[] {
  const parts = `\r\n${body.toString()}`.split(`\r\n--${type.split('boundary=')[1]!}`).slice(1, -1);
  return parts.map((part) => part.slice(part.indexOf('\r\n\r\n') + 4));
}
