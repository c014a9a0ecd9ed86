<?php
$version = file_get_contents(__DIR__ . '/version');
if ($version === 'broken') {
    throw new Exception('This version fails every request.');
}
header("X-Version: $version");
add_filter('pre_option_uploads_use_yearmonth_folders', '__return_zero');
