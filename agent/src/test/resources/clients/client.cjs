// A writer on node's pg, with the driver's defaults. ClientWriter describes its arguments and output.
const { setTimeout: pause } = require("node:timers/promises");
const { Client } = require("pg");

const [name, role, insert, select, litter, ...ports] = process.argv.slice(2);
const report = (error) => console.log("error", JSON.stringify(error.message));

async function write(client, n) {
  await client.query("BEGIN");
  await client.query(insert.replace("?", "$$1"), [n]);
  const seen = (await client.query(select.replace("?", "$$1"), [n])).rows[0]?.seen;
  await client.query(litter);
  await client.query("COMMIT");
  console.log(seen === `${name} ${n} ${role} clean` ? `committed ${n}` : `wrong ${n} ${seen}`);
}

async function main() {
  for (let n = 1, attempt = 0; ; attempt++) {
    const client = new Client({ host: "127.0.0.1", port: ports[attempt % ports.length], database: "app", user: role });
    client.on("error", report);
    try {
      await client.connect();
      for (;;) {
        await write(client, n++);
        await pause(100);
      }
    } catch (error) {
      report(error);
      client.end().catch(report);
      await pause(300);
    }
  }
}

main();
