// Follows the console's Keycloak preset, and then the life of a user and of a program. Each step needs the earlier ones.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { browser, findViolations, open, press, see, signInWithKey, visit } from "./console.mjs";

const { ISSUER, AWS_ENDPOINT_URL: S3_URL, DOORWARD_ENDPOINT, NODE_LOG, HOME, PATH } = process.env;
const host = ISSUER.replace("http://", "");
const subject = "410d7604-f0fa";
const laptop = { HOME, PATH, BROWSER: "true" };
const runAs = (env, ...args) => execFileSync("doorward", args, { env, encoding: "utf8", stdio: "pipe" });
const doorward = (...args) => runAs(process.env, ...args);
const withKey = ({ id, secret, token = "" }) =>
  ({ ...process.env, AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret, AWS_SESSION_TOKEN: token });
const post = (url, form) => fetch(url, { method: "POST", body: new URLSearchParams(form) });
const scan = async (page) => assert.deepEqual(await findViolations(page), []);

async function fetchToken(client_id) {
  const form = { grant_type: "client_credentials", client_id, client_secret: "secret" };
  const response = await post(ISSUER + "/protocol/openid-connect/token", form);
  return (await response.json()).access_token;
}

async function callKeycloak(method, path, body) {
  const headers = { Authorization: "Bearer " + await fetchToken("admin"), "Content-Type": "application/json" };
  const url = ISSUER.replace("/realms/", "/admin/realms/") + path;
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
  assert(response.ok, `${method} ${path}: ${response.status}`);
  return response.status === 204 ? undefined : response.json();
}

async function signIn(name, expected, address) {
  const page = await open(address);
  await press(page, "Sign in with Keycloak");
  await page.fill("#username", name);
  await page.fill("#password", "secret");
  await page.click("#kc-login");
  await see(page, expected);
  return page;
}

async function followPreset() {
  await visit(admin, "#/providers");
  await press(admin, "Add a provider");
  await admin.getByText("Keycloak", { exact: true }).click();
  await admin.fill("[name=issuer-keycloak]", ISSUER);
  await admin.fill("[name=client-keycloak]", "doorward");
  await admin.fill("[name=secret-keycloak]", "secret");
  await scan(admin);
  await press(admin, "Add");
  await press(admin, "Map a group to permissions");
  await admin.fill("[name=group]", "/it/admins");
  await admin.check('dialog input[value$="/readonly"]');
  await press(admin, "Map the group");
  await see(admin, "Members of the group can sign in now");
  await scan(admin);
  await signIn("ben", "not allowed to assume any role");
}

async function createKeyAndSignOut() {
  const ann = await signIn("ann", "Hello, ann");
  await visit(ann, "#/account");
  await press(ann, "Create a service account");
  await press(ann, "Create");
  await see(ann.locator("dialog"), "a sign-in extends it");
  const [id, secret] = await ann.locator("dialog code").allInnerTexts();
  await press(ann, "I have saved it");
  await scan(ann);
  const session = withKey(JSON.parse(await ann.evaluate("sessionStorage.getItem('session')")));
  assert.match(runAs(session, "service-account", "create", "-o", "table"), /a sign-in extends it/);
  const revoked = ann.waitForResponse("**/caller/session");
  await press(ann, "Sign out");
  await revoked;
  assert.throws(() => runAs(session, "whoami"), /InvalidClientTokenId/);
  return withKey({ id, secret });
}

async function joinAndLeaveGroups(key) {
  const s3 = ({ AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret }, method, path) => execFileSync("curl", [
    "-s", "-K", "-", "-o", "/dev/null", "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:s3",
    "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-H", "Content-Length: 0", "-X", method, `${S3_URL}/${path}`,
  ], { input: `user = "${id}:${secret}"`, encoding: "utf8" });
  const Statement = { Effect: "Deny", Action: "s3:DeleteObject", Resource: "*" };
  writeFileSync("deny.json", JSON.stringify({ Version: "2012-10-17", Statement }));
  doorward("policy", "create", "no-delete", "deny.json");
  doorward("group", "create", "no-delete", "--policy", "no-delete");
  for (const name of ["proj-a", "proj-b"]) {
    assert.equal(s3(process.env, "PUT", name), "200");
    doorward("group", "create", name);
    doorward("group", "grant", name, "--bucket", name, "--access", "write,delete");
  }
  const all = ["proj-a", "proj-b", "no-delete"];
  for (const name of all) doorward("oidc", "map", ISSUER, "/" + name, "--group", name);
  for (const [method, groups, expected] of [
    ["PUT", all, ["200", "200", "403"]],
    ["DELETE", ["proj-b", "no-delete"], ["200", "403", "204"]],
    ["DELETE", ["proj-a"], ["403", "403", "403"]],
  ]) {
    for (const id of groups) await callKeycloak(method, `/users/${subject}/groups/${id}`);
    await signIn("ann", "Hello, ann");
    assert.deepEqual([s3(key, "PUT", "proj-a/x"), s3(key, "PUT", "proj-b/x"), s3(key, "DELETE", "proj-a/x")], expected);
  }
}

async function logInFromCommandLine() {
  const login = spawn("doorward", ["login", DOORWARD_ENDPOINT], { env: laptop });
  const exited = once(login, "exit");
  for await (const line of createInterface(login.stderr)) {
    const address = /http\S+#\/login\S+/.exec(line)?.[0];
    if (address) await press(await signIn("ann", "Approve this login?", address), "Approve");
  }
  assert.deepEqual(await exited, [0, null]);
  assert.match(runAs(laptop, "whoami", "--profile", "doorward"), /assumed-role\/sso\/ann/);
}

async function useTokenOfProgram() {
  const account = "arn:aws:iam::000000000000";
  const Statement = {
    Effect: "Allow", Principal: { Federated: `${account}:oidc-provider/${host}` },
    Action: "sts:AssumeRoleWithWebIdentity", Condition: { StringEquals: { [host + ":aud"]: "etl" } },
  };
  writeFileSync("trust.json", JSON.stringify({ Version: "2012-10-17", Statement }));
  doorward("role", "create", "etl", "--trust", "trust.json");
  const assume = async (client) => (await post(DOORWARD_ENDPOINT, {
    Action: "AssumeRoleWithWebIdentity", Version: "2011-06-15", RoleArn: account + ":role/etl", RoleSessionName: "job",
    WebIdentityToken: await fetchToken(client),
  })).text();
  for (const [client, reason] of [["etl", /client=etl .*not a client ID/], ["narrow", /lacks the claim aud/]]) {
    assert.match(await assume(client), /InvalidIdentityToken/);
    assert.match(readFileSync(NODE_LOG, "utf8"), reason);
  }
  doorward("oidc", "update", ISSUER, "--add-client-id", "etl");
  const response = await assume("etl");
  const [id, secret, token] = ["AccessKeyId", "SecretAccessKey", "SessionToken"]
    .map((name) => response.match(`<${name}>(.*?)<`)[1]);
  assert.match(runAs(withKey({ id, secret, token }), "whoami"), /assumed-role\/etl\/job/);
  assert.match(doorward("audit", "tail", "--show", "refused"), /InvalidIdentityToken/);
}

async function signOutAtKeycloak() {
  doorward("oidc", "sign-in", ISSUER, "--sign-out");
  const ann = await signIn("ann", "Hello, ann");
  await press(ann, "Sign out");
  await press(ann, "Sign in with Keycloak");
  await ann.waitForSelector("#username");
}

async function replaceClientSecret() {
  const { value } = await callKeycloak("POST", "/clients/console/client-secret");
  await signIn("ann", "rejected the console's request");
  assert.match(doorward("status", "-o", "json"), /identity_provider_failing/);
  writeFileSync("client.secret", value, { mode: 0o600 });
  doorward("oidc", "sign-in", ISSUER, "--client-secret-file", "client.secret");
  await signIn("ann", "Hello, ann");
  assert.doesNotMatch(doorward("status", "-o", "json"), /identity_provider_failing/);
}

async function renameAndRemoveUser(key) {
  const user = "/users/" + subject;
  await callKeycloak("PUT", user, { username: "jones", email: "aj@example.test", firstName: "A", lastName: "J" });
  await signIn("jones", "Hello, jones");
  for (const text of ["jones", "aj@example.test", subject]) {
    assert.match(doorward("user", "list", "--search", text), /ann-/);
  }
  const [group] = await callKeycloak("GET", user + "/groups");
  await callKeycloak("DELETE", `${user}/groups/${group.id}`);
  runAs(key, "whoami");
  await signIn("jones", /^Keycloak authenticated you, but you are not allowed to assume any role/);
  assert.throws(() => runAs(key, "whoami"), /InvalidClientTokenId/);
}

const admin = await signInWithKey();
await followPreset();
const key = await createKeyAndSignOut();
await joinAndLeaveGroups(key);
await logInFromCommandLine();
await useTokenOfProgram();
await signOutAtKeycloak();
await replaceClientSecret();
await renameAndRemoveUser(key);
await browser.close();
