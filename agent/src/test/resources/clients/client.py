"""A writer on psycopg 3 or asyncpg, with the driver's defaults. ClientWriter describes its arguments and output."""

import asyncio
import itertools
import sys

import asyncpg
import psycopg

driver, name, role, insert, select, litter, *ports = sys.argv[1:]


class Psycopg:
    async def connect(self, port: int) -> None:
        self.connection = psycopg.connect(host="127.0.0.1", port=port, dbname="app", user=role)

    async def write(self, n: int) -> object:
        self.connection.execute(insert.replace("?", "%s"), [n])
        row = self.connection.execute(select.replace("?", "%s"), [n]).fetchone()
        self.connection.execute(litter)
        self.connection.commit()
        return row and row[0]

    def close(self) -> None:
        self.connection.close()


class Asyncpg:
    async def connect(self, port: int) -> None:
        self.connection = await asyncpg.connect(host="127.0.0.1", port=port, database="app", user=role)

    async def write(self, n: int) -> object:
        async with self.connection.transaction():
            await self.connection.execute(insert.replace("?", "$1"), n)
            seen = await self.connection.fetchval(select.replace("?", "$1"), n)
            await self.connection.execute(litter)
        return seen

    def close(self) -> None:
        self.connection.terminate()


async def main() -> None:
    client = Psycopg() if driver == "psycopg" else Asyncpg()
    numbers = itertools.count(1)
    for port in itertools.cycle(ports):
        try:
            await client.connect(int(port))
            try:
                for n in numbers:
                    seen = await client.write(n)
                    print(f"committed {n}" if seen == f"{name} {n} {role} clean" else f"wrong {n} {seen}", flush=True)
                    await asyncio.sleep(0.1)
            finally:
                client.close()
        except (psycopg.Error, asyncpg.PostgresError, asyncpg.InterfaceError, asyncpg.InternalClientError, OSError) as error:
            print("error", repr(error), flush=True)
            await asyncio.sleep(0.3)


asyncio.run(main())
