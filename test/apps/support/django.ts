import type { Page } from 'playwright-core';
import { account, type Counts, pause, type Sandbox } from './application.ts';
import { pythonFor } from './install.ts';
import { tuttiPath } from '../../support/tutti-path.ts';

/** Starts Django's admin, and returns the function that counts its work. @throws Unavailable */
export async function startDjango(
  sandbox: Sandbox,
  { installsItself = false, tutti = tuttiPath } = {},
): Promise<() => Counts> {
  sandbox.serve('django', [tutti, 'example', 'django', `--port=${sandbox.port}`], {
    DJANGO_PYTHON: installsItself ? '' : await pythonFor('django', 'examples'),
    DATABASE: sandbox.path('library.db'),
  });
  await sandbox.untilServing('/admin/');
  return () =>
    sandbox.countRows('library.db', {
      books: 'SELECT id FROM library_book',
      lent: "SELECT id FROM library_book WHERE borrower <> ''",
      changes: "SELECT id FROM django_admin_log WHERE change_message NOT LIKE '%added%'",
    });
}

export async function lendBook(page: Page): Promise<void> {
  const save = page.getByRole('button', { name: 'Save', exact: true });
  await page.goto('/admin/');
  await page.getByLabel('Username').fill(account.user);
  await page.getByLabel('Password').fill(account.password);
  await pause(page);
  await page.getByRole('button', { name: 'Log in' }).click();
  await page.getByRole('link', { name: 'Books' }).click();
  await page.getByRole('link', { name: 'Add book' }).click();
  await page.getByLabel('Title').fill('Middlemarch');
  await pause(page);
  await save.click();
  await page.getByRole('listitem').filter({ hasText: 'was added' }).getByRole('link').click();
  await page.getByLabel('Borrower').fill('Dorothea');
  await pause(page);
  await save.click();
  await page.getByText('was changed').waitFor();
  await page.getByRole('button', { name: 'Log out' }).click();
  await page.getByRole('link', { name: 'Log in again' }).waitFor();
}
