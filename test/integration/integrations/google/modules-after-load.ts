import { registerHooks } from 'node:module';
import { noCredentials } from '../../../../node/src/integrations/google/credentials.ts';
import { loadStorageClient } from '../../../../node/src/integrations/google/storage/client.ts';
import { readObject } from '../../../../node/src/integrations/google/storage/read-object.ts';
import { writeNewObject } from '../../../../node/src/integrations/google/storage/write-object.ts';

// Loads the client, reads and writes with it at the URL in the first argument, and prints the modules that were loaded
// before and after the client was ready.
let loaded: string[] = [];
registerHooks({
  load(url, context, nextLoad) {
    loaded.push(url);
    return nextLoad(url, context);
  },
});
const client = await loadStorageClient({ endpoint: new URL(process.argv[2]!), credentials: noCredentials });
const before = loaded;
loaded = [];
const { signal } = new AbortController();
await readObject({ client, bucket: 'plans', object: 'plan.yaml', maxBytes: 1_000 }, null, signal);
await writeNewObject(
  client,
  { bucket: 'results', object: 'run-1.json', content: '{}', contentType: 'application/json' },
  signal,
);
process.stdout.write(JSON.stringify({ before, after: loaded }));
