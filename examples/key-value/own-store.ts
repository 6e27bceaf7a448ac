// Runs a member that keeps its state in SQLite. `node:sqlite` needs Node.js 22.13 or later.
import { DatabaseSync } from 'node:sqlite';
import { openMember, timingProfiles } from 'tutti/consensus';
import type { KeyValueStore } from 'tutti/consensus';

const [port = '7101', file = 'counter.sqlite'] = process.argv.slice(2);

const database = new DatabaseSync(file);
// Each commit is synced, and the first one locks the file against other processes.
database.exec('PRAGMA synchronous = EXTRA; PRAGMA locking_mode = EXCLUSIVE');
database.exec('CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value BLOB NOT NULL)');
const select = database.prepare('SELECT value FROM pairs WHERE key = ?');
const selectRange = database.prepare('SELECT key, value FROM pairs WHERE key >= ? AND key < ? ORDER BY key');
const replace = database.prepare('REPLACE INTO pairs VALUES (?, ?)');
const remove = database.prepare('DELETE FROM pairs WHERE key = ?');

const storage: KeyValueStore = {
  get: (key) => (select.get(key)?.value as Uint8Array | undefined) ?? null,
  set: (key, value) => void replace.run(key, value),
  delete: (key) => void remove.run(key),
  batch(changes) {
    database.exec('BEGIN');
    for (const [key, value] of changes) {
      if (value === null) remove.run(key);
      else replace.run(key, value);
    }
    // If a change throws, nothing is committed, and the member stops.
    database.exec('COMMIT');
  },
  range: (from, to) => selectRange.all(from, to).map((row) => [row.key as string, row.value as Uint8Array] as const),
};

let count = 0;
const stateMachine = { apply: (): number => (count += 1) };
// Heartbeats wait while SQLite writes, so the timeouts are generous.
const timings = timingProfiles.wan;
const member = await openMember({ id: 'a', nodes: `a=127.0.0.1:${port}`, storage, stateMachine, timings });
await new Promise<void>((resolve, reject) => {
  member.subscribe((event) => {
    if (event.kind === 'leadershipGained') resolve();
    if (event.kind === 'fatal') reject(event.error);
  });
});

const { result } = await member.propose(Buffer.from('count'));
console.log(`this is run ${result}`);
await member.close();
database.close();
