// nginx's njs runs this script as the gateway's peer. It verifies the client's SigV4 signature, and signs the request for the S3
// server. It knows one client, evaluates no policy, checks no body, and rejects requests with a query.

// @ts-expect-error: tsc does not know the modules of njs.
import crypto from 'crypto';

/** @typedef {{method: string, headersIn: Record<string, string>, variables: Record<string, string>}} Request */

/**
 * @param {Request} r
 * @param {string} key the hexadecimal signing key of the request's day
 * @param {string} host
 * @param {string} scope
 * @param {string} signedHeaders
 * @returns {string}
 */
function sign(r, key, host, scope, signedHeaders) {
  const lines = signedHeaders.split(';').map((name) => `${name}:${name === 'host' ? host : r.headersIn[name]}\n`).join('');
  const canonical = `${r.method}\n${r.variables.request_uri}\n\n${lines}\n${signedHeaders}\n${r.headersIn['x-amz-content-sha256']}`;
  const hash = crypto.createHash('sha256').update(canonical).digest('hex');
  // @ts-expect-error: tsc does not know the Buffer of njs.
  const mac = crypto.createHmac('sha256', Buffer.from(key, 'hex'));
  return mac.update(`AWS4-HMAC-SHA256\n${r.headersIn['x-amz-date']}\n${scope}\n${hash}`).digest('hex');
}

/**
 * @param {Request} r
 * @returns {string} the Authorization header for the S3 server, or nothing if the client's signature is wrong
 */
function authorize(r) {
  const fields = (r.headersIn.authorization || '').split(', ');
  const keys = r.variables.signing_keys.split(' ');
  if (fields.length !== 3 || keys.length !== 2) return '';
  const scope = fields[0].slice(fields[0].indexOf('/') + 1);
  const signedHeaders = fields[1].slice('SignedHeaders='.length);
  if (fields[2] !== `Signature=${sign(r, keys[0], r.headersIn.host, scope, signedHeaders)}`) return '';
  return `AWS4-HMAC-SHA256 Credential=backend/${scope}, ${fields[1]}, Signature=${sign(r, keys[1], 's3', scope, signedHeaders)}`;
}

export default { authorize };
