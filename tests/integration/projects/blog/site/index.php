<?php
$db = new mysqli("db", "root", "", "mysql");
$db->query("create table if not exists posts (number int)");
if ($_SERVER["REQUEST_URI"] == "/add") {
    $db->query("insert into posts values (1)");
}
echo trim(file_get_contents("/srv/site/version")), " ", $db->query("select count(*) from posts")->fetch_row()[0];
