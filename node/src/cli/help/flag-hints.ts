import type { Command } from 'commander';
import { urlHint } from '../url/request-options.ts';

const inPlan = (key: string): string => `write a plan with tutti init, and set ${key} in it`;

/**
 * The flags of curl, hey, ab, wrk, oha, vegeta, ghz, grpcurl, k6 and Locust. A flag gets the first hint whose option
 * the command has.
 */
const hints: readonly (readonly [flags: string, option: string, hint: string])[] = [
  ['-n --requests --total', '--iterations', 'for a number of requests, use --iterations'],
  ['-i', '--iterations', 'for a number of iterations, use --iterations; tutti try --verbose shows the headers'],
  ['-c --concurrency --connections --vus --workers -workers', '--users', 'for concurrent users, use --users'],
  ['-q -r -R --rps --qps -qps -rate', '--rate', 'for the total rate per second, use --rate, without --users'],
  ['-n -c -q --rps --vus --rate --users --iterations', '--max', 'the search chooses the load, from --min to --max'],
  ['-z --run-time --time', '--duration', 'for the length of the run, use --duration'],
  ['-t --threads', '--duration', 'tutti uses all cores by default; for the length of the run, use --duration'],
  ['--method -method', '--request', 'for the method, use -X'],
  ['-m', '--request', "for the method, use -X; for gRPC metadata, use -H 'name: value'"],
  ['--headers -header --metadata', '--header', "use -H 'Name: value' for each one"],
  ['-T --content-type', '--header', "for the type of the body, use -H 'Content-Type: TYPE'"],
  ['-A --user-agent --referer', '--header', "use a header, such as -H 'User-Agent: NAME'"],
  ['-b -C --cookie', '--header', "for a cookie, use -H 'Cookie: NAME=VALUE'"],
  ['--oauth2-bearer --token', '--header', 'to send a bearer token, use -H "Authorization: Bearer $TOKEN"'],
  ['-D -p --body -body --data-file --upload-file', '--data', 'for a body, use -d TEXT or --data-binary @FILE'],
  ['-a --auth', '--user', 'for Basic authentication, use -u NAME:PASSWORD'],
  ['-I --head', '--request', 'use -X HEAD'],
  ['-h2 -http2', '--http2', 'use --http2'],
  ['-insecure --skipTLS --insecure-skip-tls-verify', '--insecure', 'to accept any certificate, use -k'],
  ['-plaintext --plaintext --grpc', '--call', 'for gRPC without TLS, write http://HOST:PORT --call SERVICE/METHOD'],
  ['-L --location --compressed', '--request', 'remove it; tutti follows redirects and accepts compression by default'],
  ['-F --form --data-urlencode', '--request', inPlan('multipart or form')],
  ['-x --proxy', '--request', inPlan('config.proxy')],
  ['--timeout -timeout --max-time', '--request', inPlan('config.timeout')],
  ['--stage --spawn-rate', '--rate', inPlan('load.stages')],
  ['--url --host --target', '--base-url', 'give a URL in place of the plan, or use --base-url with a plan'],
  ['-e --env', '--pass-env', 'to let the plan read ${env.NAME}, export the variable and use --pass-env NAME'],
  ['-e --pass-env', '--env', 'to let the plan read ${env.NAME}, export the variable and use --env NAME'],
  ['-o --output --summary-export', '--out', 'to write a file, use --out'],
  ['--pass-env', '--var', 'remove it; this command passes no variables to the plan'],
  ['-s --silent', '--quiet', 'to hide the progress, use --quiet'],
  ['-s --silent -S --show-error', '--request', 'remove it; this command does not need it'],
  ['-f --fail', '--request', 'remove it; a status of 400 or more fails a request by default, and a plan needs no flag'],
  ['-v -i --include', '--request', 'to see the request and its response, use tutti try --verbose'],
];

const quoteCurl = `put the whole curl command in quotes, as in tutti import 'curl -H "Name: value" URL', or import a file that contains it`;

/** Makes a command and its subcommands explain all flags of other tools at once when they refuse a command line. */
export function addFlagHints(command: Command): void {
  command.commands.forEach(addFlagHints);
  command.configureOutput({
    outputError(refusal, write) {
      // Commander quotes the wrong argument, which may be a URL with a password.
      const message = refusal.replace(/(?<=:\/\/)[^\s/]+@/g, '***@');
      // A hint replaces the guess from the spelling.
      const withoutGuess = message.replace(/\(Did you mean.*\n/, '');
      if (command.name() === 'import' && /^curl(?:\.exe)?$/.test(command.args[0] ?? ''))
        return write(`${withoutGuess}  ${quoteCurl}\n`);
      const lines = command.args
        .flatMap(separateFlags)
        .flatMap(
          (word, index, words) =>
            (word.startsWith('-') ? hintForFlag(word, command) : hintForValue(word, words[index - 1], command)) ?? [],
        );
      const isExplained = hintForFlag(/unknown option '(.*)'/.exec(message)?.[1] ?? '', command) !== null;
      write(isExplained ? withoutGuess : message);
      for (const line of new Set(lines)) write(`  ${line}\n`);
    },
  });
}

/** Splits curl's `-sSL`. Other letters stay together, because Go tools write whole words after one dash. */
const separateFlags = (word: string): readonly string[] =>
  /^-[fiIkLsSv]+$/.test(word) ? Array.from(word.slice(1), (letter) => `-${letter}`) : [word];

const hasOption = ({ options }: Command, flag: string): boolean =>
  options.some(({ long, short }) => flag === long || flag === short);

/** `word` and `previous` are arguments that none of the command's options has taken. */
function hintForValue(word: string, previous: string | undefined, command: Command): string | null {
  if (!hasOption(command, '--data') || /^(?:-m|--metadata)$/.test(previous ?? '')) return null;
  // In curl, --json takes the body. Here it chooses the format of the result.
  if (/^[[{@]/.test(word)) return "for a JSON body, use -d BODY -H 'Content-Type: application/json'";
  // In grpcurl, the method follows the address.
  return /^(?:\w+\.)*[A-Z]\w*[./][A-Z]\w*$/.test(word) ? `for a gRPC method, use --call ${word}` : urlHint(word);
}

function hintForFlag(word: string, command: Command): string | null {
  const has = (flag: string): boolean => hasOption(command, flag);
  // A value may be attached, as in --vus=10 and -c10.
  for (const flag of [word.replace(/=.*/s, ''), word.replace(/(?<=^-\w)\d.*/s, '')]) {
    const found = hints.find(([flags, option]) => flags.split(' ').includes(flag) && has(option));
    if (found !== undefined && !has(flag)) return `${flag}: ${found[2]}`;
  }
  return null;
}
