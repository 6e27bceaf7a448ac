import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { account, pause, type Sandbox } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { condaProgram, outputOf } from './support/install.ts';

const release = 'gitea=1.25.5';

// Gitea redirects to addresses with fragments, some of them in JSON, and shows no login form to a user who is logged in.
describeImport('Gitea', {
  worksWithoutReplay: true,

  async start(sandbox) {
    const gitea = await prepareGitea(sandbox);
    const user = [`--username=${account.user}`, `--email=${account.email}`, `--password=${account.password}`];
    await outputOf([...gitea, 'migrate']);
    await outputOf([...gitea, 'admin', 'user', 'create', ...user, '--must-change-password=false']);
    sandbox.serve('gitea', [...gitea, 'web']);
    await sandbox.untilServing('/');
    const created = await fetch(`${sandbox.url}/api/v1/user/repos`, {
      method: 'POST',
      headers: { authorization: `Basic ${btoa(`${account.user}:${account.password}`)}` },
      body: new URLSearchParams({ name: 'garden' }),
    });
    expect(created.status, await created.text()).toBe(201);
    return () =>
      sandbox.countRows('gitea/data/gitea.db', {
        issues: 'SELECT id FROM issue',
        comments: "SELECT id FROM comment WHERE content <> ''",
        commented: "SELECT DISTINCT issue_id FROM comment WHERE content <> ''",
        closed: 'SELECT id FROM issue WHERE is_closed',
      });
  },

  async source(page) {
    const button = (name: string) => page.getByRole('button', { name, exact: true });
    const editor = page.getByPlaceholder('Leave a comment').filter({ visible: true });
    await keepResponses(page);
    await page.goto('/');
    await page.getByRole('link', { name: 'Sign In' }).click();
    await page.getByLabel('Username or Email Address').fill(account.user);
    await page.getByLabel('Password').fill(account.password);
    await pause(page);
    await button('Sign In').click();
    await page
      .getByRole('link', { name: `${account.user}/garden` })
      .last()
      .click();
    await page.locator(`a[href="/${account.user}/garden/issues"]`).click();
    await page.getByRole('link', { name: 'New Issue' }).click();
    await page.waitForURL('**/issues/new');
    await page.getByPlaceholder('Title').fill('The gate sticks');
    await editor.fill('Only after rain.');
    await pause(page);
    await button('Create Issue').click();
    await page.waitForURL('**/issues/1');
    await editor.fill('I planed the edge.');
    await pause(page);
    await button('Comment').click();
    await page.getByRole('paragraph').filter({ hasText: 'I planed the edge.' }).waitFor();
    await page.waitForLoadState();
    await pause(page);
    await button('Close Issue').click();
    await page.getByRole('button', { name: 'Reopen' }).waitFor();
  },
});

/**
 * Holds the response to each POST back from the page until it is recorded. Gitea leaves the page at once, so a busy
 * Chromium would lose the body with the issue's number, which then only a replay can find.
 */
async function keepResponses(page: Page): Promise<void> {
  let body: Promise<unknown> | undefined;
  page.on('response', (response) => {
    if (response.request().method() === 'POST' && response.ok()) body = response.body();
  });
  await page.exposeFunction('untilRecorded', () => body?.then(() => undefined));
  await page.addInitScript(`{
    const original = fetch;
    window.fetch = async (...args) => {
      const response = await original(...args);
      await response.clone().arrayBuffer();
      await untilRecorded();
      return response;
    };
  }`);
}

/** Puts Gitea and its settings into the sandbox, and returns the command that runs it there. */
async function prepareGitea(sandbox: Sandbox): Promise<readonly string[]> {
  const installed = await condaProgram('gitea', release);
  const home = sandbox.path('gitea');
  await mkdir(join(home, 'custom/conf'), { recursive: true });
  await copyFile(installed, join(home, 'gitea'));
  const settings = {
    server: [`ROOT_URL=${sandbox.url}`, 'HTTP_ADDR=127.0.0.1', `HTTP_PORT=${sandbox.port}`, 'DISABLE_SSH=true'],
    database: ['DB_TYPE=sqlite3', 'SQLITE_TIMEOUT=120000'],
    security: ['INSTALL_LOCK=true'],
    'cron.update_checker': ['ENABLED=false'],
  };
  const lines = Object.entries(settings).flatMap(([section, keys]) => [`[${section}]`, ...keys]);
  await writeFile(join(home, 'custom/conf/app.ini'), lines.join('\n'));
  const command = ['env', '-C', home, `HOME=${home}`, 'PATH=/usr/bin:/bin'];
  if (process.getuid?.() !== 0) return [...command, './gitea'];
  // Gitea refuses to run as root.
  await outputOf(['chown', '-R', 'nobody', sandbox.folder]);
  return ['setpriv', '--reuid=nobody', '--regid=nogroup', '--clear-groups', ...command, 'USER=nobody', './gitea'];
}
