<?php
$config = [
    'db_dsnw' => 'sqlite:///%%folder/roundcube.db?mode=0640',
    'imap_host' => '127.0.0.1:143',
    'smtp_host' => '127.0.0.1:2525',
    'smtp_user' => '',
    'mail_domain' => 'example.org',
    'des_key' => 'test-only-24-byte-key-ab',
    'plugins' => [],
    'skin' => 'elastic',
    'create_default_folders' => true,
    'log_dir' => '%%folder',
    'temp_dir' => '%%folder',
    'enable_spellcheck' => false,
];
