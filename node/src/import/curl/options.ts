export type Option = readonly [name: string, value: string];

const longNames: Readonly<Record<string, string>> = {
  A: 'user-agent',
  b: 'cookie',
  d: 'data',
  e: 'referer',
  F: 'form',
  G: 'get',
  H: 'header',
  I: 'head',
  k: 'insecure',
  T: 'upload-file',
  u: 'user',
  X: 'request',
  g: 'globoff',
  L: 'location',
  x: 'proxy',
  m: 'max-time',
  E: 'cert',
};
/** The options that take a value, which must not be mistaken for the address. */
const takesValue = new RegExp(
  '^(?:[cCDKoPQrtUwyYz]|user(?:-agent)?|cookie(?:-jar)?|data(?:-.*)?|json|referer|form(?:-string)?|header|upload-file|request(?:-target)?|' +
    'url(?:-query)?|oauth2-bearer|proxy(?:-user|-header)?|noproxy|max-(?:time|redirs|filesize)|connect-(?:timeout|to)|cert(?:-type)?|' +
    'key(?:-type)?|ca(?:cert|path)|output(?:-dir)?|write-out|dump-header|retry(?:-delay|-max-time)?|resolve|range|config|interface|' +
    'limit-rate|ciphers|unix-socket|aws-sigv4|pass|trace(?:-ascii)?|tls-max)$',
);

/** Pairs the words of a command with the long names of their options. An address has the name `url`. */
export function optionsOf(words: readonly string[]): readonly Option[] {
  const options: Option[] = [];
  const rest = [...words];
  for (let typed = rest.shift(); typed !== undefined; typed = rest.shift()) {
    const word = withPlainDashes(typed);
    if (!/^-./.test(word)) {
      options.push(['url', word]);
      continue;
    }
    const isLong = word.startsWith('--');
    const name = isLong ? word.slice(2) : (longNames[word[1]!] ?? word[1]!);
    const attached = isLong ? '' : word.slice(2);
    if (takesValue.test(name)) options.push([name, attached || (rest.shift() ?? '')]);
    else {
      options.push([name, '']);
      if (attached !== '') rest.unshift(`-${attached}`);
    }
  }
  return options;
}

export const matching = (options: readonly Option[], pattern: RegExp): readonly Option[] =>
  options.filter(([name]) => pattern.test(name));
export const lastValue = (options: readonly Option[], wanted: string): string | undefined =>
  options.findLast(([name]) => name === wanted)?.[1];
export const has = (options: readonly Option[], name: string): boolean => lastValue(options, name) !== undefined;

/** Word processors turn both `-` and `--` into one dash, so the option's name decides which it was. */
function withPlainDashes(word: string): string {
  const [, dashes = '', name = ''] = /^([-\u2010-\u2015\u2212]{1,2})([a-z#].*)/is.exec(word) ?? [];
  if (/^-*$/.test(dashes)) return word;
  const isLong = dashes.length === 2 || (/^[a-z][a-z\d.\u2010-\u2015-]{2,}$/.test(name) && !/^[sfkvigl]+$/.test(name));
  return isLong ? `--${name.replace(/[\u2010-\u2015]/g, '-')}` : `-${name}`;
}
