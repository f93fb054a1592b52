// node-pg. Framework.java describes the arguments and the output.
const { Pool } = require("pg");
const { randomUUID } = require("crypto");
const { once } = require("events");
const { readFileSync } = require("fs");
const { setTimeout: sleep } = require("timers/promises");

function ownPool() {
  return new Pool(process.argv.includes("advised") ? { maxLifetimeSeconds: 1 } : {})
    .on("error", (error) => console.log("idle", error.message));
}

function poolOfSnippet(file) {
  return new Function("require", `${readFileSync(file)}\nreturn pool;`)(require);
}

const pool = process.env.SNIPPET ? poolOfSnippet(process.env.SNIPPET) : ownPool();

async function check(name, wanted, body) {
  const client = await pool.connect();
  await body(client).then(
    (got) => console.log(got === wanted ? "right" : "wrong", `${name}:`, got),
    (error) => console.log("error", `${name}:`, error.message));
  client.release();
}

async function checkAll() {
  await check("a named statement", 2, async (client) => {
    const statement = { name: "echo", text: "SELECT $1::int AS n" };
    await client.query(statement, [1]);
    return (await client.query(statement, [2])).rows[0].n;
  });
  await check("LISTEN", "news", async (client) => {
    await client.query("LISTEN news");
    const heard = once(client, "notification").then(([message]) => message.channel);
    await pool.query("NOTIFY news");
    return Promise.race([heard, sleep(5000, "nothing")]);
  });
  process.exit();
}

async function keepWriting() {
  for (;;) {
    await sleep(100 + Math.random() * 200);
    const row = randomUUID();
    await pool.query("INSERT INTO requests VALUES ($1)", [row]).then(
      () => console.log("committed", row),
      (error) => console.log("error", error.message));
  }
}

if (process.argv[2] === "check") checkAll();
else for (let worker = 0; worker < process.argv[3]; worker++) keepWriting();
