<?php
// Creates the tables and the author.
const WP_INSTALLING = true;
require __DIR__ . '/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';

wp_install('Kitchen', getenv('LOGIN'), getenv('EMAIL'), false, '', getenv('PASSWORD'));
update_option('show_avatars', 0);
