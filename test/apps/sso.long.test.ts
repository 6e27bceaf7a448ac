import { freePorts } from '../support/ports.ts';
import { account, pause } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { copyWithPackages } from './support/install.ts';

// The browser makes the state, the nonce and the verifier of PKCE, and the API reports failures with status 200.
describeImport('a page with single sign-on and GraphQL', {
  async start(sandbox) {
    await copyWithPackages('sso', sandbox.path('site'));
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
