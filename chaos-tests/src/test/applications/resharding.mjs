// ioredis's cluster client writes and reads until SIGTERM, and then once more: resharding.mjs HOST PORT KEY...
import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { Cluster } from 'ioredis';

const [host, port, ...keys] = process.argv.slice(2);
const client = new Cluster([{ host, port: Number(port) }]);
// ioredis tries again if its first CLUSTER SLOTS takes more than a second. Any later error ends the program.
let hasConnected = false;
client.once('ready', () => { hasConnected = true; });
client.on('error', (error) => { if (hasConnected) throw error; });
let isOver = false;
process.on('SIGTERM', () => { isOver = true; });

async function writeAll(round) {
  for (const key of keys) {
    assert.equal(Number(await client.get(key)), round - 1, key);
    assert.equal(await client.set(key, round), 'OK');
    await setTimeout(2);
  }
}

await writeAll(1);
console.log('ready');
let rounds = 1;
while (!isOver) await writeAll(++rounds);
await writeAll(rounds + 1);
console.log('done');
process.exit(0);
