// Gives every read a timeout, so that a server that hangs looks like one that is down.

// The timeout counts the time without any data, so a long transfer continues.
const timeout = 30000; // milliseconds

/**
 * fetchRead is fetch for a request that changes nothing. A change has no timeout, because its outcome would be unknown.
 * @param {string | URL} url
 * @param {RequestInit} [options]
 * @returns {Promise<Response>}
 */
export async function fetchRead(url, options = {}) {
  const controller = new AbortController();
  let timer = 0;
  const stop = () => clearTimeout(timer);
  const restart = () => {
    stop();
    timer = setTimeout(() => controller.abort(new Error("The server is not responding.")), timeout);
  };
  restart();
  const response = await fetch(url, { ...options, signal: controller.signal });
  if (!response.body || [204, 205, 304].includes(response.status)) {
    stop();
    return response;
  }
  restart();
  /** @type {(chunk: Uint8Array, output: TransformStreamDefaultController) => void} */
  const transform = (chunk, output) => {
    restart();
    output.enqueue(chunk);
  };
  return new Response(response.body.pipeThrough(new TransformStream({ transform, flush: stop })), response);
}
