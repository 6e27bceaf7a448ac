import { account, pause } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { outputOf, pythonFor } from './support/install.ts';

// Django refuses a login with status 200, and names the id of a new object only in a link on the next page.
describeImport("Django's admin", {
  worksWithoutReplay: true,

  async start(sandbox) {
    const django = [await pythonFor('django'), '-B', '-m', 'django'];
    const environment = {
      PYTHONPATH: 'test/apps/django',
      DJANGO_SETTINGS_MODULE: 'library.settings',
      DJANGO_SUPERUSER_USERNAME: account.user,
      DJANGO_SUPERUSER_EMAIL: account.email,
      DJANGO_SUPERUSER_PASSWORD: account.password,
      DATABASE: sandbox.path('library.db'),
    };
    await outputOf([...django, 'migrate', '--run-syncdb'], environment);
    await outputOf([...django, 'createsuperuser', '--no-input'], environment);
    sandbox.serve('django', [...django, 'runserver', '--noreload', `127.0.0.1:${sandbox.port}`], environment);
    await sandbox.untilServing('/admin/');
    return () =>
      sandbox.countRows('library.db', {
        books: 'SELECT id FROM library_book',
        lent: "SELECT id FROM library_book WHERE borrower <> ''",
        changes: "SELECT id FROM django_admin_log WHERE change_message NOT LIKE '%added%'",
      });
  },

  async source(page) {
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
  },
});
