import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { type Node, parse, type Literal, type TemplateLiteral } from 'acorn';
import { expect, it } from 'vitest';

// People paste commands into the zsh of a Mac, which differs from the sh and bash that our other tests type them into.

/** What an interactive zsh without settings misreads, unless it is in quotes of either kind. */
const unquotedTraps = {
  'a comment becomes arguments': /(^|\s)#/,
  'a pattern without a matching file is an error': /[?*]|\[\S/,
  'a remark in parentheses is a pattern': /\w {2,}\(/,
  'a word that begins with = names a program': /\s=\S/,
  'the variable is reserved': /(^|; |export )(status|path)=/,
};
/** What it misreads in double quotes too. */
const expandedTraps = {
  'jobs -p does not print bare process ids': /\bjobs -p/,
  '! recalls an earlier command': /![^\s=(]/,
  'a modifier or subscript follows the variable': /\$\w+(:[aAcehlPqQrstu]|\[)/,
};

/** Returns the reasons why zsh would not run the commands as sh does. */
function trapsIn(commands: string): readonly string[] {
  const quotes = /\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|\$\{[^}]*\}|\$[?!#*]|<<'(\w+)'[^]*?\n\1$/gm;
  const unquoted = commands.replaceAll(quotes, 'X');
  const expanded = commands.replaceAll(quotes, (text) => (text.startsWith('"') ? text : 'X'));
  const found = (traps: Readonly<Record<string, RegExp>>, text: string): readonly string[] =>
    Object.keys(traps).filter((reason) => text.split('\n').some((line) => traps[reason]!.test(line)));
  return [...found(unquotedTraps, unquoted), ...found(expandedTraps, expanded)];
}

const programs = 'tutti|np[mx]|pulumi|gcloud|docker|kubectl|helm|consul|nomad|curl|jq|echo|sudo|sysctl|ulimit';
const start = String.raw`(?:(?:${programs}|scripts/[\w-]+) |(?:export )?[A-Z_]+=)`;
/** A command begins a line, or follows a colon or a verb. It ends with its line, or where the sentence goes on. */
const inText = new RegExp(
  String.raw`(?<=^[# ]*|: |\x60|\b(?:run|with|use|as in) )${start}(?:\\\n|'[^'\n]*'|"[^"\n]*"|\.{3}|(?![,;.] )[^\x60\n])*`,
  'gm',
);
const commandsInText = (text: string): readonly string[] => text.match(inText) ?? [];

function commandsInPage(page: string): readonly string[] {
  const code = [...page.matchAll(/^ *```(\w*).*\n([^]*?)^ *```|`([^`]+)`/gm)];
  return code.flatMap(([, language = '', block, span]) =>
    /^(sh|bash|zsh|shell|console)$/.test(language) ? block! : commandsInText(block ?? span!.replaceAll('\n', ' ')),
  );
}

/** Returns the strings of a syntax tree, with X for each value that a template inserts. */
function stringsIn(node: unknown): readonly string[] {
  if (typeof node !== 'object' || node === null) return [];
  const { type } = node as Node;
  if (type === 'Literal') return [(node as Literal).value].filter((value) => typeof value === 'string');
  const inner = Object.values(node).flatMap(stringsIn);
  if (type !== 'TemplateLiteral') return inner;
  return [(node as TemplateLiteral).quasis.map(({ value }) => value.cooked).join('X'), ...inner];
}

function commandsInSource(source: string): readonly string[] {
  // Most files name no program, and parsing them all would take seconds.
  if (!new RegExp(`${start}|export \\$`).test(source)) return [];
  const tree = parse(stripTypeScriptTypes(source), { ecmaVersion: 'latest', sourceType: 'module' });
  return stringsIn(tree)
    .filter((text) => !text.startsWith('#!'))
    .flatMap(commandsInText);
}

const commandsInComments = (text: string): readonly string[] =>
  commandsInText((text.match(/(?<=^ *(?:#|\/\/)).*/gm) ?? []).join('\n'));

/** Readers replace the optional parts of a synopsis, as in `tutti run [options]` or `URL[,URL...]`. */
const withoutOptionalParts = (command: string): string =>
  command.replaceAll(/ \[[-a-zA-Z][^\]\n]*\]|\[,[A-Z]+\.{3}\]/g, '');

it.each([
  ['pages', ['*.md', '{docs,examples}/**/*.md'], commandsInPage, 'cd infra'],
  ['help and messages', ['{node/src,infra/src,scripts}/**/*.ts'], commandsInSource, 'export X=...'],
  [
    'comments of examples',
    ['examples/**/*.{yaml,yml,hcl,ts,service}', 'infra/*.yaml', 'docker-compose.yml', 'Dockerfile'],
    commandsInComments,
    'nomad job run',
  ],
])('the commands in %s can be pasted into zsh', { timeout: 60_000 }, (_, patterns, commandsIn, sample) => {
  const commands = globSync(patterns, { exclude: ['**/node_modules'] }).flatMap((file) =>
    commandsIn(readFileSync(file, 'utf8')).map((command) => ({ file, command: withoutOptionalParts(command) })),
  );
  expect(commands.map(({ command }) => command)).toContainEqual(expect.stringContaining(sample));
  expect(commands.flatMap(({ file, command }) => trapsIn(command).map((why) => `${file}: ${why}: ${command}`))).toEqual(
    [],
  );
});

it('nothing that we ship can download the unrelated package of our name', () => {
  const download = String.raw`(npx|npm (exec|x|install|i|add)|dlx|bunx)( -(-yes|y|g|-global|-))* tutti\b`;
  const found = spawnSync('git', ['grep', '-nE', download, '--', '.', ':!test'], { encoding: 'utf8' });
  expect([found.stdout, found.status]).toEqual(['', 1]);
});

it.each([
  ['npm ci # installs', "echo '# a' a#b ${a#b}"],
  ['curl http://a/?b', "curl 'http://a/?b'; echo $?"],
  ['pulumi config rm a[0]', '[ -f "a[0]" ]'],
  ['echo gs://a/*', 'echo "$a/*"'],
  ['npm ci   (in a clone)', 'npm ci && (cd a)'],
  ['[ a == b ]', '[ a = b ]'],
  ['kill $(jobs -p)', 'kill %1'],
  ['status=1', 'results=1'],
  ['echo "a!b"', "echo 'a!b' a!=b"],
  ['echo "$image:latest"', 'echo "${image}:latest"'],
])('%s is a trap, unlike %s', (bad, good) => {
  expect(trapsIn(bad)).toHaveLength(1);
  expect(trapsIn(good)).toEqual([]);
});
