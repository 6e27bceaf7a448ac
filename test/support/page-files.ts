import { posix } from 'node:path';

/**
 * Fetches the live page and everything that it names or imports, without a browser. Returns the texts by path, and
 * rejects if one is missing.
 */
export async function fetchPage(origin: string): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  const add = async (path: string): Promise<void> => {
    if (files.has(path)) return;
    const response = await fetch(origin + path);
    const text = await response.text();
    if (!response.ok) throw new Error(`GET ${path}: ${response.status} ${text}`);
    files.set(path, text);
    for (const [, named] of path === '/' ? text.matchAll(/(?:href|src)="([^"]+)"/g) : []) await add(named!);
    for (const [, name] of text.matchAll(/^(?:import|export)\b[^;'"]*?\bfrom ?['"]([^'"]+)['"]/gm)) {
      const { imports } = JSON.parse(/"importmap">(.*?)</.exec(files.get('/')!)![1]!) as ImportMap;
      const imported = name!.startsWith('.') ? posix.join(path, '..', name!) : imports[name!];
      if (imported === undefined) throw new Error(`${path} imports ${name!}, which a browser does not have`);
      await add(imported);
    }
  };
  await add('/');
  return files;
}

interface ImportMap {
  readonly imports: Readonly<Record<string, string>>;
}
