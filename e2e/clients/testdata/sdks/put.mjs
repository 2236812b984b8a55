// Uploads a key with the default credentials of the SDK for JavaScript 2 or 3. Usage: put.mjs VERSION KEY

import { createRequire } from "node:module";

const require = createRequire(import.meta.url); // unlike import, it searches NODE_PATH
const [version, key] = process.argv.slice(2);
const endpoint = process.env.AWS_ENDPOINT_URL;
/** @type {{Bucket: string, Key: string, Body: string}} */
const object = { Bucket: "photos", Key: key, Body: "checkpoint" };

if (version === "2") {
  const { S3 } = require("aws-sdk");
  await new S3({ endpoint, s3ForcePathStyle: true, signatureVersion: "v4" }).putObject(object).promise();
} else {
  const { S3 } = require("@aws-sdk/client-s3");
  await new S3({ endpoint, forcePathStyle: true }).putObject(object);
}
