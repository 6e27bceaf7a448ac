import { spawn } from 'node:child_process';

const openers: Partial<Record<NodeJS.Platform, readonly [string, ...string[]]>> = {
  darwin: ['open'],
  // Unlike cmd's `start`, this needs no shell that would interpret the URL.
  win32: ['rundll32', 'url.dll,FileProtocolHandler'],
};

/** Uses the program that BROWSER names, as other tools do; `none` opens nothing. */
export function openInBrowser(url: string, warn: (problem: string) => void): void {
  const { BROWSER: chosen } = process.env;
  if (chosen === 'none') return;
  const [program, ...args] = chosen ? [chosen] : (openers[process.platform] ?? ['xdg-open']);
  // In a process group of its own, the browser survives the Ctrl-C that ends this command.
  spawn(program, [...args, url], { stdio: 'ignore', detached: true })
    .on('error', () => warn(`cannot start ${program}; open the page yourself, or set BROWSER`))
    .unref();
}
