import { cp } from 'node:fs/promises';
import { account, pause } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { outputOf } from './support/install.ts';
import { findPocketBase } from './support/pocketbase.ts';

// The dashboard is a single-page application with a token instead of cookies. The name of a product must be unique,
// which only a replay can find out.
describeImport("PocketBase's dashboard", {
  async start(sandbox) {
    const program = await findPocketBase();
    await cp('test/apps/pocketbase', sandbox.path('pb_migrations'), { recursive: true });
    const pocketbase = [program, '--dev=false', `--dir=${sandbox.path('pb_data')}`];
    await outputOf([...pocketbase, 'superuser', 'create', account.email, account.password]);
    sandbox.serve('pocketbase', [...pocketbase, 'serve', `--http=127.0.0.1:${sandbox.port}`]);
    await sandbox.untilServing('/api/health');
    return () =>
      sandbox.countRows('pb_data/data.db', {
        products: 'SELECT id FROM products',
        changed: "SELECT id FROM products WHERE note LIKE '%sold out%'",
      });
  },

  async source(page) {
    const panel = page.locator('.record-panel');
    await page.goto('/_/');
    await page.getByLabel('Email').fill(account.email);
    await page.getByLabel('Password').fill(account.password);
    await pause(page);
    await page.getByRole('button', { name: 'Login' }).click();
    await page.getByRole('button', { name: 'New record' }).first().click();
    await panel.getByLabel('name').fill('Desk lamp');
    await panel.getByLabel('note').fill('in stock');
    await pause(page);
    await panel.getByRole('button', { name: 'Create' }).click();
    await panel.waitFor({ state: 'detached' });
    await page.getByText('Desk lamp').click();
    // The panel fetches the record again, and then overwrites what has been typed.
    await panel.locator('form:not(.no-pointer-events)').waitFor();
    await panel.getByLabel('note').fill('sold out');
    await pause(page);
    await panel.getByRole('button', { name: 'Save changes' }).click();
    await panel.waitFor({ state: 'detached' });
    await page.getByText('sold out').waitFor();
  },
});
