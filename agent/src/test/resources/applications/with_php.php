<?php
// PDO, and Laravel's database layer. Framework.java describes the arguments and the output.

function options()
{
    $options = in_array('pooled', $GLOBALS['argv']) ? [PDO::PGSQL_ATTR_DISABLE_PREPARES => true] : [];
    // PDO overrides this variable of libpq with its own 30 s.
    return $options + (getenv('PGCONNECT_TIMEOUT') ? [PDO::ATTR_TIMEOUT => (int) getenv('PGCONNECT_TIMEOUT')] : []);
}

function say($line)
{
    echo preg_replace('/\s+/', ' ', $line) . "\n";
}

function connect()
{
    if (!getenv('SNIPPET')) {
        return new PDO('pgsql:', options: options());
    }
    eval(file_get_contents(getenv('SNIPPET')));
    return $db;
}

function request()
{
    $row = bin2hex(random_bytes(16));
    $db = connect();
    $db->beginTransaction();
    $db->prepare('INSERT INTO requests VALUES (?)')->execute([$row]);
    $db->commit();
    return $row;
}

function check($name, $wanted, $body, $settings = [])
{
    try {
        $manager = new Illuminate\Database\Capsule\Manager;
        $manager->addConnection(['driver' => 'pgsql', 'database' => getenv('PGDATABASE'), 'options' => options()] + $settings);
        $got = $body($manager->getConnection());
        say(($got === $wanted ? 'right' : 'wrong') . " $name: $got");
    } catch (Exception $error) {
        say("error $name: " . $error->getMessage());
    }
}

function rows_after($db, $inserts)
{
    $row = ['name' => uniqid()];
    $db->transaction(fn () => array_map(fn () => $db->table('items')->insert($row), range(1, $inserts)));
    return $db->table('items')->where($row)->count();
}

if ($argv[1] === 'check') {
    require 'Illuminate/Database/autoload.php';
    check('a query', 1, fn ($db) => $db->selectOne('SELECT 1 AS n')->n);
    check("PDO's commit", 1, fn ($db) => $db->table('requests')->where('id', request())->count());
    check('one insert in a transaction', 1, fn ($db) => rows_after($db, 1));
    check('two inserts in a transaction', 2, fn ($db) => rows_after($db, 2));
    check('schema', 'tenant', fn ($db) => $db->selectOne('SELECT current_schema() AS name')->name, ['schema' => 'tenant']);
    exit;
}
for ($workers = 1; $workers < $argv[2] && pcntl_fork() > 0; $workers++);
while (true) {
    usleep(random_int(100_000, 300_000));
    try {
        say('committed ' . request());
    } catch (PDOException $error) {
        say('error ' . $error::class . ': ' . $error->getMessage());
    }
}
