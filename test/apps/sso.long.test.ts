import { cp, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '../support/ports.ts';
import { account, pause } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { installOnce, outputOf } from './support/install.ts';

const sources = 'test/apps/sso';

// The browser makes the state, the nonce and the verifier of PKCE, and the API reports failures with status 200.
describeImport('a page with single sign-on and GraphQL', {
  async start(sandbox) {
    const lock = await readFile(join(sources, 'package-lock.json'), 'utf8');
    const installed = await installOnce('sso', lock, async (folder) => {
      for (const name of ['package.json', 'package-lock.json']) await cp(join(sources, name), join(folder, name));
      await outputOf(['npm', 'ci', '--prefix', folder, '--ignore-scripts', '--no-audit']);
    });
    await cp(sources, sandbox.path('site'), { recursive: true });
    await symlink(join(installed, 'node_modules'), sandbox.path('site/node_modules'));
    const ports = [sandbox.port, ...(await freePorts(1))].map(String);
    sandbox.serve('site', [process.execPath, sandbox.path('site/server.mjs'), ...ports], {
      LOGIN: account.user,
      PASSWORD: account.password,
    });
    await sandbox.untilServing('/');
    return () => sandbox.countsAt('/counts');
  },

  async source(page) {
    const button = (name: string) => page.getByRole('button', { name });
    await page.goto('/');
    await button('Sign in').click();
    await page.getByLabel('User name').fill(account.user);
    await page.getByLabel('Password').fill(account.password);
    await pause(page);
    await button('Sign in').click();
    await page.getByLabel('Task').fill('Water the plants');
    await pause(page);
    await button('Add').click();
    await button('Finish').waitFor();
    await pause(page);
    await button('Finish').click();
    await page.getByText('(done)').waitFor();
  },
});
