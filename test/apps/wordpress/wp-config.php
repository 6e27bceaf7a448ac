<?php
const DB_NAME = 'blog';
const DB_USER = 'root';
const DB_PASSWORD = '';
define('DB_HOST', 'localhost:' . getenv('DATABASE_SOCKET'));
define('WP_HOME', getenv('SITE_URL'));
define('WP_SITEURL', WP_HOME);
$table_prefix = 'wp_';

// WordPress asks other hosts for updates and news, and calls itself, which a server with one process cannot answer.
// It reads this variable for hooks that exist before any plugin.
$wp_filter['pre_http_request'][10][] = ['function' => fn() => new WP_Error('test', 'no network'), 'accepted_args' => 0];

/** Replaces WordPress's own function, which would start sendmail. */
function wp_mail() {
    return true;
}

require_once ABSPATH . 'wp-settings.php';
