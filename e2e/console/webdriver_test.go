package console

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// commandTimeout is longer than any wait of the helpers in the page.
const commandTimeout = 3 * time.Minute

// webDriver is Firefox or WebKitGTK with one page. It gets real mouse and keyboard events through the commands of WebDriver.
type webDriver struct {
	*testing.T
	home string // also gets the downloads
	send func(command string, parameters object) any
}

// launch starts a program in the driver's home, without the environment and the message buses of the user, and returns its output.
func (d *webDriver) launch(env []string, program string, args ...string) io.Reader {
	d.Helper()
	if _, err := exec.LookPath(program); err != nil && os.Getenv("DOORWARD_REQUIRE_CLIENTS") == "" {
		d.Skipf("NOT TESTED: the web console in another browser, because there is no %s: .ci/packages lists what is needed", program)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "HOME="+d.home, "LANG=C.UTF-8", "DBUS_SESSION_BUS_ADDRESS=disabled:", "DBUS_SYSTEM_BUS_ADDRESS=disabled:")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err != nil {
		d.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		d.Fatal(err)
	}
	d.Cleanup(func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM)
		cmd.Wait()
	})
	return out
}

// newWebDriver returns a driver without a browser, and a loopback port for its commands.
func newWebDriver(t *testing.T) (d *webDriver, port string) {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ = net.SplitHostPort(address)
	return &webDriver{T: t, home: shortTempDir(t)}, port
}

func (d *webDriver) dial(port string) (conn net.Conn) {
	d.Helper()
	wait.Until(d.T, "the browser accepts commands", func() bool {
		conn, _ = net.Dial("tcp", "127.0.0.1:"+port)
		return conn != nil
	})
	d.Cleanup(func() { conn.Close() })
	return conn
}

// firefoxOffline switches off Firefox's name resolution, telemetry, updates and other background connections.
const firefoxOffline = `
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("toolkit.telemetry.enabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("datareporting.healthreport.uploadEnabled", false);
user_pref("app.update.enabled", false);
user_pref("app.normandy.enabled", false);
user_pref("extensions.update.enabled", false);
user_pref("media.gmp-manager.updateEnabled", false);
user_pref("browser.safebrowsing.downloads.enabled", false);
user_pref("dom.push.connection.enabled", false);
user_pref("services.settings.server", "data:,#remote-settings-dummy/v1");
`

// openFirefox sends the commands in the Marionette protocol, because Debian has no geckodriver.
func openFirefox(t *testing.T) *webDriver {
	d, port := newWebDriver(t)
	preferences := firefoxOffline + fmt.Sprintf(`user_pref("marionette.port", %s);
		user_pref("browser.download.folderList", 2);
		user_pref("browser.download.alwaysOpenPanel", false);
		user_pref("browser.download.dir", %q);`, port, d.home)
	if err := os.WriteFile(filepath.Join(d.home, "user.js"), []byte(preferences), 0o600); err != nil {
		t.Fatal(err)
	}
	out := d.launch([]string{"MOZ_REMOTE_SETTINGS_DEVTOOLS=1", "MOZ_CRASHREPORTER_DISABLE=1"},
		"firefox-esr", "--headless", "--marionette", "--no-remote", "--profile", d.home)
	go io.Copy(io.Discard, out)
	conn := d.dial(port)
	responses := bufio.NewReader(conn)
	receive := func(into any) {
		conn.SetDeadline(time.Now().Add(commandTimeout))
		var length int64
		if _, err := fmt.Fscanf(responses, "%d:", &length); err != nil {
			t.Fatal(err)
		}
		if err := json.NewDecoder(io.LimitReader(responses, length)).Decode(into); err != nil {
			t.Fatal(err)
		}
	}
	receive(new(object)) // the greeting
	d.send = func(command string, parameters object) any {
		t.Helper()
		request := d.encode([]any{0, 1, "WebDriver:" + command, parameters})
		fmt.Fprintf(conn, "%d:%s", len(request), request)
		var failure, result object
		receive(&[]any{nil, nil, &failure, &result})
		if failure != nil {
			t.Fatalf("%s: %v", command, failure)
		}
		return result["value"]
	}
	d.send("NewSession", object{})
	return d
}

// webKitRoutes are the HTTP requests for the commands, relative to the session.
var webKitRoutes = map[string]string{
	"NewSession": "POST ", "SetTimeouts": "POST /timeouts", "SetWindowRect": "POST /window/rect", "Navigate": "POST /url",
	"ExecuteAsyncScript": "POST /execute/async", "PerformActions": "POST /actions", "TakeScreenshot": "GET /screenshot",
}

// openWebKit starts WebKitGTK's MiniBrowser, which has no background connections, on a display of its own.
func openWebKit(t *testing.T) *webDriver {
	d, port := newWebDriver(t)
	var display string
	if _, err := fmt.Fscanln(d.launch(nil, "Xvfb", "-displayfd", "1", "-nolisten", "tcp", "-screen", "0", "1280x1000x24"), &display); err != nil {
		t.Fatal(err)
	}
	go io.Copy(io.Discard, d.launch([]string{"DISPLAY=:" + display, "NO_AT_BRIDGE=1"}, "WebKitWebDriver", "--port="+port))
	d.dial(port).Close()
	session, client := "http://127.0.0.1:"+port+"/session", &http.Client{Timeout: commandTimeout}
	d.send = func(command string, parameters object) any {
		t.Helper()
		method, path, _ := strings.Cut(webKitRoutes[command], " ")
		request, err := http.NewRequest(method, session+path, bytes.NewReader(d.encode(parameters)))
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		var result object
		if err := json.NewDecoder(response.Body).Decode(&result); err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %v, %v", command, result, err)
		}
		return result["value"]
	}
	session += "/" + d.send("NewSession", object{"capabilities": object{}}).(object)["sessionId"].(string)
	return d
}

func (d *webDriver) encode(value any) []byte {
	d.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		d.Fatal(err)
	}
	return text
}

func (d *webDriver) navigate(url string) {
	d.Helper()
	d.send("SetTimeouts", object{"script": commandTimeout.Milliseconds()})
	d.send("SetWindowRect", object{"width": 1280, "height": 900})
	d.send("Navigate", object{"url": url})
}

// run is [browser.run].
func (d *webDriver) run(script string, values ...any) any {
	d.Helper()
	for i, value := range values {
		values[i] = d.encode(value)
	}
	script = fmt.Sprintf(script, values...)
	result := d.send("ExecuteAsyncScript", object{"args": []any{}, "script": "const [done] = arguments; (async () => {" + helpers + script +
		"})().then((value) => done({ value: value ?? null }), (error) => done({ thrown: String(error) }))"}).(object)
	if result["thrown"] != nil {
		d.photograph("failure")
		d.Fatalf("%s\n%v", script, result["thrown"])
	}
	return result["value"]
}

// click moves the mouse to the element that an expression returns, and clicks.
func (d *webDriver) click(expression string, values ...any) {
	d.Helper()
	at := d.run("return aim("+expression+")", values...).(object)
	d.send("PerformActions", object{"actions": []object{{"type": "pointer", "id": "mouse", "actions": []object{
		{"type": "pointerMove", "x": at["x"], "y": at["y"]}, {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0},
	}}}})
}

func (d *webDriver) press(text string) { d.Helper(); d.click(`await pressable(%s)`, text) }
func (d *webDriver) see(text string)   { d.Helper(); d.run(`await see(%s)`, text) }

// fill clicks into a field, and types.
func (d *webDriver) fill(label, text string) {
	d.Helper()
	d.click(`await field(%s)`, label)
	var keys []object
	for _, c := range text {
		keys = append(keys, object{"type": "keyDown", "value": string(c)}, object{"type": "keyUp", "value": string(c)})
	}
	d.send("PerformActions", object{"actions": []object{{"type": "key", "id": "keyboard", "actions": keys}}})
}

// photograph saves a picture of the page in the folder DOORWARD_TOUR_PICTURES, if that is set.
func (d *webDriver) photograph(name string) {
	d.Helper()
	dir := os.Getenv("DOORWARD_TOUR_PICTURES")
	if dir == "" {
		return
	}
	d.send("ExecuteAsyncScript", object{"args": []any{}, "script": "setTimeout(arguments[0], 1000)"}) // WebKit returns the last frame that it has drawn
	picture, err := base64.StdEncoding.DecodeString(d.send("TakeScreenshot", object{"full": false}).(string))
	if err != nil {
		d.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, filepath.Base(d.Name())+"-"+name+".png"), picture, 0o644); err != nil {
		d.Fatal(err)
	}
}
