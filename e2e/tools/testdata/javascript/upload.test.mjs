// Uploads from Node.js, and from a page on another origin. client.mjs is the printed configuration.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { Upload } from '@aws-sdk/lib-storage';
import { createPresignedPost } from '@aws-sdk/s3-presigned-post';
import { getSignedUrl } from '@aws-sdk/s3-request-presigner';
import { chromium } from 'playwright-core';
import { s3 } from './client.mjs';

const { BUCKET, FOLDER, CHROMIUM, PAGE, GATEWAY_HOST } = process.env;

const browser = await chromium.launch({
  executablePath: CHROMIUM,
  args: [`--host-resolver-rules=MAP ${GATEWAY_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`],
});
const page = await browser.newPage();
await page.goto(PAGE);
after(() => browser.close());

function objectFor(t) {
  return { Bucket: BUCKET, Key: `${FOLDER}${t.name}/Zürich a+b=100%.png` };
}

async function download(object) {
  const response = await s3.send(new GetObjectCommand(object));
  return Buffer.from(await response.Body.transformToByteArray());
}

// This function and the next run in the page.
async function putPicture(url) {
  const response = await fetch(url, { method: 'PUT', body: 'picture' });
  return { status: response.status, text: await response.text() };
}

async function postPicture({ url, fields }) {
  const body = new FormData();
  for (const [name, value] of Object.entries(fields)) {
    body.append(name, value);
  }
  body.append('file', new Blob(['picture']));
  const response = await fetch(url, { method: 'POST', body });
  return response.status;
}

test('a stream is uploaded in parts', async t => {
  const content = randomBytes(11e6);
  await new Upload({ client: s3, params: { ...objectFor(t), Body: Readable.from([content]) } }).done();
  assert.ok(content.equals(await download(objectFor(t))));
});

test('a stream is uploaded with a trailing checksum', async t => {
  const content = randomBytes(1e5);
  await s3.send(new PutObjectCommand({ ...objectFor(t), Body: Readable.from([content]), ContentLength: content.length }));
  assert.ok(content.equals(await download(objectFor(t))));
});

test('a page uploads to a presigned URL', async t => {
  const url = await getSignedUrl(s3, new PutObjectCommand(objectFor(t)));
  assert.deepEqual(await page.evaluate(putPicture, url), { status: 200, text: '' });
  assert.equal(String(await download(objectFor(t))), 'picture');
});

test('a page uploads with a form', async t => {
  const form = await createPresignedPost(s3, objectFor(t));
  assert.equal(await page.evaluate(postPicture, form), 204);
  assert.equal(String(await download(objectFor(t))), 'picture');
});

test('a page can read that its URL has expired', async t => {
  const signingDate = new Date(Date.now() - 3600e3);
  const url = await getSignedUrl(s3, new PutObjectCommand(objectFor(t)), { signingDate });
  const response = await page.evaluate(putPicture, url);
  assert.equal(response.status, 403);
  assert.match(response.text, /expired/);
  await assert.rejects(download(objectFor(t)), { name: 'NoSuchKey' });
});
