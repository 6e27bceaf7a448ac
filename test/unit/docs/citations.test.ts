import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';

const records = readdirSync('docs/adr').map((name) => Number.parseInt(name, 10));

/** The pages and decision records that a source file names and that are not in the repository. */
function deadCitations(file: string, text: string): readonly string[] {
  const comments = [...text.matchAll(/(?:^\s*(?:\/\*|\*|#)|(?:^|\s)\/\/ ).*$/gm)].map(([line]) => line).join('\n');
  const pages = [...comments.matchAll(/[\w./-]+\.md\b/g)].map(([path]) => path);
  const cited = [...comments.matchAll(/\bADRs? (\d+)/g)].map(([, number]) => Number(number));
  return [
    ...pages.filter((path) => !existsSync(path) && !existsSync(join(dirname(file), path))),
    ...cited.filter((number) => !records.includes(number)).map((number) => `ADR ${number}`),
  ];
}

describe('comments', () => {
  // This needs git, and a clone.
  it('cite only pages and decision records of this repository', { tags: 'long' }, () => {
    const files = execFileSync('git', ['ls-files', '*.ts', '*.mjs', '*.sh', '*.yml', '*.proto'], { encoding: 'utf8' });
    const dead = files
      .split('\n')
      .filter((file) => file !== '' && existsSync(file))
      .flatMap((file) => deadCitations(file, readFileSync(file, 'utf8')).map((cited) => `${file}: ${cited}`));
    expect(dead).toEqual([]);
  });

  it('that cite something else are found', () => {
    const [page, record] = ['none.md', 'ADR 9999'];
    const text = [
      `// docs/reference/plan.md, ${page}`,
      `const page = 'other.md'; // and ${record}`,
      '/** ADR 2 */',
    ].join('\n');
    expect(deadCitations('node/src/cli/main.ts', text)).toEqual([page, record]);
  });
});
