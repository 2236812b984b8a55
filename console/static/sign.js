// AWS Signature Version 4. The secret signs here and is never sent.

const utf8 = new TextEncoder();
const hex = (bytes) => Array.from(new Uint8Array(bytes), (b) => b.toString(16).padStart(2, "0")).join("");
export const digest = async (text) => hex(await crypto.subtle.digest("SHA-256", utf8.encode(text)));
const keyOf = (bytes) => crypto.subtle.importKey("raw", bytes, { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);

// escape encodes all but letters, digits and -._~, as the canonical request has it.
export const escape = (text) =>
  encodeURIComponent(text).replace(/[!'()*]/g, (c) => "%" + c.charCodeAt(0).toString(16).toUpperCase());

// flag is the value of a parameter that has none, such as ?uploads.
export const flag = { toString: () => "" };

// encode makes a query or a form of the parameters that have a value, in the order of the canonical request.
export const encode = (parameters) =>
  Object.entries(parameters).filter(([, value]) => value !== undefined && value !== "")
    .sort(([a], [b]) => (a < b ? -1 : 1)).map(([name, value]) => escape(name) + "=" + escape(String(value))).join("&");

// credentials hold the secret as a key that signs and that no script can read.
export async function credentials(id, secret, token) {
  return { id, token, key: await keyOf(utf8.encode("AWS4" + secret)) };
}

const unsigned = "UNSIGNED-PAYLOAD";

// proof is the credential, the time and the signature of a canonical request, whose lines get the credential and the time.
async function proof({ id, key, region = "us-east-1" }, service, now, canonical) {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, ""), scope = [time.slice(0, 8), region, service, "aws4_request"];
  const credential = [id, ...scope].join("/"), lines = await canonical(time, credential);
  let signature;
  for (const part of [...scope, ["AWS4-HMAC-SHA256", time, scope.join("/"), await digest(lines.join("\n"))].join("\n")]) {
    signature = await crypto.subtle.sign("HMAC", key, utf8.encode(part));
    key = await keyOf(signature);
  }
  return { credential, signature: hex(signature) };
}

// sign returns the header fields that prove who sends a request, and name the account that it is about if that is
// not the caller's own. Of the fields that it is given, those are signed, too. A body that S3 gets is not.
export async function sign(by, { service, method, host, path, query = "", body = "", headers }, now) {
  let sent, names;
  const { credential, signature } = await proof(by, service, now, async (time) => {
    sent = { ...headers, "x-amz-date": time, ...(by.account && { "x-amz-doorward-account": by.account }), ...(by.token && { "x-amz-security-token": by.token }) };
    const fields = Object.entries({ host, ...sent }).sort(([a], [b]) => (a < b ? -1 : 1));
    names = fields.map(([name]) => name).join(";");
    const once = service === "s3" ? path : path.split("/").map(escape).join("/"); // S3 has the path escaped once, all others twice
    return [method, once, query, ...fields.map(([name, value]) => `${name}:${String(value).trim().replace(/ +/g, " ")}`), "", names, headers?.["x-amz-content-sha256"] || await digest(body)];
  });
  return { ...sent, authorization: `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${names}, Signature=${signature}` };
}

// signS3 signs a request to S3, whose body is not signed.
export const signS3 = ({ account, ...by }, request, now) =>
  sign(by, { service: "s3", ...request, headers: { ...request.headers, "x-amz-content-sha256": unsigned } }, now);

// presign returns the query of a URL that gets an object for some seconds, for whoever has it.
export async function presign(by, { host, path, parameters }, seconds, now) {
  let query;
  const { signature } = await proof(by, "s3", now, async (time, credential) => {
    query = encode({
      ...parameters, "X-Amz-Algorithm": "AWS4-HMAC-SHA256", "X-Amz-Credential": credential, "X-Amz-Date": time, "X-Amz-Expires": seconds,
      "X-Amz-Security-Token": by.token, "X-Amz-SignedHeaders": "host",
    });
    return ["GET", path, query, "host:" + host, "", "host", unsigned];
  });
  return `${query}&X-Amz-Signature=${signature}`;
}
