import { globSync, readFileSync } from 'node:fs';

/** The files that name the current version, each with the text that precedes it there. */
const places: readonly (readonly [files: string, before: RegExp])[] = [
  ['{.,node,infra,infra/policy}/package{,-lock}.json', /"name": "tutti(?:-\w+)?",\s+"version": "/],
  ['Dockerfile', /^ARG VERSION=/],
  ['examples/deploy/helm/Chart.yaml', /^(?:version|appVersion): /],
  // The names of archives and images.
  ['{README.md,docs/**/*.md,examples/{deploy,pipelines}/*.*}', /\btutti(?:-cloud)?[-:]/],
];

/** Returns the new text of each file under the working directory that must change for this version. Writes nothing. */
export function changesForVersion(version: string): ReadonlyMap<string, string> {
  const changes = new Map<string, string>();
  for (const [files, before] of places) {
    const pattern = new RegExp(String.raw`(?<=${before.source})\d+\.\d+\.\d+`, 'gm');
    for (const file of globSync(files)) {
      const text = readFileSync(file, 'utf8');
      const changed = text.replaceAll(pattern, version);
      if (changed !== text) changes.set(file, changed);
    }
  }
  return changes;
}
