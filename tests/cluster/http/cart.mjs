// The shopping cart of docs/applications.md, through a client that was generated from /openapi.json.
//
// usage: node cart.mjs URL KEYSPACE, beside the generated api.ts
import * as kv from './api.ts';

const [url, keyspace] = process.argv.slice(2);
kv.defaults.baseUrl = url;

/** The user is encoded, so that a slash in a name does not end the group. */
const keyOf = (user, item) => `${encodeURIComponent(user)}/${item}`;

async function succeed(call) {
  const response = await call;
  if (response.status >= 300) throw new Error(`${response.headers.get('Kv-Error')}: ${response.data}`);
  return response.data;
}

const setItem = (user, item, quantity) => succeed(kv.putKey(keyspace, keyOf(user, item), new Blob([`${quantity}`])));
const removeItem = (user, item) => succeed(kv.deleteKey(keyspace, keyOf(user, item)));

async function readCart(user) {
  const prefix = keyOf(user, '');
  const lines = await succeed(kv.scan(keyspace, { prefix }));
  const records = lines.split('\n').filter(Boolean).map((line) => JSON.parse(line));
  return Object.fromEntries(records.map(({ key, value }) => [key.slice(prefix.length), Number(value)]));
}

await setItem('alice', 'bread', 1);
await setItem('alice', 'milk', 2);
await setItem('alice', 'crème/1+1', 3);
await setItem('alice/2', 'tea', 4);
await removeItem('alice', 'bread');
console.log(JSON.stringify(await readCart('alice')));
