import { cp } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { account, pause, type Sandbox } from './support/application.ts';
import { describeImport } from './support/describe-import.ts';
import { outputOf, requireFiles } from './support/install.ts';

const installed = '/usr/share/wordpress';
const mariadbd = '/usr/sbin/mariadbd';

// The editor gets the id of its post and a nonce within scripts, and sends all its requests to one path.
describeImport('WordPress', {
  async start(sandbox) {
    await requireFiles(`${installed}/wp-content/themes/twentytwentythree`, '/usr/bin/php', mariadbd);
    const query = await startDatabase(sandbox);
    const site = sandbox.path('site');
    await outputOf(['cp', '-RL', installed, site]);
    await cp('test/apps/wordpress', site, { recursive: true });
    const environment = { DATABASE_SOCKET: sandbox.path('mariadb.sock'), SITE_URL: sandbox.url };
    const author = { LOGIN: account.user, EMAIL: account.email, PASSWORD: account.password };
    await outputOf(['php', `${site}/seed.php`], { ...environment, ...author });
    // PHP's server answers one request at a time. That matters, because two logins at once can overwrite each other.
    const php = ['php', '--define', 'opcache.enable_cli=on', '--define', 'max_execution_time=0'];
    sandbox.serve('php', [...php, '--docroot', site, '--server', `127.0.0.1:${sandbox.port}`], environment);
    await sandbox.untilServing('/wp-login.php');
    const number = async (text: string) => Number(await query(text));
    return async () => ({
      posts: await number("SELECT COUNT(*) FROM blog.wp_posts WHERE post_status = 'publish' AND post_type = 'post'"),
      comments: await number('SELECT COUNT(*) FROM blog.wp_comments'),
      commented: await number('SELECT COUNT(DISTINCT comment_post_ID) FROM blog.wp_comments'),
    });
  },

  async source(page) {
    const panel = page.getByRole('region', { name: 'Editor publish' });
    await page.goto('/wp-admin/');
    // A timer of the page selects the first field, and would redirect what is being typed into the second.
    await page.locator('[name=log]:focus').fill(account.user);
    await page.getByLabel('Password', { exact: true }).fill(account.password);
    await pause(page);
    await page.getByRole('button', { name: 'Log In' }).click();
    await page.locator('#wp-admin-bar-new-content > a').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    await page.getByRole('textbox', { name: 'Add title' }).fill('Plum jam');
    await page.getByRole('button', { name: 'Add default block' }).click();
    await page.getByRole('document', { name: 'Empty block' }).fill('Stir until it sets.');
    await pause(page);
    await page.getByRole('button', { name: 'Publish', exact: true }).click();
    await panel.getByRole('button', { name: 'Publish', exact: true }).click();
    await panel.getByRole('link', { name: 'View Post' }).click();
    await page.getByRole('textbox', { name: 'Comment' }).fill('It took an hour.');
    await pause(page);
    await page.getByRole('button', { name: 'Post Comment' }).click();
    await page.getByRole('paragraph').filter({ hasText: 'It took an hour.' }).waitFor();
  },
});

/** Starts MariaDB with the empty database `blog`, and returns a function that runs a query. */
async function startDatabase(sandbox: Sandbox): Promise<(text: string) => Promise<string>> {
  const socket = `--socket=${sandbox.path('mariadb.sock')}`;
  const options = ['--no-defaults', `--datadir=${sandbox.path('mariadb')}`, `--user=${userInfo().username}`];
  await outputOf(['mariadb-install-db', ...options, '--auth-root-authentication-method=normal']);
  sandbox.serve('mariadb', [mariadbd, ...options, socket, '--skip-networking']);
  const query = (text: string) =>
    outputOf(['mariadb', '--no-defaults', socket, '--user=root', '--skip-column-names', `--execute=${text}`]);
  await sandbox.until('MariaDB', () => query('CREATE DATABASE blog'));
  return query;
}
