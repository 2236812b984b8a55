package client

import (
	"fmt"
	"net/http"
	"strings"
)

// describeProxy returns the end of an error message for a request that was sent to a proxy, and otherwise "".
func describeProxy(request *http.Request) string {
	proxy, err := http.ProxyFromEnvironment(request)
	if err != nil || proxy == nil {
		return ""
	}
	address := proxy.Host
	if proxy.User == nil && strings.Contains(proxy.String(), "@") { // in USER:12/34@HOST, a part of the password is parsed as the port
		address = proxy.Hostname()
	}
	return fmt.Sprintf(" (through the proxy %s; to connect directly, add %s to NO_PROXY)", address, request.URL.Hostname())
}

func (c *Client) describeProxy(request *http.Request) string {
	if c.config.IgnoresProxy {
		return ""
	}
	return describeProxy(request)
}
