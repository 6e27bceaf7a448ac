import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { account, pause } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { outputOf, requireFiles } from './support/install.ts';

const installed = '/usr/share/redmine';

// Rails sends multipart forms with a hidden method, and Redmine refuses a change with an outdated version of the issue.
describeImport('Redmine', {
  async start(sandbox) {
    await requireFiles(installed, '/usr/bin/puma');
    // Debian's Redmine keeps its data below its own folder, so the test runs a copy without the machine's settings.
    const site = sandbox.path('site');
    const instance = join(site, 'instances/default');
    for (const name of ['config', 'log', 'tmp']) await mkdir(join(instance, name), { recursive: true });
    const parts = ['Gemfile', 'Gemfile.lock', 'app', 'bin', 'config.ru', 'db', 'lib', 'public'];
    await outputOf(['cp', '-RL', ...parts.map((name) => join(installed, name)), site]);
    await outputOf(['cp', '-R', join(installed, 'config'), site]);
    await rm(join(site, 'config/database.yml'));
    const production = { adapter: 'sqlite3', database: sandbox.path('redmine.db'), timeout: 120_000 };
    for (const folder of [site, instance])
      await writeFile(join(folder, 'config/database.yml'), JSON.stringify({ production }));

    const inSite = ['env', '-C', site, 'RAILS_ENV=production', `SECRET_KEY_BASE=${randomUUID()}`];
    await outputOf([...inSite, 'ruby', 'bin/rails', 'runner', resolve('test/apps/redmine/seed.rb')], {
      LOGIN: account.user,
      EMAIL: account.email,
      PASSWORD: account.password,
    });
    // With several threads, SQLite would refuse one of two transactions that both begin to write.
    sandbox.serve('puma', [...inSite, 'puma', '--threads=1:1', `--bind=tcp://127.0.0.1:${sandbox.port}`]);
    await sandbox.untilServing('/login');
    return () =>
      sandbox.countRows('redmine.db', {
        issues: 'SELECT id FROM issues',
        notes: "SELECT id FROM journals WHERE notes <> ''",
        noted: "SELECT DISTINCT journalized_id FROM journals WHERE notes <> ''",
        closed: 'SELECT id FROM issues WHERE closed_on IS NOT NULL',
      });
  },

  async source(page) {
    const submit = page.locator('#issue-form [name=commit]');
    const edit = page.locator('#content > .contextual .icon-edit').first();
    await page.goto('/login');
    await page.fill('#username', account.user);
    await page.fill('#password', account.password);
    await pause(page);
    await page.getByRole('button', { name: 'Login' }).click();
    await page.waitForURL('/my/page');
    await page.click('#top-menu .projects');
    await page.click('#content a.project');
    await page.click('#main-menu .issues');
    await page.click('#content .new-issue');
    await page.fill('#issue_subject', 'The door squeaks');
    await pause(page);
    await submit.click();
    await page.waitForURL('/issues/1');
    await edit.click();
    await page.fill('#issue_notes', 'Oil is ordered.');
    await pause(page);
    await submit.click();
    await page.locator('.journal', { hasText: 'Oil is ordered.' }).waitFor();
    await page.waitForLoadState();
    await edit.click();
    // A new status makes the page replace the fields of the form.
    const status = await page.waitForSelector('#issue_status_id');
    await status.selectOption({ label: 'Closed' });
    await status.waitForElementState('hidden');
    await pause(page);
    await submit.click();
    await page.waitForSelector('.badge-status-closed');
  },
});
