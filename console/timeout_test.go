package console

import (
	"strings"
	"testing"
)

func TestOnlySilenceTimesOut(t *testing.T) {
	got := inNode(t, "timeout.js", `
		const { mock } = await import("node:test");
		mock.timers.enable({ apis: ["setTimeout"] });
		const wait = async (seconds) => {
			await new Promise(setImmediate);
			mock.timers.tick(1000 * seconds);
		};
		// transfer sends the header and then a byte after each pause.
		async function transfer(first, ...pauses) {
			let respond, body;
			globalThis.fetch = (url, { signal }) => new Promise((resolve, reject) => {
				const stream = new ReadableStream({ start: (controller) => { body = controller; } });
				signal.onabort = () => { reject(signal.reason); body.error(signal.reason); body = undefined; };
				respond = () => resolve(new Response(stream, { status: 206, headers: { etag: "e" } }));
			});
			const outcome = fetchRead("/").then(async (r) => [r.status, r.headers.get("etag"), await r.text()].join(" ")).catch((error) => error.message);
			await wait(first);
			respond();
			for (const pause of pauses) {
				await wait(pause);
				body?.enqueue(Uint8Array.of(120));
			}
			body?.close();
			console.log(await outcome);
		}
		await transfer(1, 20, 20, 20, 20);
		await transfer(29, 29);
		await transfer(31);
		await transfer(1, 1, 31);`)
	want := strings.Repeat("The server is not responding.\n", 2)
	if want = "206 e xxxx\n206 e x\n" + want; string(got) != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}
