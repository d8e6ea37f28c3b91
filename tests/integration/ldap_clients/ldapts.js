// node ldapts.js URL CA_FILE SERVICE_DN SERVICE_PASSWORD USER_PASSWORD: what an application does with ldapts.
import { Client, InvalidCredentialsError, UnwillingToPerformError } from "ldapts";
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const [url, caFile, serviceDn, servicePassword, userPassword] = process.argv.slice(2);
const client = new Client({ url, timeout: 30_000 });
await client.startTLS({ ca: [readFileSync(caFile)], host: "127.0.0.1" });

const root = await client.search("", { scope: "base", attributes: ["namingContexts"] });
const base = root.searchEntries[0].namingContexts;
await client.bind(serviceDn, servicePassword);

const found = await client.search(base, { filter: "(&(objectClass=person)(mail=ALICE@example.test))" });
assert.equal(found.searchEntries.length, 1);
const [alice] = found.searchEntries;
assert.deepEqual(alice.memberOf, [`cn=admins,ou=groups,${base}`, `cn=staff,ou=groups,${base}`]);
assert.equal(await client.compare(`cn=admins,ou=groups,${base}`, "member", alice.dn), true);
assert.equal(await client.compare(alice.dn, "sn", "somebody else"), false);
const all = await client.search(base, { filter: "(uid=*)", paged: { pageSize: 7 }, attributes: ["uid"] });

await assert.rejects(client.del(alice.dn), UnwillingToPerformError);
await assert.rejects(client.bind(alice.dn, "wrong"), InvalidCredentialsError);
await client.bind(alice.dn, userPassword);
const who = await client.exop("1.3.6.1.4.1.4203.1.11.3");
await client.unbind();
console.log(JSON.stringify({ users: all.searchEntries.length, who: who.value }));
